/* What only processes can show of cluster mode: tools, files, TLS, names, and the replies beside a peer's. */

import { execFile } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect as connectTls } from 'node:tls'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { asArguments, Certificates } from '../../support/certificates.ts'
import { ClusterServer, eventually, formCluster, SHARD_KEYS, untilAgreed } from '../../support/cluster.ts'
import { freePort } from '../../support/free-port.ts'
import { hasOracles, oracleProgram } from '../../support/oracles.ts'
import { RawClient } from '../../support/raw-client.ts'
import { plain, show } from '../../support/reply.ts'
import type { Maker } from '../../support/server-process.ts'
import { startHoldfast, startServer } from '../../support/servers.ts'
import { unstamped } from '../../support/small-files.ts'

const stop = (servers: readonly ClusterServer[]) => Promise.all(servers.map(({ process }) => process.stop()))
const start = (maker: Maker, count: number, args: string[] = []): Promise<ClusterServer[]> =>
  Promise.all(Array.from({ length: count }, () => ClusterServer.start(maker, args)))

test.skipIf(!hasOracles).concurrent('redis-cli creates, reshards and checks a cluster', async () => {
  const servers = await start('holdfast', 3)
  const [one, , three] = servers as [ClusterServer, ClusterServer, ClusterServer]
  const cli = async (...args: string[]): Promise<string> =>
    (await promisify(execFile)(oracleProgram('redis-8.8', 'cli'), ['--cluster', ...args, '--cluster-yes']))
      .stdout
  const addresses = servers.map(({ port }) => `127.0.0.1:${port}`)
  expect(await cli('create', ...addresses)).toContain('All 16384 slots covered')
  await untilAgreed(servers, three)
  // The key is in slot 0.
  await one.demand('SET', '06S', 'v')
  await cli(
    'reshard',
    addresses[0]!,
    '--cluster-from',
    one.id,
    '--cluster-to',
    three.id,
    '--cluster-slots',
    '3',
  )
  expect(await three.ask('GET', '06S')).toBe('v')
  expect(await one.ask('GET', '06S')).toEqual(new Error(`MOVED 0 ${addresses[2]}`))
  await eventually(async () => expect(await cli('check', addresses[1]!)).toContain('All nodes agree'))
  await stop(servers)
})

/** `A` and `B` are primaries, and `C` is a replica of `B`. Each line begins with the node that gets it. */
const REQUESTS = `
  A ADDSLOTS 5; A ADDSLOTS x; A ADDSLOTS 16384; A DELSLOTS 7 7; A ADDSLOTSRANGE 1 2 3; A DELSLOTSRANGE 5 2
  A MEET x 1; A MEET 127.0.0.1 x; A MEET 127.0.0.1 1 x; A MEET 127.0.0.1 60000; A MEET 127.0.0.1 1 2 3
  A FORGET A; A FORGET x; C FORGET B; A REPLICATE A; A REPLICATE B; A REPLICATE C; A REPLICATE x
  A REPLICAS C; A REPLICAS x; A REPLICAS A; A COUNT-FAILURE-REPORTS x; A COUNT-FAILURE-REPORTS B
  A FAILOVER; C FAILOVER x; C FAILOVER FORCE x; A SET-CONFIG-EPOCH 1; A SET-CONFIG-EPOCH -1; A SET-CONFIG-EPOCH x
  A RESET x; A RESET HARD x; A RESET; A FLUSHSLOTS; A SAVECONFIG; A MYID; C SETSLOT 1 STABLE; A SETSLOT 1 x
  A SETSLOT x STABLE; A SETSLOT 1 NODE x; A SETSLOT 1 NODE C; A SETSLOT 1 MIGRATING x; A SETSLOT 1 MIGRATING C
  A SETSLOT 9000 MIGRATING B; A SETSLOT 1 IMPORTING B; A SETSLOT 9000 IMPORTING x; A SETSLOT 3300 NODE B
  A SETSLOT 1 MIGRATING B; A SETSLOT 9000 IMPORTING B; A NODES; A SETSLOT 9000 STABLE; A SLOTS; A SHARDS
  A BUMPEPOCH; A BUMPEPOCH; A DELSLOTS 7; A DELSLOTS 7; A ADDSLOTS 7; C RESET; C NODES; C SLOTS`

async function transcript(maker: Maker): Promise<string[]> {
  const servers = await start(maker, 3, ['--cluster-announce-hostname', 'localhost'])
  const [a, b, c] = servers as [ClusterServer, ClusterServer, ClusterServer]
  await formCluster(servers, 2)
  await a.demand('SET', SHARD_KEYS[0], 'v')
  await b.demand('SET', SHARD_KEYS[2], 'v')
  await eventually(async () => expect(JSON.stringify(await a.ask('CLUSTER', 'SLOTS'))).toContain(c.id))
  await eventually(async () =>
    expect(String(await a.ask('CLUSTER', 'NODES')).match(/localhost/g)).toHaveLength(3),
  )
  const named: Record<string, ClusterServer> = { A: a, B: b, C: c }
  const lines: string[] = []
  for (const request of REQUESTS.trim().split(/\s*[;\n]\s*/)) {
    const [at, ...words] = request.split(' ')
    const client = await named[at!]!.connect(true)
    const reply = await client.send('CLUSTER', ...words.map(word => named[word]?.id ?? word))
    client.close()
    let text = words[0] === 'NODES' ? String(plain(reply)) : show(reply)
    // The last slot may also be a port.
    text = text.replace(/(8192\D+)16383/g, '$1last')
    for (const [name, { id, port, busPort }] of Object.entries(named)) {
      text = text.replaceAll(id, name).replace(new RegExp(`\\b(${port}|${busPort})\\b`, 'g'), `port-${name}`)
    }
    text = text.replace(/ \d+ \d+( \d+ connected)/g, '$1').replace(/(replication-offset\D+)\d+/g, '$1')
    // The order of nodes and of shards is not defined.
    const parts = text.split(words[0] === 'SHARDS' ? /\s*%2\s*\$slots/ : '\n')
    lines.push(`${request}: ${parts.sort().join('\n')}`)
  }
  expect([await c.ask('DBSIZE'), await c.ask('ROLE')]).toMatchObject([0, ['master', expect.anything(), []]])
  for (const request of [['REPLICAOF', 'NO', 'ONE'], ['FAILOVER']])
    lines.push(String(await a.ask(...request)))
  lines.push(String(((await a.ask('HELLO', '3')) as Map<string, string>).get('mode')))
  await stop(servers)
  return lines
}

test.skipIf(!hasOracles).concurrent('CLUSTER replies as that of Redis 8.8 does', async () => {
  const [ours, theirs] = await Promise.all([transcript('holdfast'), transcript('redis-8.8')])
  expect(ours).toEqual(theirs)
})

test
  .skipIf(!hasOracles)
  .concurrent('a directory passes between Valkey, Holdfast and Redis, as one node', async () => {
    const [first, other] = (await start('valkey-9.1', 2)) as [ClusterServer, ClusterServer]
    await formCluster([first, other], 2)
    await first.demand('CLUSTER', 'SAVECONFIG')
    await first.process.kill9()
    const { directory, port } = first.process
    const args = ['--cluster-enabled', 'yes', '--cluster-port', String(first.busPort)]
    for (const maker of ['holdfast', 'valkey-9.1', 'holdfast', 'redis-8.8'] as const) {
      const next = await startServer(maker, { directory, port, args })
      expect(await first.lineOf(first)).toMatch(/myself,master - \d+ \d+ 1 connected 0-8191$/)
      await untilAgreed([first], other)
      await first.demand('CLUSTER', 'SAVECONFIG')
      if (maker === 'holdfast') expect(await first.ask('INFO')).toContain('damage_found:0')
      await next.stop()
      expect(readFileSync(`${directory}/nodes.conf`, 'latin1').includes('crc32:')).toBe(maker === 'holdfast')
    }
    await stop([first, other])
  })

test.concurrent('a node does not start with a file that is in use, or corrupt', async () => {
  const { process } = await ClusterServer.start('holdfast')
  const path = `${process.directory}/nodes.conf`
  const again = async () =>
    startHoldfast({
      directory: process.directory,
      args: ['--cluster-enabled', 'yes', '--cluster-port', String(await freePort())],
    })
  await expect(again()).rejects.toThrow('nodes.conf is in use by another node')
  await process.kill9()
  const cut = readFileSync(path, 'latin1').slice(0, 60)
  writeFileSync(path, cut)
  rmSync(`${path}.twin`)
  await expect(again()).rejects.toThrow(/corrupted cluster config file .*: line 1 has fewer than 8 fields/)
  expect(readFileSync(path, 'latin1')).toBe(cut)
})

test.concurrent('nodes that all have new addresses find each other by name', async () => {
  const servers = await start('holdfast', 2, ['--cluster-announce-hostname', 'localhost'])
  const [primary, replica] = servers as [ClusterServer, ClusterServer]
  await formCluster(servers, 1)
  for (const server of servers) {
    await eventually(async () =>
      expect(String(await server.ask('CLUSTER', 'NODES')).match(/localhost/g)).toHaveLength(2),
    )
    await server.demand('CLUSTER', 'SAVECONFIG')
  }
  await Promise.all(servers.map(({ process }) => process.kill9()))
  for (const { process } of servers) {
    const path = `${process.directory}/nodes.conf`
    writeFileSync(path, unstamped(readFileSync(path, 'latin1')).replaceAll('127.0.0.1', '127.0.0.2'))
  }
  await Promise.all(servers.map(({ process }) => process.start()))
  await replica.untilFollows(primary)
  for (const server of servers) {
    await eventually(async () => expect(await server.ask('CLUSTER', 'NODES')).not.toContain('127.0.0.2'))
  }
  await stop(servers)
})

test.concurrent('with tls-cluster the bus needs certificates, and each client is told its kind of port', async () => {
  const certificates = new Certificates()
  const tlsPorts = [await freePort(), await freePort()] as const
  const directives = { ...certificates.directives, 'tls-cluster': 'yes', 'tls-auth-clients': 'no' }
  const [ours, theirs] = (await Promise.all(
    (['holdfast', 'redis'] as const).map((maker, i) =>
      ClusterServer.start(maker, asArguments({ ...directives, 'tls-port': tlsPorts[i]! })),
    ),
  )) as [ClusterServer, ClusterServer]
  await formCluster([ours, theirs], 2)
  expect(await ours.ask('GET', SHARD_KEYS[2])).toEqual(new Error(`MOVED 15495 127.0.0.1:${theirs.port}`))
  const anonymous = (port: number) =>
    new RawClient(connectTls({ port, host: '127.0.0.1', ...certificates.shown(null) }), 60_000)
  const client = anonymous(tlsPorts[0])
  expect(plain(await client.send('GET', SHARD_KEYS[2]))).toEqual(
    new Error(`MOVED 15495 127.0.0.1:${tlsPorts[1]}`),
  )
  client.close()
  await anonymous(ours.busPort).untilClosed()
  await eventually(async () => expect(ours.process.output).toMatch(/Error accepting .*certificate/))
  await stop([ours, theirs])
  certificates.remove()
})
