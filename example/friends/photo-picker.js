/**
 * Collects the pictures that the user chooses for a post, and shows each as a button that removes it.
 */
import { element } from './dom.js'

export class PhotoPicker {
  #previews
  /** The file of each preview. */
  #files = new Map()

  constructor(input, previews, max) {
    this.#previews = previews
    input.onchange = () => {
      const chosen = [...input.files]
      input.value = '' // Otherwise the same file could not be chosen again.
      if (this.#files.size + chosen.length > max) throw new Error(`A post can have up to ${max} photos.`)
      for (const file of chosen) this.#add(file)
    }
  }

  get files() {
    return [...this.#files.values()]
  }

  clear() {
    for (const preview of this.#files.keys()) this.#remove(preview)
  }

  #add(file) {
    const image = element('img', { src: URL.createObjectURL(file), alt: '' })
    const preview = element(
      'button',
      {
        type: 'button',
        ariaLabel: `Remove ${file.name}`,
        className: file.type === 'image/gif' ? 'gif' : '',
        onclick: () => this.#remove(preview)
      },
      image
    )
    this.#files.set(preview, file)
    this.#previews.append(preview)
  }

  #remove(preview) {
    URL.revokeObjectURL(preview.firstChild.src)
    preview.remove()
    this.#files.delete(preview)
  }
}
