/**
 * Tests the signatures and hashes of a page against published vectors. friends.test.ts has a page
 * that signs its changes.
 */
import test from 'tape'
import { host, inPage, pageOfCode, served, skip } from '../../support/chromium.js'
import { opened } from './opened.js'

/** Tests 1 and 2 of RFC 8032, section 7.1. The messages of the others are not text. */
const vectors = [
  {
    secret: '9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60',
    open: 'd75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a',
    text: '',
    signature: 'e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e06522490155' +
      '5fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24655141438e7a100b'
  },
  {
    secret: '4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb',
    open: '3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c',
    text: 'r',
    signature: '92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da' +
      '085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00'
  }
] as const

/** SHA-256 of "abc", from FIPS 180. */
const abc = 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad'

const base64Of = (hex: string): string => Buffer.from(hex, 'hex').toString('base64')

test('signs, verifies and hashes as the published vectors say', { skip }, async (t) => {
  const page = await opened(t, `http://${host}:${await served(t, await pageOfCode('test/system/page/signed-page.ts'))}`)
  for (const { secret, open, text, signature } of vectors) {
    const results = await inPage(page, `signAndVerify(...${JSON.stringify([secret + open, text, base64Of(signature)])})`)
    t.deepEqual(results, [base64Of(signature), true, false, true])
  }
  t.equal(await inPage(page, 'hashOf("abc")'), base64Of(abc).slice(0, 22))
  t.match(String(await inPage(page, `refusalOf("${vectors[0].secret}${vectors[1].open}")`)), /ERR_OPTION.*damaged/)
})
