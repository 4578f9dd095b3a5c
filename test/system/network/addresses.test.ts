/**
 * Tests which addresses members tell. Each runs on a machine of its own: a network namespace.
 */
import test, { type Test } from 'tape'
import { until } from '../../support/processes.js'
import type { Known, Start } from './listed-host.js'
import { Namespaces } from './namespaces.js'
import { probe } from './network.js'

/** The machines a, b and c. Their interfaces have different names, so their zones differ. */
class Machines {
  readonly known = new Map<string, Known>()

  constructor(private readonly t: Test, readonly namespaces: Namespaces) {
    namespaces.ip(null, 'link add dev lan type bridge', 'link set dev lan up')
    for (const [i, name] of ['a', 'b', 'c'].entries()) {
      const device = `eth${name}`
      const cable = `link add dev to${name} type veth peer name ${device} netns ${name}`
      namespaces.ip(null, `netns add ${name}`, cable, `link set dev to${name} master lan up`)
      const addresses = [`10.9.0.${i + 1}/24`, `fd09::${i + 1}/64 nodad`, `fe80::${i + 1}/64 nodad`]
      const added = addresses.map((address) => `address add dev ${device} ${address}`)
      namespaces.ip(name, 'link set dev lo up', `link set dev ${device} addrgenmode none`, `link set dev ${device} up`, ...added)
    }
  }

  start(start: Start): void {
    const child = this.namespaces.start(start.host, 'listed-host', start)
    child.on('message', (known: Known) => this.known.set(start.host, known))
    this.t.teardown(() => void child.kill())
  }

  /** Waits until b has a link with c, and knows its address. Returns the addresses of c. */
  meet(): Promise<string[]> {
    return until('b has a link with c', async () => {
      const { linked = [], uris = {} } = this.known.get('b') ?? {}
      return linked.includes('c') && uris['c']?.length ? uris['c'] : null
    })
  }
}

function testOnMachines(name: string, play: (t: Test, machines: Machines) => Promise<void>): void {
  test(name, async (t) => {
    const machine = await probe()
    if ('missing' in machine) return t.skip(`not tried: ${machine.missing}`)
    const namespaces = await Namespaces.open()
    t.teardown(() => namespaces.close())
    await play(t, new Machines(t, namespaces))
  })
}

const listen = 'tcp://0.0.0.0:4000'

testOnMachines('tells its IPv4 address when it listens on IPv4, and dials over IPv6', async (t, machines) => {
  machines.start({ host: 'a', listen: 'tcp://[fd09::1]:4000' })
  for (const host of ['b', 'c']) machines.start({ host, listen, connect: 'tcp://[fd09::1]:4000' })
  t.deepEqual(await machines.meet(), ['tcp://10.9.0.3:4000'])
})

testOnMachines('tells the address of its interface when a peer sees only its own sidecar', async (t, machines) => {
  machines.start({ host: 'a', listen, hasSidecar: true })
  for (const host of ['b', 'c']) machines.start({ host, listen, connect: 'tcp://10.9.0.1:5000' })
  t.deepEqual(await machines.meet(), ['tcp://10.9.0.3:4000'])
})

testOnMachines('tells a link-local address without its zone, and dials it in its own zone', async (t, machines) => {
  machines.start({ host: 'a', listen: 'tcp://[::]:4000' })
  machines.start({ host: 'b', listen: 'tcp://[fe80::2%ethb]:4000', connect: 'tcp://[fe80::1%ethb]:4000' })
  machines.start({ host: 'c', listen: 'tcp://[::]:4000', connect: 'tcp://[fe80::1%ethc]:4000' })
  t.deepEqual([await machines.meet(), machines.known.get('b')?.uris['b']], [['tcp://[fe80::3]:4000'], ['tcp://[fe80::2]:4000']])
})

testOnMachines('tells only the new address when that of its machine changes', async (t, machines) => {
  const limits = { pingMs: 500, timeoutMs: 1_500, backoffMsMax: 500 }
  machines.start({ host: 'b', listen, limits })
  machines.start({ host: 'c', listen, limits, connect: 'tcp://10.9.0.2:4000' })
  await machines.meet()
  machines.namespaces.ip('c', 'address flush dev ethc', 'address add dev ethc 10.9.0.9/24')
  const told = await until('b knows the new address', async () => {
    const uris = machines.known.get('b')?.uris['c'] ?? []
    return uris.includes('tcp://10.9.0.9:4000') ? uris : null
  })
  t.deepEqual(told, ['tcp://10.9.0.9:4000'])
})
