/**
 * Defines planted bugs: plausible but wrong rules for one link per pair. The rounds must find each.
 */
import type { Mutation } from '../../sim/mutations.js'
import { replace } from '../../sim/plant.js'
import { Record } from './record.js'

/** Host b, which does not decide, receives an earlier choice after a later one. */
function overtaken(): boolean {
  const b = new Record('b')
  const [first, second] = [b.accept(), b.accept()]
  for (const link of [first, second]) b.meet(link, 'a', 0)
  b.dial.hear(second, { choice: 2, keeps: true, uris: [] }, 1)
  b.dial.hear(first, { choice: 1, keeps: true, uris: [] }, 2)
  return b.dial.link('a') !== second
}

/** Whether host a looks for more hosts at a balancer that has led it to b. */
function searches({ isDialledBack }: { isDialledBack: boolean }): boolean {
  const a = new Record('a')
  a.dial.input({ type: 'listening', uris: ['m:a'] })
  a.dial.connect(['m:balancer'], 0)
  a.meet(a.dialled('m:balancer'), 'b', 0)
  if (isDialledBack) a.meet(a.accept(), 'b', 0)
  a.dial.tick(1_000)
  return a.calls.length > 1 && a.resolvedToTry(['m:balancer']).length > 0
}

/** Host a has lost b, and its balancer leads only to a itself. Says what a does after so many dials. */
function alone(dials: number): { keepsGone: boolean; isDialling: boolean } {
  const a = new Record('a')
  a.dial.connect(['m:balancer'], 0)
  const link = a.dialled('m:balancer')
  a.meet(link, 'b', 0)
  a.end(link, 1)
  let answered = a.calls.length
  for (let now = 60_000; now <= dials * 60_000; now += 60_000) {
    a.dial.tick(now)
    if (a.calls.length === answered) return { keepsGone: a.dial.keeps('b'), isDialling: false }
    answered = a.calls.length
    a.end(a.dialled('m:balancer'), now, { mirrored: true })
  }
  return { keepsGone: a.dial.keeps('b'), isDialling: true }
}

/** Host a loses b for ten minutes. Says how often a dials, and how many failures it counts. */
function outage({ isAmongFew }: { isAmongFew: boolean }): { dials: number; failures: number | undefined } {
  const a = new Record('a')
  a.dial.connect(['m:b'], 0)
  const link = a.dialled()
  a.dial.input({ type: 'hello', link, peer: { host: 'b', life: 'life1', isNode: true, isAmongFew } }, 0)
  a.end(link, 20_000)
  for (let now = a.dial.deadlineAt; now < 620_000; now = a.dial.deadlineAt) {
    a.dial.tick(now)
    for (const call of a.calls.slice(-1)) a.dial.failed(call, new Error('refused'), now)
  }
  return { dials: a.calls.length, failures: a.calls.at(-1)?.target.backoff.failures }
}

export const dialMutations: readonly Mutation[] = [
  {
    name: 'a host with a crowd gets extra dials',
    story: () => outage({ isAmongFew: false }).dials > 30,
    patches: [replace('what a dialler remembers of a link', (real) =>
      function(dialledAt, fewAt, now) {
        real.call(this, dialledAt, fewAt ?? dialledAt, now)
      })]
  },
  {
    name: 'an extra dial counts as a failure, so that a replica is forgotten sooner',
    story: () => outage({ isAmongFew: true }).failures !== outage({ isAmongFew: false }).failures,
    patches: [replace('when a host is dialled after a failure', (real) =>
      function(...args) {
        this.schedule(this.dialAt)
        return real.apply(this, args)
      })]
  },
  {
    name: 'a gone replica is kept forever when its balancer leads only to this node',
    story: () => alone(20).keepsGone,
    patches: [replace('whether a kept host is missing at an address', () => () => false)]
  },
  {
    name: 'a replica is given up when its balancer first leads to this node',
    story: () => !alone(3).keepsGone,
    patches: [replace('whether a kept host is missing at an address', (real) =>
      function(uri) {
        return real.call(this, uri, 0)
      })]
  },
  {
    name: 'the address of a balancer is given up with its last replica',
    story: () => !alone(20).isDialling,
    patches: [replace('how a missing host loses an address', () => (target, uri) => target.removeAddress(uri))]
  },
  {
    name: 'an address counts as a balancer only after two hosts have answered there',
    story: () => !searches({ isDialledBack: true }),
    patches: [replace('whether an address may be the balancer of this node', () =>
      function(uri) {
        return this.isShared(uri)
      })]
  },
  {
    name: 'a node that nobody dials looks for replicas',
    story: () => searches({ isDialledBack: false }),
    patches: [replace('whether an address may be the balancer of this node', () => () => true)]
  },
  {
    name: 'each end keeps the link that it saw first, and closes the other',
    seed: 46,
    patches: [
      replace('whether this end decides about a link', () => () => true),
      replace('whether a link can be chosen', () => () => true)
    ]
  },
  {
    name: 'the first link stays without a probe',
    seed: 2,
    patches: [replace('which link of a pair stays', (real) =>
      function(now) {
        real.call(this, now)
        if (this.chosen !== null) this.probeAnswered(this.chosen, now)
      })]
  },
  {
    name: 'choices are not numbered: the last message that arrived counts',
    story: overtaken,
    patches: [replace('whether a later choice closes a link', () =>
      function(newcomer) {
        const { chosen } = this
        if (chosen === null || newcomer === chosen || this['hasSmallerName'] || (newcomer.message?.choice ?? 0) === 0) return
        this['drop'](chosen, 'duplicate')
        this.chosen = newcomer
      })]
  },
  {
    name: 'a later choice wins without a probe',
    seed: 8,
    patches: [replace('whether a later choice closes a link', (real) =>
      function(newcomer) {
        const { chosen } = this
        real.call(this, newcomer)
        if (chosen === null || newcomer === chosen || this['hasSmallerName']) return
        if ((newcomer.message?.choice ?? 0) <= (chosen.message?.choice ?? 0)) return
        this['drop'](chosen, 'duplicate')
        this.chosen = newcomer
      })]
  },
  {
    name: 'a leave counts on any link',
    seed: 113,
    patches: [replace('what follows when a link to a peer ends', (real) =>
      function(link, host, end, ...rest) {
        real.call(this, link, host, end, ...rest)
        const target = this['scheduler'].targets.kept(host)
        if (end.left && target !== undefined) this['scheduler'].abandon(target)
      })]
  },
  {
    name: 'a message on any link sets the addresses of a host',
    seed: 32,
    patches: [replace('how a link message is handled', (real) =>
      function(link, message, now) {
        real.call(this, link, message, now)
        const target = this['scheduler'].targets.kept(link.peer?.host ?? '')
        if (target !== undefined) target.advertised = message.uris
      })]
  },
  {
    name: 'choice numbers restart when a pair has no link',
    seed: 34,
    patches: [replace('how a link is created', (real) =>
      function(...args) {
        if (this['pairs'].size === 0) this['choiceCount'] = 0
        return real.apply(this, args)
      })]
  },
  {
    name: 'a new link always replaces the chosen one',
    seed: 1,
    patches: [replace('how a link joins its pair', (real) =>
      function(link, now) {
        const { chosen } = this
        if (chosen !== null && chosen !== link) {
          this['drop'](chosen, 'duplicate')
          this.chosen = null
        }
        real.call(this, link, now)
      })]
  }
]
