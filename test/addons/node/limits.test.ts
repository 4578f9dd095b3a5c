/**
 * Tests each limit of packets and of a mesh at its value and one above.
 */
import { PacketOutbox } from '../../../addons/node/packets/outbox.js'
import { Fleet, service } from './mesh/fleet.js'
import { edge } from '../../support/limits.js'

edge('packetsMax', 'so many packets wait for a host, or for its word; one more is not taken', (t) => {
  const letter = { packet: 1, frame: { m: 1 }, bytes: 1 }
  const outbox = new PacketOutbox({ packetsMax: 2, packetBytesMax: 100 }, () => {})
  t.deepEqual([outbox.put(letter), outbox.put(letter), outbox.put(letter)], [true, true, false])
  const taken = outbox.take()
  t.notOk(outbox.put(letter), 'one that is under way makes no room')
  if (taken !== null) outbox.settle(taken)
  t.deepEqual([outbox.put(letter), outbox.put(letter)], [true, false], 'one that arrived does')
})

edge('packetBytesMax', 'so many bytes of them wait; one more is not taken', (t) => {
  const letter = (bytes: number) => ({ packet: 1, frame: { m: 1 }, bytes })
  const outbox = new PacketOutbox({ packetsMax: 10, packetBytesMax: 10 }, () => {})
  t.deepEqual(
    [outbox.put(letter(4)), outbox.put(letter(7)), outbox.put(letter(6)), outbox.put(letter(1))],
    [true, false, true, false]
  )
  t.deepEqual([outbox.clear().length, outbox.size, outbox.put(letter(10))], [2, 0, true])
  // Answers have eight times as much room.
  const answer = (bytes: number) => ({ packet: 1, frame: { m: 1, r: 1 }, bytes })
  t.deepEqual([outbox.put(letter(1)), outbox.put(answer(70)), outbox.put(answer(1))], [false, true, false])
})

edge('linkedAddressesMax', 'a node of a mesh keeps every host at a name with so many addresses', async (t) => {
  const keepsAll = async (count: number): Promise<boolean> => {
    const fleet = new Fleet(1)
    for (let i = 1; i <= count; i += 1) fleet.start(`h${i}`, { connect: service, limits: { linkedAddressesMax: 6 } })
    await fleet.run(10_000)
    return fleet.running.every(({ node }) => node.peers().filter(({ kept }) => kept).length === count - 1)
  }
  t.deepEqual([await keepsAll(6), await keepsAll(7)], [true, false])
})
