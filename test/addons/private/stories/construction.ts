/**
 * Stories about what a pub can learn from the bytes that it gets.
 */
import { limits } from '../../../../lib/base/limits.js'
import { Boxes, type Content, type ClearFields } from '../../../../addons/private/boxes.js'
import { nonceBytes, type Cipher } from '../../../../addons/private/cipher.js'
import { openGroup } from '../../../../addons/entries/private.js'
import { nodeCipher } from '../../../../addons/private/node-cipher.js'
import { Encryptor } from '../../../../addons/private/encryptor.js'
import { Secret } from '../../../../addons/private/secret.js'
import type { Frame } from '../../../../lib/protocol/wire/message.js'
import { codeOf } from '../../../support/thrown.js'
import { secretOf } from '../groups.js'
import { recording, type Box } from '../world/taps.js'
import type { Stories } from './story.js'

async function openBoxes(): Promise<Boxes> {
  return new Boxes(nodeCipher(await (await Secret.read(secretOf('first'))).cipherKeys()) as Cipher)
}

export const constructionStories = {
  'sends no name or value in clear': {
    right: false,
    async play(circle) {
      const [ann, , pub] = await circle.three()
      await circle.use(ann, (store) => store.register('SECRET').write('SECRET'))
      await circle.visit(ann, pub)
      return circle.sent.includes('SECRET')
    }
  },

  'sends no message that a later version of the session may add': {
    right: [{ t: [1, 0, 0] }],
    play: async () => new Encryptor(await openBoxes(), limits).encrypt([{ later: 'SECRET' }, { t: [1, 0, 0] }] as Frame)
  },

  'spends no second nonce when another pub asks for the same change': {
    right: 1,
    async play(circle) {
      const [ann, , pub] = await circle.three()
      const seen: Box[] = []
      await ann.add(1, circle.room)
      for (const one of [pub, await circle.pub('second')]) await circle.visit(ann, one, { up: recording(seen) })
      return new Set(seen.filter(({ seq }) => seq === 1).map(({ c }) => c)).size
    }
  },

  'uses another nonce when the place or the text differs': {
    right: 3,
    async play() {
      const boxes = await openBoxes()
      const place = { author: 'ann~1', seq: 1, said: null }
      const changes: [Content, ClearFields][] = [
        [['counter', 'n', '', 1], place],
        [['counter', 'n', '', 2], place],
        [['counter', 'n', '', 1], { ...place, seq: 2 }]
      ]
      const nonceOf = (box: unknown): string => Buffer.from(String(box), 'base64').toString('hex', 0, nonceBytes)
      return new Set(changes.map((change) => nonceOf(boxes.seal(...change)))).size
    }
  },

  'has a key for each use, and each differs from the ticket': {
    right: 4,
    async play() {
      const secret = await Secret.read(secretOf('first'))
      const keys = Object.values(await secret.cipherKeys()).map((key) => `ticket1-${Buffer.from(key).toString('base64url')}`)
      return new Set([...keys, await secret.ticket()]).size
    }
  },

  'opens no room for a secret with a typing error': {
    right: 'ERR_OPTION',
    play: () => openGroup(secretOf('first').replace(/-./, '-0')).then(({ room }) => room, codeOf)
  }
} satisfies Stories
