/**
 * Measures what an image adds to the peak memory of a process, and to its folder.
 */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import type { Bench } from '../bench.js'
import { atMost, ratio, type Outcome } from '../figures.js'
import { inFolder } from '../folder.js'
import type { Host } from '../host.js'
import type { Data, Deeds } from '../processes/peaks.js'

const [started, readPlain] = ['a start with image: false', 'reading all with image: false']
const [writing, readImaged] = ['writing an image', 'reading all after a start from an image']

export async function peaks(bench: Bench): Promise<Outcome> {
  const [counters, values] = [bench.size(1_000_000, 100_000), bench.size(100_000, 10_000)]
  const cases = new Map<string, [Data, number]>([
    [`${counters.toLocaleString('en')} counters`, ['counters', counters]],
    [`${values.toLocaleString('en')} values of 2 kB`, ['values', values]]
  ])
  const { figures, notes } = await bench.interleaved([...cases.keys()], 'MB', (subject) => {
    const [data, count] = cases.get(subject) as [Data, number]
    return inFolder((folder) => peaksOf(bench, folder, data, count))
  })
  const compared = [[writing, started, atMost(1.2)], [readImaged, readPlain, atMost(1.2)], ['image', 'journal', null]] as const
  return {
    row: 'peaks',
    title: 'Peak memory of a process with an image, and its files',
    figures: [...figures.values()],
    notes,
    verdicts: [...cases.keys()].flatMap((subject) =>
      compared.flatMap(([one, other, target]) =>
        ratio(`${subject}: ${one} / ${other}`, figures.get(`${subject}: ${one}`), figures.get(`${subject}: ${other}`), target)
      )
    )
  }
}

/** Each step has a new process, because a process's peak never falls. */
async function peaksOf(bench: Bench, folder: string, data: Data, count: number): Promise<Record<string, number>> {
  const run = async (image: boolean, work: (host: Host<Deeds>) => Promise<void>): Promise<[start: number, end: number]> => {
    const host = await bench.fork<Deeds>('peaks', 'alpha')
    await host.do('open', folder, image)
    const startMb = await host.do('peakMb')
    await work(host)
    const endMb = await host.do('peakMb')
    await host.do('close')
    await host.end()
    return [startMb, endMb]
  }
  const readAll = (host: Host<Deeds>): Promise<void> => host.do('readAll', data, count)
  const sizeMb = (name: string): number => statSync(join(folder, name)).size / 2 ** 20
  await run(false, (host) => host.do('fill', data, count))
  const [startedMb, readPlainMb] = await run(false, readAll)
  const [, writingMb] = await run(true, (host) => host.do('imaged', folder))
  const [, readImagedMb] = await run(true, readAll)
  return {
    [started]: startedMb,
    [writing]: writingMb,
    [readPlain]: readPlainMb,
    [readImaged]: readImagedMb,
    journal: sizeMb('journal'),
    image: sizeMb('journal.image')
  }
}
