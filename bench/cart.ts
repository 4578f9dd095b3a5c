/**
 * The large value that rows write: a user's session with a shopping cart.
 */

export type Session = { user: number; cart: { sku: string; count: number; cents: number; title: string; ok: boolean }[] }

/** A cart of about so many bytes of JSON. */
export function cartOf(bytes: number): Session['cart'] {
  const itemBytes = 70
  const length = Math.round(bytes / itemBytes)
  return Array.from({ length }, (_, i) => ({ sku: `sku-${i}`, count: i, cents: 1_999, title: 'A thing', ok: true }))
}
