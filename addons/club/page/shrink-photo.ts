/**
 * Turns a picture into a small JPEG. Only its pixels are copied, so its GPS position stays behind.
 */
import { photoBytesMax } from '../shared/photo-rows.js'
import { Refusal } from '../shared/refusal.js'
import { browser } from './browser-types.js'

type Size = { width: number; height: number }

const fileBytesMax = 50_000_000

/**
 * Returns the size to store a picture in. By default, its longer side gets 1,600 pixels. But a long
 * screenshot or a panorama would be unreadable then, so it keeps 720 across, and up to 8,000 along.
 */
export function shrunkSize({ width, height }: Size, sideMax?: number): Size {
  const [long, short] = [Math.max(width, height), Math.min(width, height)]
  const scale = Math.min(1, sideMax === undefined ? Math.min(Math.max(1600 / long, 720 / short), 8000 / long) : sideMax / long)
  return { width: Math.max(1, Math.round(width * scale)), height: Math.max(1, Math.round(height * scale)) }
}

export async function shrink(file: Blob & { name?: string }, sideMax?: number): Promise<Size & { blob: Blob }> {
  const name = file.name ?? 'This picture'
  if (file.size > fileBytesMax) {
    throw new Refusal(400, `${name} is too large. Choose a picture of up to ${fileBytesMax / 1e6} MB.`, 'too-large')
  }
  const picture = await browser.createImageBitmap(file).catch(() => {
    throw new Refusal(400, `${name} is not a picture that this browser can read. Try a JPEG or PNG file.`, 'bad-picture')
  })
  const { width, height } = shrunkSize(picture, sideMax)
  const canvas = new browser.OffscreenCanvas(width, height)
  const context = Object.assign(canvas.getContext('2d'), { fillStyle: 'white', imageSmoothingQuality: 'high' })
  context.fillRect(0, 0, width, height) // Transparent parts would turn black.
  context.drawImage(picture, 0, 0, width, height)
  picture.close()
  const blob = await canvas.convertToBlob({ type: 'image/jpeg', quality: 0.82 })
  return blob.size <= photoBytesMax ? { blob, width, height } : shrink(file, Math.max(width, height) * 0.75)
}
