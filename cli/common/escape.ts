/**
 * Escapes untrusted text for terminals, logs and the page.
 */

/** Characters that control a terminal, or change the direction of text. */
const steering = /[\u0000-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g

/** Replaces each of these characters with its `\u` escape. */
export function plain(text: string): string {
  return text.replace(steering, (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
