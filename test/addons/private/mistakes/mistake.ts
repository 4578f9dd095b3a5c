/**
 * Defines a planted mistake: a plausible but wrong rule, and the story that finds it.
 */
import type { Patch } from '../../../sim/plant.js'
import type { stories } from '../stories/all.js'

export type Mistake = { name: string; story: keyof typeof stories; patches: readonly Patch[] }
