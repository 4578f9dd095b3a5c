/**
 * Finds the links and hashtags in a post's text.
 */

/** A link ends before a sentence's punctuation, and before a bracket that it has not opened. */
const link = /https?:\/\/(?:[^\s<>"()\p{Cf}]|\([^\s<>"()\p{Cf}]*\))+(?<![.,;:!?'’”»\]。、])/u
const hashtag = /(?<![^\s(])#[\p{L}\p{M}\p{N}_]+/u
const either = new RegExp(`(${link.source}|${hashtag.source})`, 'iu')

/** Splits a text into parts `{ text }`. A hashtag also has `tag`, and a link to the web has `url`. */
export function partsOf(whole) {
  return whole.split(either).map((text, i) => {
    if (i % 2 === 0) return { text }
    return text.startsWith('#') ? { text, tag: text.slice(1).normalize().toLowerCase() } : { text, url: text }
  })
}

export const tagsIn = (text) => partsOf(text).flatMap(({ tag }) => tag ?? [])
