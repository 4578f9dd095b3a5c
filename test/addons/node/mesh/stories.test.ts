/**
 * Plays the stories of the mesh. Then plants bugs, each of which its story must find.
 */
import { isDeepStrictEqual } from 'node:util'
import test from 'tape'
import { plant, replace, type Patch } from '../../../sim/plant.js'
import { slowAmong } from '../../../support/slow.js'
import { Fleet } from './fleet.js'
import { stories } from './stories.js'

const mutations: [name: string, story: keyof typeof stories, patch: Patch][] = [
  [
    'counts are sent before changes',
    'holds the last writes of a distant member when it calls that member closed',
    replace('whether a count may be sent', () => () => true)
  ],
  [
    'a host says that it has closed, whatever its peer lacks',
    'calls a member missing that closes before its writes have left',
    replace('what precedes the bye of a member', () =>
      function(now) {
        const { exchange } = this
        this.exchange = null
        return exchange && { members: [exchange.rowOf(this['membership'].list.own, now)] }
      })
  ],
  [
    'counts wait until nothing is left to send',
    'passes counts on over a link that is slower than its writer',
    replace('how a claim lets counts follow', () => () => {})
  ],
  [
    'counts are taken from a peer whose changes were refused',
    'calls a distant member missing while it refuses a change of that member',
    replace('whether counts are taken', () => () => true)
  ],
  [
    'lists are exchanged with a peer that lacks a right',
    'exchanges no list with a peer that lacks a right',
    replace('whether a peer may exchange lists', () => () => true)
  ],
  [
    'missing members are not dialled',
    'finds a member again that restarts without any address',
    replace('which absent member is dialled', (real) =>
      function(...args) {
        return real.apply(this, args).slice(1)
      })
  ],
  [
    'a host ignores what is told of it',
    'counts on above an earlier run whose clock was ahead',
    replace('what a host does with its own entry', () => () => {})
  ],
  [
    'ages do not grow',
    'tells a new host that members are missing whose last counts are old',
    replace('how an entry is encoded', (real) =>
      function(entry) {
        return real.call(this, entry, entry.madeAt)
      })
  ],
  [
    'frames take no time',
    'does not take counts for fresh that TCP delivers after an outage',
    replace('when a count was sent', () => (now) => now)
  ],
  [
    'members that were forgotten are taken again',
    'forgets no member while it has no link, and revives none afterwards',
    replace('whether an entry is too old', (real) =>
      function(entry, now) {
        return this.stateOf(entry.host) !== undefined && real.call(this, entry, now)
      })
  ],
  [
    'a lost link is not told',
    'says within half a second that a host behind another one has crashed',
    replace('what follows when a link to a member is lost', () => () => {})
  ],
  [
    'members are dialled by any transport',
    'dials by TLS alone when the user gave a TLS address',
    replace('whether the mesh may dial an address', () => () => true)
  ]
]

const optionsOf = slowAmong(stories, [
  'finds a missing member soon among many names that have closed',
  "passes counts on in a ring of hosts that hold back each other's changes",
  'passes counts on over a link that is slower than its writer'
])

for (const [name, { play, sees }] of Object.entries(stories)) {
  test(name, optionsOf(name), async (t) => {
    const fleet = new Fleet(1)
    t.deepEqual(await play(fleet), sees)
    t.deepEqual(fleet.errors, [])
  })
}

for (const [name, story, patch] of mutations) {
  test(`finds the planted bug: ${name}`, async (t) => {
    t.teardown(plant([patch]))
    t.notOk(isDeepStrictEqual(await stories[story].play(new Fleet(1)), stories[story].sees))
  })
}
