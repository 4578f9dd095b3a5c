/**
 * Measures the start of a page with 10 and with 100 groups, until all are saved. The page opens one group.
 */
import type { Bench } from '../bench.js'
import { browse, inChromium, type Site, type Visit } from '../browser.js'
import { built } from '../built.js'
import { atMost, plain, ratio, type Outcome } from '../figures.js'

/** `fill` ends with a pause, in which the rooms come to rest. `start` resolves with the number of loaded groups. */
const script = `
  import { createGroups } from '../dist/esm/addons/groups/page/index.js'
  const synced = ({ status }) => status.value.synced || new Promise((done) => status.subscribe(() => status.value.synced && done()))
  globalThis.fill = async (count) => {
    const groups = await createGroups({ journal: 'ann', connect: '/' })
    for (let i = 0; i < count; i += 1) {
      const store = await groups.open(await groups.create())
      for (let j = 0; j < 30; j += 1) store.register('chat/' + j).write({ by: 'ann', text: 'shall we meet at the station?' })
      await store.close()
    }
    await synced(groups)
    await new Promise((done) => setTimeout(done, 5000))
    await groups.close()
  }
  globalThis.start = async () => {
    const loaded = new Set()
    const groups = await createGroups({ journal: 'ann', connect: '/', options: (id) => void loaded.add(id) })
    const store = await groups.open(groups.list.value[0].id)
    if (store.names().length !== 30) throw new Error('the group lacks messages')
    await synced(groups)
    return loaded.size
  }`

export async function device(bench: Bench): Promise<Outcome> {
  const few = '10 groups'
  const many = `${bench.size(100, 20)} groups`
  const { figures, notes } = await bench.interleaved(inChromium(bench, [few, many]), '', (subject) => {
    return browse(bench, siteIn, (visit) => measure(visit, Number.parseInt(subject)))
  })
  const verdicts = [
    ...plain(`groups loaded of ${many}`, figures.get(`${many}: groups loaded`), atMost(1)),
    ...ratio(`CPU: ${many} / ${few}`, figures.get(`${many}: ms of CPU`), figures.get(`${few}: ms of CPU`))
  ]
  return {
    row: 'device',
    title: 'a page with many groups starts, and opens one',
    figures: [...figures.values()],
    notes,
    verdicts
  }
}

async function measure(visit: Visit, count: number): Promise<Record<string, number>> {
  await visit(`fill(${count})`)
  const { result, cpuMs } = await visit('start()')
  return { 'ms of CPU': cpuMs, 'groups loaded': Number(result) }
}

async function siteIn(folder: string): Promise<Site> {
  const { createPub } = await built<typeof import('../../addons/entries/pub.js')>('pub')
  const { replicate } = await built<typeof import('../../addons/entries/stream.js')>('stream')
  const pub = await createPub({ host: 'pub', journal: `${folder}/pub`, quota: { roomsMax: 1_000, dailyMax: 1_000 } })
  return { script, accept: (socket) => replicate(pub, socket, { owner: 'ann' }), close: () => pub.close() }
}
