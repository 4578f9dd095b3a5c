/**
 * Defines planted bugs of the replica: in which changes it accepts, and in when names expire.
 */
import { clearPart, SetKind } from '../../../lib/protocol/kinds/set.js'
import { addedOf } from '../../../lib/protocol/kinds/set-body.js'
import { momentOf } from '../../../lib/protocol/log/expire-time.js'
import { madeAnew, valueMadeAnewEarly } from '../../lib/protocol/replica/expiring-stores.js'
import type { Mutation } from '../mutations.js'
import { replace } from '../plant.js'

export const replicaMutations: readonly Mutation[] = [
  {
    name: 'the held prefix jumps to each received seq',
    seed: 19,
    patches: [replace('how a change enters the version vector', () =>
      function(author, seq) {
        author.held.seen = Math.max(author.held.seen, seq)
        if (author.held.raise(seq)) this.moved(author)
      })]
  },
  {
    name: 'changes of earlier lives of this host are refused',
    seed: 1,
    patches: [replace('whether a change is stored', (real) =>
      function(change) {
        const { author } = change
        return author !== this.own && author.host === this.own.host ? 'impostor' : real.call(this, change)
      })]
  },
  {
    name: 'a name is dropped after its grace period, although peers may still revive it',
    seed: 21,
    history: 'mortal',
    patches: [replace('when a name is dropped', () =>
      function(_kind, end) {
        return momentOf(end) + this['limits'].graceMs
      })]
  },
  {
    name: 'a cell is received without the expiry that other authors set',
    seed: 4,
    history: 'unaudited',
    patches: [replace('whether a change is stored', (real) =>
      function(change) {
        return real.call(this, { ...change, known: null })
      })]
  },
  {
    name: 'a name can be recreated as soon as this host dropped it',
    seed: 122,
    history: 'unaudited',
    patches: [replace('which phase a name is in', (real) =>
      function(name) {
        const phase = real.call(this, name)
        return phase === 'resting' ? 'new' : phase
      })]
  },
  {
    name: 'a name can be revived until it is dropped',
    seed: 212,
    history: 'mortal',
    patches: [replace('which phase a name is in', (real) =>
      function(name) {
        const phase = real.call(this, name)
        return phase === 'dying' ? 'absent' : phase
      })]
  },
  {
    name: 'a recreated name is judged by the expiry of the blocked name',
    story: () => valueMadeAnewEarly() !== 5,
    patches: [replace('whether a change is stored', (real) =>
      function(change) {
        const name = this.log.names.find(change.kind.kind, change.text)
        return real.call(this, { ...change, known: change.known ?? name?.expiry?.expire ?? null })
      })]
  },
  {
    name: 'a late change of a dropped name counts for the recreated name',
    story: () => madeAnew(false).store.counter('n').value !== 1,
    patches: [replace('whether a change belongs to an earlier name', () => () => false)]
  },
  {
    name: 'each cell expires by itself, at the expiry that its author set',
    seed: 2,
    history: 'mortal',
    patches: [replace('what a sweep drops', (real) =>
      function() {
        const { log, clock, lifetimes } = this
        for (const change of [...log.cells()]) if (clock() >= lifetimes.overAt(change.name.kind, change.expire)) this.drop(change)
        return real.call(this)
      })]
  },
  {
    name: 'a remove is lost if it arrives before its add',
    seed: 1,
    options: { kinds: true },
    patches: [replace('whether a change is stored', (real) =>
      function(change) {
        const { author, seq, kind, text, part } = change
        const body = kind instanceof SetKind && part !== clearPart ? kind.decode(change.body, part) : undefined
        const hasAdd = [...(this.log.names.find('set', text)?.cells() ?? [])].some((cell) => cell.part === part)
        if (body === undefined || addedOf(body) > 0 || hasAdd) return real.call(this, change)
        author.held.note(seq, this.limits.rangesMax)
        this.moved(author)
        return 'duplicate'
      })]
  },
  {
    name: 'dropped cells still count against the quota',
    seed: 1,
    options: { kinds: true },
    patches: [replace('how a cell counts against the quota', (real) =>
      function(kind, author, text, part, before, after) {
        if (after !== undefined) real.call(this, kind, author, text, part, before, after)
      })]
  },
  {
    name: 'a blocked name does not count against the quota',
    seed: 3,
    history: 'network',
    patches: [replace('how a blocked name counts against the quota', () => () => undefined)]
  },
  {
    name: 'an expired name reads as live while it can be revived',
    seed: 1,
    history: 'network',
    patches: [replace('which phase a name is in', (real) =>
      function(name) {
        const phase = real.call(this, name)
        return phase === 'absent' ? 'live' : phase
      })]
  },
  {
    name: 'a name is dropped at its expiry',
    seed: 2,
    history: 'mortal',
    patches: [replace('when a name is dropped', () => (_kind, end) => momentOf(end))]
  }
]
