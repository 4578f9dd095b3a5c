/**
 * A page of threads. `renders` collects what each component draws.
 */
import { createStore } from 'pull-gossip'
import { useValue } from 'pull-gossip/react'
import { records } from 'pull-gossip/records'
import { createRoot } from 'react-dom/client'

const store = createStore({ host: 'phone' })
const renders = []

/** The Compiler never skips the call of a hook, so this runs at each render. */
function useRendered(what) {
  renders.push(what)
}

function Title({ store, id }) {
  const posts = records(store, 'post/')
  const post = useValue(posts.row(id))
  useRendered(`title ${post?.title}`)
  return <input value={post?.title ?? ''} onChange={({ target }) => posts.update(id, { title: target.value })} />
}

function Reply({ reply }) {
  useRendered(`reply ${reply.title}`)
  return <li>{reply.title}</li>
}

function Replies({ store, parent }) {
  const posts = records(store, 'post/')
  const view = posts.where('parent', parent)
  const count = useValue(view.count)
  const replies = useValue(view.newest(2))
  useRendered(`replies ${count}`)
  return (
    <>
      <output>{count}</output>
      <ul>{replies.map((reply) => <Reply key={reply.id} reply={reply} />)}</ul>
      <button onClick={() => posts.insert({ title: `no. ${count + 1}`, parent })}>Reply</button>
    </>
  )
}

function Thread({ store, id, name }) {
  useRendered(`thread ${name}`)
  return (
    <section id={name}>
      <Title store={store} id={id} />
      <Replies store={store} parent={id} />
    </section>
  )
}

const threads = ['soup', 'tent'].map((name) => ({ name, id: records(store, 'post/').insert({ title: name }) }))
const root = createRoot(document.body.appendChild(document.createElement('main')))
root.render(threads.map(({ name, id }) => <Thread key={id} store={store} id={id} name={name} />))
globalThis.takeRenders = () => renders.splice(0)
