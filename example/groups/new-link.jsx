/**
 * Gives a group a new link, shows the progress, and then asks the owner to send the link.
 */
import { useValue } from 'pull-gossip/react'
import { useEffect, useReducer } from 'react'
import { ask, forever, Invitation, tell, Waiting } from './widgets.jsx'

const whatIsFreed = 'This frees the space of what was deleted. The list and the chat stay, so clear a long chat first.'

/** Returns a function for each reason to make a new link, and the notice to render. */
export function useNewLink(groups, show) {
  const all = useValue(groups.list)
  // The work outlasts a reload, and another tab may finish it. So the page compares with the stored tickets from before.
  const before = localStorage.getItem('tickets')
  const [, redraw] = useReducer((count) => count + 1, 0)
  const [fresh, next] = before ? all.filter(({ isOwner, ticket }) => isOwner && !before.includes(ticket)) : []
  useEffect(() => void (fresh && show(fresh.id)), [fresh?.id])

  function remember(tickets) {
    localStorage.setItem('tickets', tickets)
    redraw()
  }

  function skip(id) {
    const tickets = localStorage.getItem('tickets')
    if (tickets) remember([tickets, groups.list.value.find((group) => group.id === id)?.ticket].join())
  }

  async function relink(title, text, replace) {
    if (!await ask(title, `${text} The old link stops working.`, 'Make a new link')) return
    remember(groups.list.value.map(({ ticket }) => ticket).join())
    await replace().catch(tell)
  }

  return {
    move: (id) => relink('Remove a member?', 'Only those who get the new link stay.', () => groups.move(id, forever)),
    renew: (id) => relink('Free space?', whatIsFreed, () => groups.renew(id, { ...forever, discard: true })),
    /** Call it for a group that was just created, whose link replaces none. */
    skip,
    notice: all.some(({ isMoving }) => isMoving)
      ? <Moving />
      : fresh && <Ready link={fresh.link} onDone={() => (next ? skip(fresh.id) : remember(''))} />
  }
}

const Moving = () => (
  <Waiting title="Making a new link…">
    Until the pub has answered, the old link still works, and what you write stays on this device.
  </Waiting>
)

const Ready = ({ link, onDone }) => (
  <div role="alert" className="toast card">
    <p>
      <b>The group has a new link.</b> Send it to all who stay.
    </p>
    <Invitation link={link} />
    <button onClick={onDone}>OK</button>
  </div>
)
