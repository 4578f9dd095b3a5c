/**
 * Plants bugs: replaces the real code at named spots (spots.ts) until the bug is removed. The library has no code for this.
 */
import { spots } from './spots.js'

type SpotName = keyof typeof spots

type CodeAt<Name extends SpotName> = NonNullable<(typeof spots)[Name]['code']>

/** Replaces the code at one spot when it is called, and returns a function that restores the code. */
export type Patch = () => () => void

/** Returns a patch for a spot. `mutate` gets the real function, and returns the wrong one. */
export function replace<Name extends SpotName>(name: Name, mutate: (real: CodeAt<Name>) => NoInfer<CodeAt<Name>>): Patch {
  const { owner, member, field } = spots[name]
  return () => {
    const before = Object.getOwnPropertyDescriptor(owner.prototype, member)
    if (before?.[field] === undefined) {
      const wanted = `${field === 'get' ? 'getter' : 'method'} ${member}`
      throw new Error(`the spot "${name}" is gone: ${owner.name} defines no ${wanted}. Update test/sim/spots.ts.`)
    }
    Object.defineProperty(owner.prototype, member, { ...before, [field]: mutate(before[field] as CodeAt<Name>) })
    return () => void Object.defineProperty(owner.prototype, member, before)
  }
}

/** Applies patches in order, and returns a function that removes them. If one fails, none stays applied. */
export function plant(patches: readonly Patch[]): () => void {
  const restores: (() => void)[] = []
  const undo = (): void => restores.forEach((restore) => restore())
  try {
    for (const patch of patches) restores.unshift(patch())
  } catch (error) {
    undo()
    throw error
  }
  return undo
}
