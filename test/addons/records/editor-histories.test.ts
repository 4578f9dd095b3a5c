/**
 * Plays random histories of a row with editors, against a model that knows only who had seen which edit.
 */
import assert from 'node:assert/strict'
import test from 'tape'
import { z } from 'zod'
import { signedRecords, withEditors, type Records } from '../../../addons/entries/records.js'
import { Chance } from '../../../addons/sim/chance.js'
import { portOf } from '../../../addons/records/port.js'
import { seedsOf, toldOf } from '../../sim/seeds.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { thrown } from '../../support/thrown.js'
import { ann, bob, carl, eve, Machine, meet } from '../signed/hosts.js'
import { day, holdsText } from './lists.js'

const Plain = z.object({ team: z.array(z.string()), state: z.string(), label: z.string() })
const Issue = withEditors(Plain, { state: 'team', label: '*' })
const fields = ['state', 'label'] as const
type Field = typeof fields[number]

/** `base` is the author's value at the writer, and `over` has the edits that this one replaces. */
type Edit = { by: string; field: Field; value: unknown; base: unknown; over: Set<Edit> }

/** A host, and what the model says that it holds. Ann is the row's author. */
class Device {
  known = new Set<Edit>()
  readonly blocked = new Set<string>()
  hasRow = false
  isDeleted = false

  constructor(readonly machine: Machine) {}

  get by(): string {
    return this.machine.person.id
  }

  get issues() {
    return signedRecords(this.machine.host, 'issue/', Issue)
  }

  /** The rows as the author has them. Other tests hold that these are right. */
  get plain(): Records<z.infer<typeof Plain>> {
    return signedRecords(this.machine.host, 'issue/', Plain)
  }

  mayEdit(field: Field, by: string): boolean {
    return field === 'label' || this.plain.value[0]?.team.includes(by) === true
  }

  editsOf(field: Field): Edit[] {
    return [...this.known].filter((edit) => edit.field === field)
  }

  /** An edit replaces its writer's earlier ones, and those of the other editors on the same value of the author. */
  note(field: Field, value: unknown, base: unknown): void {
    const { by } = this
    const isRival = (edit: Edit): boolean => edit.by !== ann.id && this.mayEdit(field, edit.by) && edit.base === base
    this.known.add({
      by,
      field,
      value,
      base,
      over: new Set(this.editsOf(field).filter((edit) => edit.by === by || isRival(edit)))
    })
  }

  learn(edits: Iterable<Edit>): void {
    this.known = new Set([...this.known, ...edits].filter(({ by }) => !this.blocked.has(by)))
  }

  /** What a field may show, each as its value and its editor. Of concurrent edits, any may win. */
  allowed(field: Field, own: string): string[] {
    const edits = this.editsOf(field)
    const lastOf = (by: string): Edit[] =>
      edits.filter((edit) => edit.by === by && !edits.some((later) => later.by === by && later.over.has(edit)))
    const live = [bob, carl, eve].flatMap(({ id }) => (this.mayEdit(field, id) ? lastOf(id) : []))
      .filter(({ base, value }) => base === own && typeof value === 'string')
    // Two devices of the author may have adopted the same value, under different stamps.
    const isOneBase = edits.filter(({ by, value }) => by === ann.id && value === own).length < 2
    const sure = live.filter(({ by }) => isOneBase && lastOf(by).length === 1)
    const winners = live.filter((edit) => !sure.some(({ over }) => over.has(edit)))
    return [...winners.map(({ value, by }) => `${String(value)} ${by}`), ...sure.length === 0 ? [`${own} undefined`] : []]
  }

  verify(): void {
    const [[row], [own]] = [this.issues.value, this.plain.value]
    assert.equal(row !== undefined, this.hasRow && !this.isDeleted, 'whether the row shows')
    if (row === undefined || own === undefined) return
    for (const field of fields) {
      const allowed = this.allowed(field, own[field])
      assert.ok(allowed.includes(`${row[field]} ${row.$editedBy[field]}`), `${field} is ${row[field]}, not ${allowed.join()}`)
      assert.deepEqual(this.issues.where(field, row[field]).value, [row], 'the view of the shown value')
      if (row[field] !== own[field]) assert.deepEqual(this.issues.where(field, own[field]).value, [], 'the view of the old value')
    }
  }
}

class History {
  readonly #clock = new Clock()
  readonly #devices: [Device, ...Device[]]
  readonly #id: string

  constructor(private readonly chance: Chance) {
    this.#devices = [ann, ann, bob, bob, carl, eve].map((person) => {
      const aheadMs = chance.pick([0, 0, -600_000, day / 2, -day / 2])
      return new Device(new Machine(this.#clock, person, { now: () => this.#clock.date() + aheadMs }))
    }) as [Device, ...Device[]]
    this.#id = this.#devices[0].issues.insert({ team: [bob.id], state: 'state', label: 'label' })
    this.#devices[0].hasRow = true
  }

  play(): void {
    const [first, ...others] = this.#devices
    for (let step = 0; step < 80; step += 1) {
      this.#clock.run(this.chance.pick([50, 5_000]))
      this.#step(`value ${step}`, step > 60)
      for (const device of this.#devices) device.verify()
    }
    for (const device of this.#devices) for (const { id } of [bob, carl, eve]) this.#setBlock(device, id, false)
    for (const device of [...others, ...others, ...others]) this.#sync(first, device)
    for (const device of this.#devices) {
      device.verify()
      assert.deepEqual(device.issues.value, first.issues.value, 'hosts differ')
      if (first.isDeleted) assert.ok(!holdsText(device.machine.host, 'value '), 'a text of a deleted row stays')
    }
  }

  #step(value: string, isLate: boolean): void {
    const { chance } = this
    const [at, other] = chance.shuffled(this.#devices) as [Device, Device]
    if (at.issues.value.length === 0 || chance.odds(0.45)) this.#sync(at, other)
    else if (chance.odds(0.05)) at.machine.restart()
    else if (chance.odds(0.12)) {
      const { id } = chance.pick([bob, carl, eve])
      this.#setBlock(at, id, !at.blocked.has(id))
    } else if (at.by === ann.id && isLate && chance.odds(0.3)) at.isDeleted = at.issues.delete(this.#id)
    else if (at.by === ann.id && chance.odds(0.5)) this.#chooseTeam(at)
    else if (at.by === eve.id && chance.odds(0.7)) this.#forge(at, chance.pick(fields), chance.pick([value, 42]))
    else this.#update(at, chance.pick(fields), value)
  }

  #sync(a: Device, b: Device): void {
    meet(this.#clock, a.machine.host, b.machine.host)
    a.learn(b.known)
    b.learn(a.known)
    a.hasRow = b.hasRow = a.hasRow || b.hasRow
    a.isDeleted = b.isDeleted = a.isDeleted || b.isDeleted
  }

  #setBlock(at: Device, identity: typeof bob.id, isBlocked: boolean): void {
    if (identity === at.by) return
    at.machine.host.me[isBlocked ? 'block' : 'follow'](identity)
    at.blocked[isBlocked ? 'add' : 'delete'](identity)
    at.learn([])
  }

  #chooseTeam(at: Device): void {
    const [before] = at.issues.value
    const [team, editor] = [[bob.id, carl.id, eve.id].filter(() => this.chance.odds(0.5)), before?.$editedBy.state]
    at.issues.update(this.#id, { team })
    if (editor === undefined || team.includes(editor)) return
    assert.equal(at.issues.value[0]?.state, before?.state, 'the edit of a removed editor is lost')
    at.note('state', before?.state, null)
  }

  /** Eve's own app writes without asking for rights, and also invalid values. */
  #forge(at: Device, field: Field, value: string | number): void {
    const [{ host }, name] = [at.machine, `${ann.id}/issue/${this.#id.slice(0, 30)}.${field}`]
    host.register(`$edit/${name}`).write([portOf(host).stampOf(name), value])
    at.note(field, value, at.plain.value[0]?.[field])
  }

  #update(at: Device, field: Field, value: string): void {
    const [[before], [own], isAllowed] = [at.issues.value, at.plain.value, at.by === ann.id || at.mayEdit(field, at.by)]
    assert.equal(thrown(() => at.issues.update(this.#id, { [field]: value })), isAllowed ? null : 'ERR_RIGHT')
    assert.equal(at.issues.value[0]?.[field], isAllowed ? value : before?.[field], 'the field is frozen')
    if (isAllowed) at.note(field, value, own?.[field])
  }
}

test(
  'shows the latest edit of a named editor at every host, whatever the order, clocks, blocks and deletions',
  slow,
  async (t) => {
    const seeds = seedsOf(200, 5)
    const faults = seeds.flatMap((seed) => {
      const fault = thrown(() => new History(new Chance(seed)).play())
      return fault === null ? [] : [`SEED=${seed}: ${fault}`]
    })
    t.deepEqual(faults, [], toldOf(seeds))
  }
)
