/**
 * Tests that lib, addons and cli keep their layers.
 *
 * First, small sample sources show that the checker (layers.ts) finds each kind of fault, and
 * accepts code that only looks like one. Then the checker runs on the real sources.
 */
import test, { type Test } from 'tape'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { faults, type Rule } from './layers.js'
import { slow } from '../support/slow.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** Returns the rules that these files break, each once. */
function broken(files: Record<string, string>): Rule[] {
  return [...new Set(faults(new Map(Object.entries(files))).map((fault) => fault.rule))].sort()
}

function each(t: Test, expected: Rule[], cases: Record<string, Record<string, string>>): void {
  for (const [name, files] of Object.entries(cases)) t.deepEqual(broken(files), expected, name)
}

/** Returns a file of a pure layer with this text, and a file that it may import. */
function vector(text: string): Record<string, string> {
  return { 'lib/protocol/log/vector.ts': text, 'lib/base/limits.ts': 'export const limits = 1' }
}

test('accepts every form of import from a lower layer', (t) => {
  each(t, [], {
    'one layer down': {
      'lib/protocol/kinds/set.ts': "import { put } from '../log/log.js'\nput()",
      'lib/protocol/log/log.ts': 'export const put = () => 1'
    },
    'several layers down': {
      'lib/host/store/store.ts': "export * from '../../base/errors.js'",
      'lib/base/errors.ts': 'export {}'
    },
    'within a folder': {
      'lib/protocol/log/log.ts': "import { a } from './vector.js'\na()",
      'lib/protocol/log/vector.ts': 'export const a = () => 1'
    },
    'within the lowest layer': { 'lib/base/limits.ts': "import './errors.js'", 'lib/base/errors.ts': 'export {}' },
    'from the top': {
      'index.ts': "export { limits } from './lib/base/limits.js'",
      'lib/base/limits.ts': 'export const limits = 1'
    },
    'Node where it is allowed': { 'lib/transport/tcp.ts': "import net from 'node:net'\nnet.connect(1)" }
  })
  t.end()
})

test('reports every form of import from a higher layer', (t) => {
  const up = (text: string) => ({
    'lib/protocol/log/log.ts': text,
    'lib/protocol/session.ts': 'export type Session = 1\nexport const session = 1'
  })
  each(t, ['up'], {
    'the core, in the stream': {
      'lib/host/stream/pacing.ts': "import type { Core } from '../core/core.js'",
      'lib/host/core/core.ts': 'export type Core = 1'
    },
    'a value': up("import { session } from '../session.js'\nsession"),
    'a type': up("import type { Session } from '../session.js'\nexport type A = Session"),
    'a type in place': up("export type A = import('../session.js').Session"),
    'an export': up("export { session } from '../session.js'"),
    'an export of everything': up("export * from '../session.js'"),
    'for side effects': up("import '../session.js'"),
    'dynamic': up("export const a = () => import('../session.js')"),
    'by require': up("import a = require('../session.js')\na"),
    'the main entry': { 'cli/page.ts': "import '../index.js'", 'index.ts': 'export {}' }
  })
  t.end()
})

test('reports an import between two modules of one layer', (t) => {
  each(t, ['sibling'], {
    'kinds from wire': { 'lib/protocol/kinds/set.ts': "import '../wire/parse.js'", 'lib/protocol/wire/parse.ts': 'export {}' },
    'wire from kinds': { 'lib/protocol/wire/parse.ts': "import '../kinds/set.js'", 'lib/protocol/kinds/set.ts': 'export {}' },
    'store from transport': { 'lib/host/store/store.ts': "import '../../transport/tcp.js'", 'lib/transport/tcp.ts': 'export {}' }
  })
  t.end()
})

test('lets the club import only entries, and nothing import the club', (t) => {
  const from = (path: string) => ({ 'addons/club/page/club.ts': `import '../../${path}.js'`, [`addons/${path}.ts`]: 'export {}' })
  each(t, [], { 'an entry': from('entries/signed') })
  each(t, ['port'], { 'an inner file': from('signed/follow-reach') })
  each(t, ['up'], {
    'a node': { 'addons/node/node.ts': "import '../club/page/club.js'", 'addons/club/page/club.ts': 'export {}' }
  })
  t.end()
})

test('lets only the club and the program import an entry', (t) => {
  const from = (path: string, name: string) => ({
    [path]: `import '${'../'.repeat(path.split('/').length - 1)}addons/entries/${name}.js'`,
    [`addons/entries/${name}.ts`]: 'export {}'
  })
  each(t, [], { 'the program': from('cli/a.ts', 'signed') })
  each(t, ['up'], { 'groups': from('addons/groups/a.ts', 'rooms'), 'an adapter in the program': from('cli/a.ts', 'react') })
  t.end()
})

test('reports a file in no layer, a missing file, and an import from outside lib', (t) => {
  each(t, ['layer'], { 'a file': { 'lib/utils.ts': 'export {}' }, 'a folder': { 'lib/helpers/a.ts': 'export {}' } })
  each(t, ['missing'], {
    'a file that is not there': { 'lib/host/store/store.ts': "import './gone.js'" },
    'a path without its ending': { 'lib/host/store/store.ts': "import './errors'", 'lib/base/errors.ts': 'export {}' },
    'a path known only at run time': { 'lib/host/store/store.ts': 'export const load = (name: string) => import(name)' }
  })
  each(t, ['outside'], {
    'a package': { 'lib/host/store/store.ts': "import pull from 'pull-stream'\npull()" },
    'a type of a package': { 'lib/host/store/store.ts': "import type pull from 'pull-stream'\nexport type A = pull.Source<1>" },
    'a test': { 'lib/host/store/store.ts': "import '../../../test/layers.js'" }
  })
  t.end()
})

test('reports a file of lib that imports an addon or the CLI', (t) => {
  const from = (path: string, text: string) => ({ 'lib/transport/a.ts': text, [path]: 'export type B = 1' })
  each(t, ['outside'], {
    'a value': from('addons/common/b.ts', "import '../../addons/common/b.js'"),
    'a type': from('addons/dial/b.ts', "export type { B } from '../../addons/dial/b.js'"),
    'the CLI': from('cli/b.ts', "import '../../cli/b.js'"),
    'the main entry': { 'index.ts': "export * from './addons/kinds/b.js'", 'addons/kinds/b.ts': 'export {}' }
  })
  each(t, ['layer'], { 'an addon in lib': { 'lib/rooms/a.ts': 'export {}' } })
  t.end()
})

test('reports an import cycle, unless it needs a type import and stays in one module', (t) => {
  const pair = (a: string, b: string) => ({ 'lib/protocol/log/a.ts': a, 'lib/protocol/log/b.ts': b })
  each(t, ['cycle'], {
    'two': pair("import { b } from './b.js'\nexport const a = () => b", "import { a } from './a.js'\nexport const b = () => a"),
    'itself': { 'lib/protocol/log/a.ts': "import * as a from './a.js'\nexport const b = () => a" },
    'three': {
      ...pair("import './b.js'", "import './c.js'"),
      'lib/protocol/log/c.ts': "import './a.js'"
    },
    'values of two folders of the protocol': {
      'lib/protocol/sync/a.ts': "import '../events/b.js'",
      'lib/protocol/events/b.ts': "import '../sync/a.js'"
    },
    'types of two folders': {
      'addons/journal/file/a.ts': "import type { B } from '../level/b.js'\nexport type A = B",
      'addons/journal/level/b.ts': "import type { A } from '../file/a.js'\nexport type B = A | 1"
    }
  })
  each(t, [], {
    'types of one folder': pair(
      "import type { B } from './b.js'\nexport type A = B[]",
      "import { type A } from './a.js'\nexport type B = A | 1"
    ),
    'types of two folders of the protocol': {
      'lib/protocol/sync/a.ts': "import type { B } from '../events/b.js'\nexport type A = B[]",
      'lib/protocol/events/b.ts': "import type { A } from '../sync/a.js'\nexport type B = A | 1"
    },
    'a type one way, a value the other': pair(
      "import type { B } from './b.js'\nexport const a = (b: B) => b",
      "import { a } from './a.js'\nexport type B = 1\nexport const b = a(1)"
    )
  })
  t.end()
})

test('reports an import of Node outside transport, node, journal and the program', (t) => {
  each(t, ['node'], {
    'in the log': vector("import { hrtime } from 'node:process'\nhrtime()"),
    'without its prefix': vector("import fs from 'fs'\nfs.readFileSync('x')"),
    'as a type': vector("import type { Socket } from 'node:net'\nexport type A = Socket"),
    'in a stream': { 'lib/host/core/duplex.ts': "import 'node:timers'" },
    'in the simulator': { 'addons/sim/clock.ts': "import 'node:timers'" }
  })
  t.end()
})

test('reports every form of time, randomness and environment in the protocol', (t) => {
  const names = 'Date setTimeout setInterval setImmediate queueMicrotask process performance crypto console'.split(' ')
  each(t, ['impure'], Object.fromEntries(names.map((name) => [name, vector(`export const a = () => ${name}`)])))
  each(t, ['impure'], {
    'Math.random': vector('export const a = Math.random()'),
    'Math.random in brackets': vector("export const a = Math['random']()"),
    'Math.random destructured': vector('export const { random } = Math'),
    'Math under another name': vector('const m = Math\nexport const a = m'),
    'a call': vector('export const a = Date.now()'),
    'an instance': vector('export const a = new Date()'),
    'a subclass': vector('export class A extends Date {}'),
    'typeof': vector("export const a = typeof process === 'undefined'"),
    'a short property': vector('export const a = { process }'),
    'the value of a property': vector('export const a = { clock: Date }'),
    'a default': vector('export function a(now = Date.now) { return now }'),
    'a default destructured': vector('export function a({ now = Date }: { now?: unknown }) { return now }'),
    'a member': vector('export class A { now = Date }'),
    'through globalThis': vector('export const a = globalThis.setTimeout'),
    'hidden by declare': vector('declare const process: { env: object }\nexport const a = process.env'),
    'the same name in another scope': vector(
      'export function a(process: string) { return process }\nexport const b = () => process'
    ),
    'in a session': { 'lib/protocol/session.ts': 'export const a = setTimeout(() => 1, 1)' },
    'in a dial': { 'addons/dial/link.ts': 'export const a = setTimeout(() => 1, 1)' }
  })
  t.end()
})

test('accepts code that only looks like time, randomness or environment', (t) => {
  each(t, [], {
    'a comment': vector('// Date.now() and process\nexport const a = 1'),
    'a string': vector("export const a = 'Date.now()'"),
    'a property': vector('export const a = (b: { process: { console: number } }) => b.process.console'),
    'the name of a property': vector('export const a = { process: 1, console() { return 1 } }'),
    'a member of a class': vector(
      'export class A { process = 1\n  crypto() { return this.process }\n  get console() { return 1 } }'
    ),
    'a property destructured': vector('export const a = ({ process: b }: { process: number }) => b'),
    'a parameter': vector('export const a = (self: number, process = 1) => self + process'),
    'a local': vector('export function a() { const process = 1\n  return { process } }'),
    'an import': vector("import { limits as process } from '../../base/limits.js'\nexport const a = process"),
    'a type': vector('export type A = Date\nexport interface B extends Date { process: typeof process }'),
    'an implements clause': vector('export class A implements Console { declare b: Date }\ninterface Console { b: Date }'),
    'the rest of Math': vector('export const a = Math.max(Math.PI, 1)'),
    'a timer in a stream': { 'lib/host/core/duplex.ts': 'export const a = () => setTimeout(() => Date.now(), 1)' }
  })
  t.end()
})

test('reports a timer that the protocol imports, and one in a file that only decides', (t) => {
  each(t, ['impure'], {
    'imported': { 'lib/protocol/sync/a.ts': "import '../../base/time.js'", 'lib/base/time.ts': 'export const a = setTimeout' },
    'in the member list': { 'lib/host/members/member-list.ts': 'export const a = Date.now()' }
  })
  t.end()
})

test('reports the replica in code above the core', (t) => {
  each(t, ['wall'], {
    'a property': { 'cli/http/a.ts': 'export const a = (core: { replica: 1 }) => core.replica' },
    'in the stream of rooms': { 'addons/rooms/wire/a.ts': 'export const a = (core: { replica: 1 }) => core.replica' },
    'in groups': { 'addons/groups/a.ts': 'export const a = (host: { replica: 1 }) => host.replica' },
    'destructured': { 'addons/adapters/a.ts': 'export const a = ({ replica: b }: Record<string, 1>) => b' },
    'in brackets': { 'cli/a.ts': "export const a = (core: Record<string, 1>) => core['replica']" }
  })
  each(t, [], { 'in a store': { 'lib/host/store/a.ts': 'export const a = (core: { replica: 1 }) => core.replica' } })
  t.end()
})

test('reports groups that go around the port of rooms', (t) => {
  const groups = (text: string) => ({ 'addons/groups/a.ts': text, 'addons/rooms/wire/b.ts': '', 'addons/rooms/port/b.ts': '' })
  each(t, ['port'], {
    'an inner file': groups("import '../rooms/wire/b.js'"),
    'an inner member': groups('export const a = (rooms: Record<string, 1>) => rooms.cache'),
    'an assigned method': groups('export const a = (store: object) => Object.assign(store, { close() {} })'),
    'a replaced method': groups('export const a = (store: { close: 1 }) => { store.close = 1 }'),
    'a poll': groups('export const a = { pollMs: 50 }')
  })
  each(t, [], { 'the port': groups("import '../rooms/port/b.js'") })
  t.end()
})

test('reports records that go around their port', (t) => {
  const both = "import '../../lib/host/core/b.js'\nexport const a = (store: { core: 1 }) => store.core"
  each(t, ['port'], {
    'an import': { 'addons/records/a.ts': "import '../../lib/protocol/log/b.js'", 'lib/protocol/log/b.ts': '' },
    'the core of a store': { 'addons/records/presence/a.ts': 'export const a = (store: Record<string, 1>) => store.core' }
  })
  each(t, [], { 'the port': { 'addons/records/port.ts': both, 'lib/host/core/b.ts': '' } })
  t.end()
})

test('reports Node code that the main entry imports', (t) => {
  const top = "export { a } from './lib/host/store/store.js'"
  each(t, ['browser'], {
    'Node, far down': {
      'index.ts': top,
      'lib/host/store/store.ts': "export { a } from '../core/duplex.js'",
      'lib/host/core/duplex.ts': 'export const a = () => Buffer.alloc(1)'
    },
    'the types of a transport': {
      'index.ts': "export type { A } from './lib/transport/tcp.js'",
      'lib/transport/tcp.ts': "import type { A } from 'node:net'\nexport type { A }"
    },
    'process': { 'index.ts': top, 'lib/host/store/store.ts': 'export const a = () => process.pid' }
  })
  each(t, [], {
    'a file that it does not import': {
      'index.ts': 'export {}',
      'lib/transport/tcp.ts': "import 'node:net'\nexport const a = Buffer"
    },
    'a timer': { 'index.ts': top, 'lib/host/store/store.ts': 'export const a = () => setTimeout(() => 1, 1)' }
  })
  t.end()
})

test('finds no fault in lib, addons and cli', slow, (t) => {
  const paths = ['lib', 'addons', 'cli']
    .flatMap((folder) => readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((path) => join(folder, path)))
    .filter((path) => path.endsWith('.ts'))
    .map((path) => path.split(sep).join('/'))
  if (existsSync(join(root, 'index.ts'))) paths.push('index.ts')
  t.ok(paths.includes('lib/base/limits.ts') && paths.includes('lib/base/pull.ts'), `${paths.length} files were read`)
  for (const { rule, file, what } of faults(new Map(paths.map((path) => [path, readFileSync(join(root, path), 'utf8')])))) {
    t.fail(`${rule}: ${file} ${what}`)
  }
  t.end()
})
