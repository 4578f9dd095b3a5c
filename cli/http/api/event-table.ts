/**
 * Lists the events of `/events` and `/bus` with their data. They are a part of `table.ts`.
 */
import { kept } from './operation.js'
import { anyJson, arrayOf, instant, objectOf, oneOf, ref, text, truth, until, whole, type Fields } from './schemas.js'

const host = text()
const named = { kind: text(), name: text() }
const value = text('The current value as text, cut at 120 characters.')
const doubts = arrayOf(ref('Doubt'))
const missed = { ...whole('How many this reader has missed; null after a restart of the host.'), type: ['integer', 'null'] }

export const changeEvents: Fields = {
  host: objectOf({ host, coherent: truth(), since: instant('When coherent last changed'), doubts }),
  change: objectOf({
    ...named,
    host,
    value,
    author: text('HOST~LIFE'),
    seq: whole(),
    part: text(),
    expire: until,
    body: anyJson('The change as on the wire.')
  }),
  delete: objectOf({ ...named, host, value }, { kept: kept.kept }),
  expire: objectOf(named),
  'connect, sync or disconnect': objectOf({ host }),
  refused: objectOf({ host, code: text(), count: whole(), by: oneOf(['us', 'peer'], 'Which side has refused.') }),
  'coherent or incoherent': objectOf({}, { doubts }),
  skipped: objectOf({ news: missed })
}

export const busEvents: Fields = {
  host: objectOf({ host }),
  heard: objectOf({ name: text(), args: arrayOf(anyJson('Any JSON.')), host, at: instant('When this host heard it') }),
  gap: objectOf({
    host,
    author: text('HOST~LIFE'),
    from: whole('The first missed event.'),
    to: whole('The last.'),
    at: instant('When it was noticed')
  }),
  skipped: objectOf({ events: missed }, { atMost: truth('Whether some of them may not match the pattern.') })
}
