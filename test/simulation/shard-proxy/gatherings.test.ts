/* Many clients ask for keys of several shards at once, and one of the shards is late. */
import { expect, test } from 'vitest'
import { A, B, C, start } from './start.ts'

const KIB = 1024

function startCrowd(clients: number, valueBytes: number) {
  const it = start()
  it.world.network.splitsPackets = false
  it.connect(...[A, B, C].map(key => `SETRANGE ${key} ${valueBytes - 1} ${key}`))
  const crowd = Array.from({ length: clients }, () => it.connect(`EXISTS ${A} ${B} ${C}`))
  const ask = (): void => {
    for (const client of crowd) client.sendAtOnce([`MGET${` ${A} ${B} ${C}`.repeat(22)}`])
  }
  return { ...it, crowd, ask }
}

test('the parts of MGET count against the budget, and few clients gather them at a time', () => {
  const { ask, crowd, proxy, scene, world } = startCrowd(30, 2 * KIB)
  world.network.cut(scene.owner(A)!.host, proxy.host)
  ask()
  world.run(200)
  // Each has 88 KiB of the other two shards.
  expect(Math.floor(proxy.node.budget.bytes / (88 * KIB))).toBe(8)
  world.network.heal()
  world.runUntil(() => crowd.every(({ replies }) => replies.length === 1))
  world.run(10)
  expect(proxy.node.budget.bytes).toBe(0)
})

test('those that gather from a shard that is down keep no others waiting', () => {
  const { ask, connect, scene, world } = startCrowd(20, 1)
  const other = connect()
  for (const node of scene.a) node.kill()
  ask()
  world.run(10)
  other.send(`MGET ${B} ${C}`)
  world.run(300)
  expect(other.replies).toEqual([`*2\r\n$1\r\n${B}\r\n$1\r\n${C}`])
})

/** The replies that another client has after so long, of ten MGETs from the second and third shard. */
function repliesOfOther({ connect, world }: ReturnType<typeof start>, ms: number): number {
  const other = connect()
  other.sendAtOnce(Array.from({ length: 10 }, () => `MGET ${B} ${C}`))
  world.run(ms)
  return other.replies.length
}

test('a long line for a shard that is down is passed', () => {
  const it = startCrowd(80, 1)
  for (const node of it.scene.a) node.kill()
  it.ask()
  it.world.run(10)
  expect(repliesOfOther(it, 300)).toBe(10)
})

test('those that wait for an open slot do not keep their turns', () => {
  const it = startCrowd(8, 1)
  it.scene.openSlot()
  for (const client of it.crowd) client.send('KEYS *')
  it.world.run(10)
  expect(repliesOfOther(it, 1500)).toBe(10)
  expect(it.crowd.flatMap(({ replies }) => replies)).toEqual([])
})

test('small ones go on while another client uses up the budget', () => {
  const it = start('client-buffer-budget 1mb')
  it.world.network.splitsPackets = false
  it.connect('MULTI', `SET ${A} ${'x'.repeat(1100 * KIB)}`)
  expect(it.proxy.node.budget.isUsedUp).toBe(true)
  expect(repliesOfOther(it, 1500)).toBe(10)
})
