/**
 * Saves a person's data as a file, and publishes it under a new identity after a device was lost.
 */
import { records, timeOf } from 'pull-gossip/records'

/** Returns a person's posts, name, follows and blocks as JSON, without a secret. */
export function copyOf(store, graph, identity) {
  const posts = records(store, 'post/').where('$by', identity).value
  const people = [...graph.value].filter(([, hops]) => Math.abs(hops) === 1)
  return JSON.stringify({ former: identity, name: store.register(`${identity}/name`).value, people, posts })
}

/** Publishes a copy under a new identity. A second call adds no post. */
export function publishCopy(store, graph, identity, copy) {
  const { former, name, people, posts } = JSON.parse(copy)
  graph.block(former)
  for (const [person, hops] of people) {
    if (person !== identity && graph.value.get(person) !== -1) graph[hops === 1 ? 'follow' : 'block'](person)
  }
  if (name !== undefined) store.register(`${identity}/name`).write(name)
  const newIds = new Map()
  let time = 0
  for (const { id, $by, ...post } of posts) {
    // Posts of one millisecond keep their order.
    time = Math.max(time + 1, timeOf(id))
    const parent = newIds.get(post.parent) ?? post.parent
    newIds.set(id, records(store, 'post/').insert({ ...post, parent }, { key: id, time }))
  }
}
