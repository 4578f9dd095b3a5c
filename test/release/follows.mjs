// Follow graphs and views, as a program of the last release uses them.
import { createStore, link } from 'pull-gossip'
import { records } from 'pull-gossip/records'
import { createKeys, followGraph, signed } from 'pull-gossip/signed'

const codeOf = (call) => Promise.resolve().then(call).then(() => 'no error', ({ code }) => code)
const textsOf = (rows) => rows.map(({ text }) => text).sort()

async function join(options) {
  const [keys, graph] = [await createKeys(), followGraph(options)]
  const store = createStore({ signed: await signed({ keys, follow: graph }), net: 'lunch' })
  await graph.ready
  return { id: keys.id, graph, store, posts: records(store, 'post/') }
}

const warnings = []
const ann = await join({ hops: 2 })
const bob = await join()
const eve = await join({ hops: 2, reachMax: 1, onWarning: ({ limit }) => warnings.push(limit) })
const hopsAt = ({ graph }) => [ann, bob, eve].map(({ id }) => graph.value.get(id) ?? null)
say('at first', [hopsAt(ann), ann.graph.initial.size, ann.graph.strays().size])

say('followed', [ann.graph.follow(` ${bob.id} `), ann.graph.follow(bob.id), bob.graph.follow(eve.id), bob.graph.follow(ann.id)])
say('misuse', [await codeOf(() => ann.graph.follow(ann.id)), await codeOf(() => ann.graph.block('nobody'))])

link(ann.store, bob.store)
link(bob.store, eve.store)
const question = ann.posts.insert({ text: 'Lunch?' })
const answer = eve.posts.insert({ text: 'Soup!', parent: question })
const replies = ann.posts.where('parent', question)
await until(() => replies.value.length === 1)
say('two hops', [hopsAt(ann), textsOf(replies.value), ann.posts.row(answer).value.$by === eve.id])

ann.graph.unfollow(bob.id)
say('unfollowed', [hopsAt(ann), ann.graph.strays().has(eve.id), textsOf(ann.posts.value)])
say('pruned', [ann.graph.prune().length, ann.graph.strays().size])

ann.graph.follow(bob.id)
await until(() => replies.value.length === 1)
say('blocked', [ann.graph.block(eve.id), hopsAt(ann), replies.value, await codeOf(() => ann.graph.follow(eve.id))])
say('unblocked', [ann.graph.unblock(eve.id), ann.graph.unblock(eve.id), hopsAt(ann)])

bob.graph.follow((await createKeys()).id)
eve.graph.follow(bob.id)
await until(() => warnings.length > 0)
say('cut', [warnings[0], eve.graph.value.size])

await Promise.all([ann, bob, eve].map(({ store }) => store.close()))
say('closed', await codeOf(() => ann.graph.unfollow(bob.id)))
