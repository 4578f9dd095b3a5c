/**
 * Plays the simulated meshes of one system, which may replace this process's clock.
 */
import { serve } from '../deeds.js'
import { Mesh, type Scene } from '../routes/mesh.js'
import { Newcomer, type Sources } from '../routes/newcomer.js'
import { systems } from '../routes/systems.js'

const deeds = {
  play: (system: keyof typeof systems, scene: Scene, seed: number) => new Mesh(scene, seed).play(systems[system]),
  join: (system: keyof typeof systems, scene: Sources, seed: number) => new Newcomer(scene, seed).play(systems[system])
}

export type Deeds = typeof deeds

serve(deeds)
