/**
 * Runs `demo --once`: five host processes count words, and their results are checked.
 *
 * Meanwhile a link is cut and healed, and a host is killed and restarted with an empty store. In
 * the end, each host must have the same counters, sets and registers as a single-process count.
 */
import { names, DemoNetwork, seed, type Name } from './network.js'
import { summaryOf, verdictOf, type DemoScreen } from './report.js'
import { deal, listCorpus, countExpected } from './words.js'

const deadlineMs = 90_000
const progressMs = 100

/** Resolves with whether all results are equal. Rejects on a failure, a signal or a timeout. */
export async function runOnce(screen: DemoScreen, corpus: string, pace: number): Promise<boolean> {
  let fail: (error: Error) => void = () => {}
  const failure = new Promise<never>((_, reject) => {
    fail = reject
  })
  failure.catch(() => {})
  const onNote = (text: string, isDetail = false): void => {
    if (screen.isVerbose || !isDetail) screen.say(text)
  }
  const network = new DemoNetwork({ pace, onNote, onLoss: (error) => fail(error) })
  const timer = setInterval(() => screen.progress(network.running), progressMs)
  const deadline = setTimeout(() => fail(new Error(`not done within ${deadlineMs / 1_000} s.`)), deadlineMs)
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => fail(new Error(`ended by ${signal}.`)))
  try {
    return await Promise.race([countAndCompare(network, screen, corpus), failure])
  } finally {
    clearInterval(timer)
    clearTimeout(deadline)
    await network.end()
  }
}

async function countAndCompare(network: DemoNetwork, screen: DemoScreen, corpus: string): Promise<boolean> {
  const files = listCorpus(corpus)
  const shares = new Map(names.map((name, i) => [name, deal(files, names.length)[i] ?? []]))
  screen.say(`${files.length} files to count under ${corpus}`)

  await network.open()
  await Promise.all(network.running.map((host) => host.until(({ coherent }) => coherent)))
  screen.say(`the mesh is complete: the hosts found each other through ${seed} alone`)
  for (const [name, share] of shares) network.child(name)?.send({ type: 'count', folder: corpus, files: share, forever: false })
  await injectFaults(network, screen, corpus, shares)

  await Promise.all(network.running.map((host) => host.until(({ done }) => done)))
  screen.say('all files are counted')
  await network.settle()
  screen.say('all hosts hold the same changes')

  const reports = await Promise.all(network.running.map(async (host) => (await host.ask({ type: 'report' }, 'report')).report))
  await network.close()
  const { equal, lines } = verdictOf(reports, countExpected(corpus, shares))
  screen.print([...summaryOf(reports), ...lines])
  return equal
}

/** Cuts a link, kills and restarts a host, and then heals the link. */
async function injectFaults(
  network: DemoNetwork,
  screen: DemoScreen,
  corpus: string,
  shares: Map<Name, string[]>
): Promise<void> {
  const [alphaFiles = [], gammaFiles = []] = [shares.get('α'), shares.get('γ')]
  const [alpha, gamma] = [network.child('α'), network.child('γ')]
  if (alpha === undefined || gamma === undefined) throw new Error('a host is not running.')
  await alpha.until(({ files }) => files >= alphaFiles.length / 5)
  network.cut('α', 'β')
  screen.say('CUT the link from α to β')

  await gamma.until(({ files }) => files >= gammaFiles.length / 3)
  const { counted, claimedBy } = await gamma.ask({ type: 'pause' }, 'paused')
  screen.say(`γ stopped after ${counted} of its ${gammaFiles.length} files, all of it claimed by ${claimedBy.join(' and ')}`)
  await network.kill('γ')
  screen.say('KILLED γ; the others stay together')

  // The host listens on its old port, so the others reconnect by themselves.
  const restarted = await network.start('γ')
  const rest = gammaFiles.slice(counted)
  network.connect('γ')
  screen.say(`RESTARTED γ without memory, for the other ${rest.length} of its files`)
  // Counters could start now, but a new write to the register would overwrite a longer word.
  await restarted.until(({ coherent }) => coherent)
  restarted.send({ type: 'count', folder: corpus, files: rest, forever: false })

  await restarted.until(({ files }) => files >= rest.length / 5)
  network.heal('α', 'β')
  screen.say('HEALED the link from α to β')
}
