/**
 * Tests each limit of frames at its value and one above.
 */
import pull from 'pull-stream'
import type { Abort } from '../../../../index.js'
import { doubleline } from '../../../../lib/protocol/wire/codec.js'
import { codeOf } from '../../../support/stores.js'
import { edge } from '../../../support/limits.js'

/** The frames in some bytes, and how they ended. */
function parsed(text: string, frameBytesMax: number): { frames: unknown[]; end: string } {
  const frames: unknown[] = []
  let end: Abort = null
  const read = doubleline.parse({ frameBytesMax })(pull.values([text]))
  pull(
    read,
    pull.drain((frame: unknown) => {
      frames.push(frame)
    }, (e) => {
      end = e ?? true
    })
  )
  return { frames, end: codeOf(end) }
}

edge('frameBytesMax', 'a frame of so many bytes passes a codec; one byte above ends the stream', (t) => {
  t.deepEqual(parsed('"éé"\n\n"ééé"\n\n', 8), { frames: ['éé', 'ééé'], end: 'true' })
  t.deepEqual(parsed('"éé"\n\n"éééx"\n\n', 8), { frames: ['éé'], end: 'ERR_SIZE' })
})

edge('frameDepthMax', 'a frame of so many levels passes a codec; one level above ends the stream, and it is not parsed', (t) => {
  const deep = (levels: number): string => `${'[{"[":'.repeat(levels / 2)}"]}"${'}]'.repeat(levels / 2)}\n\n`
  const endOf = (text: string): [number, string] => {
    let frames = 0
    let end: Abort = null
    pull(
      doubleline.parse({ frameDepthMax: 8 })(pull.values([text])),
      pull.drain(() => {
        frames += 1
      }, (e) => {
        end = e ?? true
      })
    )
    return [frames, codeOf(end)]
  }
  t.deepEqual(endOf(deep(8)), [1, 'true'])
  t.deepEqual(endOf(`1\n\n${deep(10)}`), [1, 'ERR_SIZE'])
  t.deepEqual(endOf(`["\\"${'['.repeat(20)}"]\n\n`), [1, 'true'], 'what is in a string is none')
})
