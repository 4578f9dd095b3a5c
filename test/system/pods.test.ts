/**
 * The hosts of the manifest in docs/operations/deployment.md, with the variables that it and the image set: each in a container with a network of its own, behind
 * the names of a headless service. A pod that is made anew has another address, and its volume.
 */
import { chmodSync, chownSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { env } from '../support/built.js'
import { scratchFolder } from '../support/scratch.js'
import { containerOf, noContainer, Replica, uid } from '../support/fleet.js'
import { lack } from '../support/lack.js'
import { Namespaces } from './network/namespaces.js'
import { probe } from './network/network.js'
import { host, lacks, until } from '../support/processes.js'

/** The variables that the page sets in a pod. */
function variables(): NodeJS.ProcessEnv {
  const page = readFileSync(new URL('../../docs/operations/deployment.md', import.meta.url), 'utf8')
  const [, ofImage = ''] = /^ENV (.*)$/m.exec(page) ?? []
  const ofManifest = [...page.matchAll(/- \{ name: (PULL_GOSSIP_\w+), value: '?([^' ]+)'? \}/g)].map((
    [, name = '', value = '']
  ) => [name, value])
  return {
    ...Object.fromEntries(ofImage.split(' ').map((one) => one.split('='))),
    ...Object.fromEntries(ofManifest)
  } as NodeJS.ProcessEnv
}

/** Pods on one network, whose names stand in the file that all of them have as /etc/hosts. */
class Pods {
  readonly names = [0, 1, 2].map((i) => `pull-gossip-${i}`)
  private readonly addresses = new Map<string, string>()
  private given = 0

  private constructor(private readonly namespaces: Namespaces, private readonly folder: string) {}

  static async open(t: Test): Promise<Pods> {
    const folder = scratchFolder()
    chmodSync(folder, 0o711)
    const pods = new Pods(await Namespaces.open(), folder)
    t.teardown(() => pods.namespaces.close())
    pods.namespaces.ip(null, ...['centre', ...pods.names].map((name) => `netns add ${name}`))
    pods.namespaces.ip('centre', 'link add dev bridge type bridge', 'link set dev bridge up')
    for (const name of pods.names) {
      pods.namespaces.ip(
        'centre',
        `link add dev ${name} type veth peer name eth0 netns ${name}`,
        `link set dev ${name} master bridge up`
      )
      pods.namespaces.ip(name, 'link set dev lo up', 'link set dev eth0 up')
      pods.move(name)
    }
    return pods
  }

  /** Gives a pod another address. */
  move(name: string): void {
    this.given += 1
    const address = `198.51.100.${this.given}`
    this.namespaces.ip(name, 'address flush dev eth0', `address add ${address}/24 dev eth0`)
    this.addresses.set(name, address)
    writeFileSync(
      join(this.folder, 'hosts'),
      [...this.addresses].map(([pod, at]) => `${at} ${pod}.pull-gossip pull-gossip\n`).join('')
    )
  }

  /** Whether anything passes between a pod and the others; nobody is told. */
  plug(name: string, isIn: boolean): void {
    this.namespaces.ip('centre', `link set dev ${name} ${isIn ? 'master bridge' : 'nomaster'}`)
  }

  replica(t: Test, name: string, more: NodeJS.ProcessEnv): Replica {
    const [data, key] = [join(this.folder, name), join(this.folder, 'network.key')]
    mkdirSync(data)
    chownSync(data, uid, uid)
    writeFileSync(key, 'a key that nobody can guess')
    const set = Object.entries({ ...variables(), ...more }).map((
      [variable, value = '']
    ) => [variable, value.replace(/^\/data/, data).replace(/^\/key\/.*/, key)])
    const command = this.namespaces.command(name, [
      ...containerOf(`mount --bind ${join(this.folder, 'hosts')} /etc/hosts`),
      data,
      ...host,
      name
    ])
    return new Replica(t, name, command, { ...env, ...Object.fromEntries(set), PULL_GOSSIP_SOCKET: join(data, 'socket') })
  }

  /** What a probe of a pod's address answers. */
  probe(name: string, path: string): string | null {
    const [, port = ''] = /:(\d+)$/.exec(variables()['PULL_GOSSIP_HTTP'] ?? '') ?? []
    const ask = `fetch('http://${
      this.addresses.get(name)
    }:${port}${path}').then(({ status }) => { if (status !== 200) throw new Error(status) })`
    return lacks(this.namespaces.command(name, [process.execPath, '-e', ask]))
  }
}

const eachByName = {
  PULL_GOSSIP_CONNECT: [0, 1, 2].map((i) => `tcp://pull-gossip-${i}.pull-gossip:4000`).join(','),
  PULL_GOSSIP_EXPECT_ALL: '0'
}

for (const [what, more] of [['the name of each', eachByName], ['the name of the service alone', {}]] as const) {
  test(
    `pods that know ${what} find each other again whatever their addresses, and count exactly`,
    { skip: lack(noContainer) },
    async (t) => {
      const machine = await probe()
      if ('missing' in machine) return t.skip(`not tried: ${machine.missing}`)
      const pods = await Pods.open(t)
      const replicas = pods.names.map((name) => pods.replica(t, name, more))
      let total = 0
      const write = async (to: readonly Replica[]): Promise<void> => {
        for (const replica of to) {
          await replica.add(3)
          total += 3
        }
      }
      const agree = async (when: string): Promise<void> => {
        await Promise.all(replicas.map((replica) => replica.coherent()))
        const counts = (): Promise<number[]> => Promise.all(replicas.map((replica) => replica.count()))
        // What was written a moment ago may still be on its way.
        await until(`all hold ${total}, ${when}`, async () => ((await counts()).every((count) => count >= total) ? true : null))
        t.deepEqual(await counts(), [total, total, total], when)
      }
      // One after the other, each once the one before is ready.
      for (const replica of replicas) await replica.start()
      // A pod is not ready while it catches up with a peer that has just come.
      await until('the first pod is ready', async () => (pods.probe('pull-gossip-0', '/ready') === null ? true : null))
      t.deepEqual(['/alive', '/ready'].map((path) => pods.probe('pull-gossip-0', path)), [null, null], 'probes')
      await write(replicas)
      await agree('at first')
      for (const replica of [...replicas].reverse()) {
        await write([replica])
        t.equal(await replica.end('SIGTERM'), 0)
        pods.move(replica.name)
        await Promise.all([replica.start(), write(replicas.filter((one) => one !== replica))])
      }
      await agree('after an update')
      // Its machine is gone: nobody hears that its connections are over.
      const [lost, ...others] = replicas
      if (lost === undefined) return
      await write([lost])
      pods.plug(lost.name, false)
      await lost.end('SIGKILL')
      await write(others)
      pods.move(lost.name)
      pods.plug(lost.name, true)
      await lost.start()
      await agree('after the loss of a machine')
    }
  )
}
