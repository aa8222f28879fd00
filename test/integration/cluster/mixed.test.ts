/* One cluster of Holdfast and a peer. Each failover needs the votes of both kinds. */
import { expect, test } from 'vitest'
import { ClusterServer, eventually, formCluster, SHARD_KEYS, untilAgreed } from '../../support/cluster.ts'
import { hasOracles } from '../../support/oracles.ts'
import { plain } from '../../support/reply.ts'
import type { Maker } from '../../support/server-process.ts'

const KEY = SHARD_KEYS[2]

async function expectMessage(from: ClusterServer, to: ClusterServer, kind: '' | 'S'): Promise<void> {
  await eventually(async () => expect(await from.lineOf(to)).toContain(' connected'))
  const subscriber = await to.connect()
  await subscriber.send(`${kind}SUBSCRIBE`, KEY)
  await from.ask(`${kind}PUBLISH`, KEY, from.id)
  await from.ask(`${kind}PUBLISH`, KEY, '')
  for (const message of [from.id, '']) expect((plain(await subscriber.next()) as string[])[2]).toBe(message)
  subscriber.close()
}

/** An attempt ends after five seconds, which a busy machine may need. */
function failOver(replica: ClusterServer): Promise<void> {
  let askedAt = Number.NEGATIVE_INFINITY
  return eventually(async () => {
    if (performance.now() - askedAt > 12_000) {
      askedAt = performance.now()
      await replica.ask('CLUSTER', 'FAILOVER')
    }
    expect(await replica.ask('INFO', 'replication')).toContain('role:master')
  })
}

async function liveWith(peer: Maker): Promise<void> {
  const makers: Maker[] = ['holdfast', peer, peer, 'holdfast']
  const servers = await Promise.all(
    makers.map(maker => ClusterServer.start(maker, ['--cluster-announce-hostname', 'localhost'])),
  )
  const [ours, theirs, first, second] = servers as [
    ClusterServer,
    ClusterServer,
    ClusterServer,
    ClusterServer,
  ]
  await formCluster(servers, 3)
  await eventually(async () => expect(await theirs.lineOf(ours)).toContain(',localhost '))
  await eventually(async () => expect(await ours.lineOf(theirs)).toContain(',localhost '))
  await expectMessage(ours, theirs, '')
  await expectMessage(theirs, ours, '')
  await expectMessage(first, second, 'S')
  await expectMessage(second, first, 'S')

  let written = 0
  async function write(primary: ClusterServer): Promise<void> {
    await eventually(async () => expect(await primary.ask('RPUSH', KEY, written)).toBe(written + 1))
    written++
  }
  for (const [primary, replica] of [
    [first, second],
    [second, first],
  ] as const) {
    await write(primary)
    await failOver(replica)
    await primary.untilFollows(replica)
    await untilAgreed(servers, replica, primary)
    for (const other of [ours, theirs]) {
      expect(await other.ask('GET', KEY)).toEqual(new Error(`MOVED 15495 127.0.0.1:${replica.port}`))
    }
  }

  const setTimeout = (ms: number, ...on: ClusterServer[]) =>
    Promise.all(on.map(server => server.demand('CONFIG', 'SET', 'cluster-node-timeout', ms)))
  for (const [primary, replica] of [
    [first, second],
    [second, first],
  ] as const) {
    await write(primary)
    await eventually(async () =>
      expect(await replica.ask('DEBUG', 'DIGEST')).toBe(await primary.ask('DEBUG', 'DIGEST')),
    )
    await primary.process.kill9()
    await setTimeout(1000, ours, theirs, replica)
    await untilAgreed([replica, ours, theirs], replica)
    await write(replica)
    if (primary === second) break
    // On a busy machine a live node may have been marked as failed, which lasts for two node timeouts.
    const alive = [ours, theirs, replica]
    await eventually(async () => {
      await setTimeout(60_000, ...alive)
      const lines = await Promise.all(alive.flatMap(server => alive.map(other => server.lineOf(other))))
      if (lines.join().includes('fail')) await setTimeout(1000, ...alive)
      expect(lines.join()).not.toContain('fail')
    })
    await primary.process.start()
    await primary.untilFollows(replica)
    await untilAgreed(servers, replica, primary)
  }
  for (const { process } of servers)
    expect(process.output).not.toMatch(/unknown extension|Closing the cluster bus/i)
  await Promise.all(servers.map(({ process }) => process.stop()))
}

test.concurrent('with Redis 7.0', { tags: 'release' }, () => liveWith('redis'))
test.skipIf(!hasOracles).concurrent('with Redis 8.8', { tags: 'release' }, () => liveWith('redis-8.8'))
test.skipIf(!hasOracles).concurrent('with Valkey 9.1', () => liveWith('valkey-9.1'))
