/**
 * Defines what a story of a group is.
 */
import type { Circle } from '../world/circle.js'

/** A scripted history. `play` returns what it saw, which must equal `right`. */
export type Story = { right: unknown; play(circle: Circle): Promise<unknown> }

/** Stories by the names of their tests. */
export type Stories = Record<string, Story>
