/* Two ends of a trunk on the virtual network. */
import { expect, test } from 'vitest'
import { SendBatch } from '../../../shared/net/send-batch.ts'
import { Circuit } from '../../../shared/net/trunk/circuit.ts'
import { CIRCUIT_WINDOW, Frame, PIECE_BYTES, TRUNK_WINDOW } from '../../../shared/net/trunk/frames.ts'
import { Trunk } from '../../../shared/net/trunk/trunk.ts'
import { Life } from '../../simulation/world/life.ts'
import { World } from '../../simulation/world/world.ts'

function endOf(trunk: Trunk, id: number) {
  const circuit = new Circuit(trunk, id)
  const end = { circuit, sent: '', got: '', closings: 0, send }
  function send(text: string): void {
    end.sent += text
    circuit.send(Buffer.from(text), 0, text.length)
  }
  trunk.circuits.set(id, circuit)
  circuit.open({
    data: (chunk, n) => (end.got += Buffer.from(chunk.subarray(0, n))),
    closed: () => end.closings++,
  })
  return end
}

function connect(seed = 1) {
  const world = new World(seed)
  const accepted = new Map()
  const faults = []
  const partsOf = timers => ({ timers, batch: new SendBatch(), broken: fault => faults.push(fault) })
  const eventsOf = trunk => ({
    data: (chunk, n) => trunk().received(chunk, n),
    closed: () => trunk().closed(null),
  })
  const [here, there] = [new Life(world.time, 'proxy'), new Life(world.time, 'server')]
  world.network.listen(there, 1, connection => {
    const far = new Trunk(connection, { ...partsOf(there), opened: id => accepted.set(id, endOf(far, id)) })
    connection.open(eventsOf(() => far))
  })
  const socket = world.network.dial(here, 'server', 1, { opened() {}, ...eventsOf(() => near) })
  const near = new Trunk(socket, { ...partsOf(here), opened: null })
  world.run(5)
  function open() {
    const id = accepted.size + 1
    near.signal(id, Frame.open, 0)
    world.runUntil(() => accepted.has(id))
    return [endOf(near, id), accepted.get(id)]
  }
  return { world, socket, near, faults, open }
}

test.each([1, 2, 3, 4, 5])('each circuit has its own bytes in order, through pauses (seed %i)', seed => {
  const { world, open, faults } = connect(seed)
  const { random } = world
  const pairs = Array.from({ length: 6 }, open)
  for (let step = 0; step < 300; step++) {
    const end = random.pick(pairs.flat())
    if (random.below(5) === 0) end.circuit.pause(random.below(2) === 0)
    else end.send(`${step},`.repeat(1 + random.below(random.pick([3, 3, 2000, 100_000]))))
    world.run(random.below(2))
  }
  for (const { circuit } of pairs.flat()) circuit.pause(false)
  world.run(2000)
  expect(pairs.map(([a, b]) => a.got === b.sent && b.got === a.sent)).toEqual(Array(6).fill(true))
  expect(faults).toEqual([])
})

test('a reader that pauses gets one window, and the end only after all bytes', () => {
  const { world, open } = connect()
  const [writer, reader] = open()
  reader.circuit.pause(true)
  writer.send('x'.repeat(CIRCUIT_WINDOW + 10))
  writer.circuit.end(true)
  world.run(100)
  expect([reader.got.length, writer.circuit.pending(), reader.closings]).toEqual([CIRCUIT_WINDOW, 10, 0])
  reader.circuit.pause(false)
  world.run(100)
  expect([reader.got.length, reader.closings, writer.closings]).toEqual([CIRCUIT_WINDOW + 10, 1, 1])
})

test('short data overtakes the bulk of others', () => {
  const { world, open } = connect()
  const [[writer, reader], ...bulk] = Array.from({ length: 31 }, open)
  for (const [end] of bulk) end.send('x'.repeat(CIRCUIT_WINDOW))
  writer.send('short')
  world.runUntil(() => reader.got === 'short')
  expect(bulk.reduce((sum, [, end]) => sum + end.got.length, 0)).toBeLessThan(TRUNK_WINDOW)
})

test('a flood of short data leaves turns for the rest', () => {
  const { world, open } = connect()
  const [[writer, reader], ...flood] = Array.from({ length: 61 }, open)
  for (let step = 0; step < 500; step++) {
    for (const [near, far] of flood) if (far.got.length === near.sent.length) near.send('x'.repeat(4000))
    if (step === 10) writer.send('y'.repeat(5000))
    world.run(0.2)
  }
  expect(reader.got).toHaveLength(5000)
})

test('a circuit that waits to close is given up if its peer does not read', () => {
  const { world, near, open } = connect()
  const [writer, reader] = open()
  reader.circuit.pause(true)
  writer.send('x'.repeat(2 * CIRCUIT_WINDOW))
  world.run(100)
  const closingsAfter = (seconds: number) => {
    for (let n = 0; n < seconds; n++) near.tick()
    world.run(5)
    return writer.closings + reader.closings
  }
  expect(closingsAfter(100)).toBe(0)
  writer.circuit.end()
  expect([closingsAfter(29), closingsAfter(1)]).toEqual([0, 2])
})

test.each([
  ['an unexpected frame of kind 9', near => near.signal(1, 9, 0)],
  ['an unexpected frame of kind 1', near => near.signal(1, Frame.open, 0)],
  ['data beyond the credit', near => near.signal(1, Frame.data, PIECE_BYTES + 1)],
  [
    'data beyond the credit',
    near => [1, 2, 3, 4, 5].map(() => near.carry(1, Buffer.alloc(PIECE_BYTES), 0, PIECE_BYTES)),
  ],
])('%s ends the trunk and its circuits', (fault, send) => {
  const { world, near, open, faults } = connect()
  const ends = open()
  ends[1].circuit.pause(true)
  send(near)
  world.run(100)
  expect([faults, ends.map(({ closings }) => closings)]).toEqual([[fault], [1, 1]])
})

test('bytes for a peer that gives credit and does not read count for their circuit', () => {
  const { world, near, socket, open } = connect()
  const [, far] = open()
  socket.pause(true)
  for (const id of [0, 1]) near.signal(id, Frame.credit, 0xffffff)
  world.run(5)
  for (let n = 0; n < 4000; n++) far.send('x'.repeat(1000))
  expect(far.circuit.pending()).toBeGreaterThan(3_000_000)
})
