/* The proxy before shards, with real sockets. test/simulation/shard-proxy has the cases that need exact moments. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { asArguments, Certificates } from '../../support/certificates.ts'
import { ClusterServer, formCluster, SHARD_KEYS, startShards } from '../../support/cluster.ts'
import { freePort } from '../../support/free-port.ts'
import { hasOracles } from '../../support/oracles.ts'
import { encodeRequest, RawClient } from '../../support/raw-client.ts'
import { plain, show } from '../../support/reply.ts'
import {
  type ProcessOptions,
  type ServerProcess,
  startHoldfast,
  startShardProxy,
} from '../../support/servers.ts'
import { at, directory, mistake } from '../cli/tool.ts'

const host = '127.0.0.1'
const [A, B, C] = SHARD_KEYS

async function startWatched(port: number, { args = [], env }: ProcessOptions = {}) {
  const control = await freePort()
  const proxy = await startShardProxy([port], { env, args: ['--control-port', `${control}`, ...args] })
  onTestFinished(() => proxy.stop())
  return { proxy, readiness: () => fetch(`http://${host}:${control}/readyz`) }
}

async function expectRefusal(port: number, cause: string, env = {}): Promise<void> {
  const { proxy, readiness } = await startWatched(port, { env, args: ['--hold-timeout', '1000'] })
  await expect.poll(async () => (await readiness()).text()).toContain(cause)
  expect((await readiness()).status).toBe(503)
  expect(show(await proxy.send('GET', A))).toMatch(new RegExp(`^-MASTERDOWN .*${cause}`))
  await expect.poll(() => proxy.output).toContain(cause)
}

test.skipIf(!hasOracles).each(['redis', 'valkey-9.1'] as const)('a cluster of %s is refused', async maker => {
  const node = await ClusterServer.start(maker)
  await formCluster([node], 1)
  await expectRefusal(node.port, 'it is Redis or Valkey')
})

test('a server without cluster mode is refused', async () => {
  await expectRefusal((await startHoldfast()).port, "use 'sentinels' in place of 'shards'")
})

test('behind a tunnel to the proxy, the tools take no other cluster for its own', async () => {
  const [far, near] = await Promise.all([ClusterServer.start('holdfast'), ClusterServer.start('holdfast')])
  await Promise.all([formCluster([far], 1), formCluster([near], 1)])
  const { proxy } = await startWatched(far.port)
  // From the tunnel's end, the address of the far node leads to the near one.
  const tunnel = createServer(client => {
    const onward = connect(proxy.port, host)
      .setEncoding('latin1')
      .on('error', () => {})
    client.on('error', () => {}).pipe(onward)
    onward.on('data', text =>
      client.write(text.replace(`,port=${far.port},`, `,port=${near.port},`), 'latin1'),
    )
  })
  await once(tunnel.unref().listen(0, host), 'listening')
  const url = at(tunnel.address() as AddressInfo)
  const lines = [
    ['cluster', 'rebalance', url],
    ['backups', 'save', `${directory}/tunnel.rdb`, url],
    ['import', at(far), url, '--replace'],
  ]
  for (const line of lines) expect(await mistake(...line), line[0]).toContain('a node of another cluster')
})

test('a cluster that is not formed is refused', async () => {
  await expectRefusal((await ClusterServer.start('holdfast')).port, 'the nodes have no slots')
})

describe('before three shards', () => {
  let nodes: ClusterServer[]
  let url: ServerProcess
  beforeAll(async () => {
    nodes = await startShards()
    url = await startShardProxy([nodes[0].port])
    await url.send('PING')
  })

  test('a client that has closed its side gets all replies, also of a shard that is slow to take it', async () => {
    const requests = `INCR ${A}\r\nINCR ${B}\r\nDEL ${A} ${B}\r\nMULTI\r\nGET ${C}\r\nEXEC\r\n`.repeat(500)
    const replies = ':1\r\n:1\r\n:2\r\n+OK\r\n+QUEUED\r\n*1\r\n$-1\r\n'.repeat(500)
    nodes[2].process.pause()
    const received = text(connect({ host, port: url.port }).end(requests))
    await sleep(2200)
    nodes[2].process.resume()
    expect(await received).toBe(replies)
  })

  test('a pipeline of 50 MB may be written before anything is read', async () => {
    const socket = connect({ host, port: url.port })
    const values = Array.from({ length: 500 }, (_, i) => `${i}`.padEnd(100_000))
    for (const [i, value] of values.entries()) {
      const key = SHARD_KEYS[i % 3]
      socket.write(encodeRequest(['SET', key, value]))
      if (!socket.write(`GETDEL ${key}\r\n`)) await once(socket, 'drain')
    }
    const replies = values.map(value => `+OK\r\n$100000\r\n${value}\r\n`).join('')
    expect((await text(socket.end())) === replies).toBe(true)
  })

  test('a value of 100 MB passes, also as one part of a reply', { tags: 'release' }, async () => {
    const value = Buffer.alloc(100e6, 'a large value')
    const socket = connect({ host, port: url.port })
    socket.write(encodeRequest(['SET', B, value]))
    const replies = await buffer(socket.end(`GET ${A}\r\nGET ${B}\r\nMGET ${B} ${C}\r\nDEL ${B}\r\n`))
    const parts = '+OK\r\n$-1\r\n$100000000\r\n|\r\n*2\r\n$100000000\r\n|\r\n$-1\r\n:1\r\n'.split('|')
    const [first, second, third] = parts.map(part => Buffer.from(part))
    expect(replies.equals(Buffer.concat([first, value, second, value, third]))).toBe(true)
  })

  test('at SIGTERM it is not ready, answers what is in flight, and ends', async () => {
    const { proxy, readiness } = await startWatched(nodes[0].port)
    const [idle, blocked, subscriber, writer] = await Promise.all([1, 2, 3, 4].map(() => proxy.connect()))
    await subscriber.send('SUBSCRIBE', 'news')
    blocked.write(`BLPOP ${B} 0\r\n`)
    await nodes[2].demand('CLIENT', 'PAUSE', 600_000, 'WRITE')
    const written = writer.pipeline([
      ['INCR', C],
      ['INCR', A],
      ['DEL', A, C],
    ])
    await expect.poll(async () => plain(await idle.send('INFO', 'clients'))).toContain('blocked_clients:2')
    expect((await readiness()).status).toBe(200)
    process.kill(proxy.pid, 'SIGTERM')
    await Promise.all([idle, blocked, subscriber].map(each => each.untilClosed()))
    expect((await readiness()).status).toBe(503)
    await nodes[2].demand('CLIENT', 'UNPAUSE')
    expect((await written).map(plain)).toEqual([1, 1, 2])
    expect(await proxy.exited()).toBe(0)
  })
})

test('with TLS and a password, a client can do nothing before it logs in', async () => {
  const certificates = new Certificates()
  onTestFinished(() => certificates.remove())
  const tls = (port: number): string[] =>
    asArguments({ ...certificates.directives, 'tls-port': port, 'tls-auth-clients': 'no' })
  const [port, ...ports] = await Promise.all([1, 2, 3].map(freePort))
  const nodes = await Promise.all(ports.map(each => ClusterServer.start('holdfast', tls(each))))
  await formCluster(nodes, 2)
  await nodes[0].demand('SET', A, 'kept')
  for (const node of nodes) await node.demand('CONFIG', 'SET', 'requirepass', 'secret')
  await expectRefusal(nodes[0].port, 'own login is missing or wrong', { HOLDFAST_PASSWORD: 'wrong' })

  const args = [...tls(port), '--tls-replication', 'yes']
  await startWatched(ports[0], { args, env: { HOLDFAST_PASSWORD: 'secret' } })
  const client = new RawClient(connectTls({ host, port, ...certificates.shown(null) }), 60_000)
  const ask = async (lines: string): Promise<string[]> =>
    (await client.pipeline(lines.split('; ').map(each => each.split(' ')))).map(show)
  const attempts =
    `GET ${A}; MGET ${A} ${C}; MSET ${A} 1 ${C} 1; FLUSHALL; KEYS *; SCAN 0; INFO; MONITOR; SUBSCRIBE news; ` +
    `SSUBSCRIBE ${A} ${C}; WATCH ${A} ${C}; MULTI; SCRIPT LOAD return; CLIENT TRACKING ON; WAIT 0 0; HELLO 3`
  const expectRefused = async (): Promise<void> =>
    expect((await ask(attempts)).filter(reply => !reply.startsWith('-NOAUTH'))).toEqual([])
  await expectRefused()
  expect(await ask(`AUTH wrong; AUTH secret; SET ${C} new; MGET ${A} ${C}; RESET`)).toEqual([
    expect.stringMatching(/^-WRONGPASS/),
    ...['+OK', '+OK', '*2\n$kept\n$new', '+RESET'],
  ])
  await expectRefused()
  client.close()
})
