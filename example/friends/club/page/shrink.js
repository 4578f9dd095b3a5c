/**
 * Turns a picture into a small JPEG. Only its pixels are copied, so its GPS position stays behind.
 */
import { photoBytesMax } from '../shared/photo-rows.js'

const fileBytesMax = 50_000_000

/** Resolves with `{ blob, width, height }`. The longer side has at most `sideMax` pixels. */
export async function shrink(file, sideMax) {
  const name = file.name ?? 'This picture'
  if (file.size > fileBytesMax) throw new Error(`${name} is too large. Choose a picture of up to ${fileBytesMax / 1e6} MB.`)
  const picture = await createImageBitmap(file).catch(() => {
    throw new Error(`${name} is not a picture that this browser can read. Try a JPEG or PNG file.`)
  })
  const scale = Math.min(1, sideMax / Math.max(picture.width, picture.height))
  const [width, height] = [picture.width, picture.height].map((side) => Math.max(1, Math.round(side * scale)))
  const canvas = new OffscreenCanvas(width, height)
  const context = Object.assign(canvas.getContext('2d'), { fillStyle: 'white', imageSmoothingQuality: 'high' })
  context.fillRect(0, 0, width, height) // Transparent parts would turn black.
  context.drawImage(picture, 0, 0, width, height)
  picture.close()
  const blob = await canvas.convertToBlob({ type: 'image/jpeg', quality: 0.82 })
  return blob.size <= photoBytesMax ? { blob, width, height } : shrink(file, Math.max(width, height) * 0.75)
}
