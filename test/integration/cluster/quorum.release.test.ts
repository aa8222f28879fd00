/* Two shards of three processes each, with quorum writes. */

import { expect, test } from 'vitest'
import { ClusterServer, eventually, SHARD_KEYS } from '../../support/cluster.ts'
import { foundRecord } from '../../support/record.ts'

/** Its slot is in the lower half. */
const KEY = SHARD_KEYS[0]

test('confirmed writes survive a migration, and kill -9 of its target', async () => {
  const args = ['--quorum-writes', 'receipt', '--save', '']
  const servers = await Promise.all(Array.from({ length: 6 }, () => ClusterServer.start('holdfast', args)))
  const [source, target] = servers as [ClusterServer, ClusterServer]
  await source.demand('CLUSTER', 'ADDSLOTSRANGE', 0, 8191)
  await target.demand('CLUSTER', 'ADDSLOTSRANGE', 8192, 16383)
  for (const [i, server] of servers.entries())
    for (const other of servers.slice(0, i)) await server.meet(other)
  for (const [i, replica] of servers.slice(2).entries()) await replica.follow(servers[i % 2]!)
  for (const shard of [0, 1]) await foundRecord(servers.filter((_, i) => i % 2 === shard))

  const confirmed: string[] = []
  let running = servers
  let sent = 0
  /** Asks one node after the other, until that many more writes are confirmed. */
  async function write(count: number): Promise<void> {
    const wanted = confirmed.length + count
    await eventually(async () => {
      for (const server of running) {
        while (confirmed.length < wanted && (await server.ask('SADD', KEY, ++sent).catch(() => null)) === 1)
          confirmed.push(String(sent))
      }
      expect(confirmed).toHaveLength(wanted)
    })
  }

  await write(20)
  await eventually(async () => {
    await source.ask('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 3000, 3999, 'NODE', target.id)
    await write(5)
    expect(await target.ask('SCARD', KEY)).toBeGreaterThanOrEqual(confirmed.length)
  })
  await eventually(async () => {
    for (const server of servers) expect(await server.ask('INFO', 'quorum')).toContain('quorum_intact:1')
  })
  await write(5)
  await target.process.kill9()
  running = servers.filter(server => server !== target)
  await write(20)
  await eventually(async () => {
    const replies = await Promise.all([servers[3]!, servers[5]!].map(server => server.ask('SMEMBERS', KEY)))
    expect(replies.find(Array.isArray)).toEqual(expect.arrayContaining(confirmed))
  })
  await Promise.all(running.map(({ process }) => process.kill9()))
})
