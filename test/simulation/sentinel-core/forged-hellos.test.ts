/*
 * A client that may publish and subscribe on servers that let it, as redis-server does. It sees every hello,
 * challenge and proof, and publishes altered and old copies of them while the set fails over.
 */
import { describe, expect, test } from 'vitest'
import { currentAddress } from '../../../sentinel/core/state.ts'
import { step } from '../../../sentinel/core/step.ts'
import { sign } from '../../../sentinel/io/signatures.ts'
import { Cluster } from './cluster.ts'
import type { SentinelNode, StepFunction } from './sentinel-node.ts'

const STRANGER = '10.6.6.6'
const FAKE = 'f'.repeat(40)
const directives = ['auth-pass m of-the-servers', 'sentinel-pass of-the-sentinels']
const masterOf = (node: SentinelNode) => node.state.masters.get('m')!

/** A cluster, the hosts that its sentinels connect to, and what they hear on the servers. */
function watched(seed: number, inner: StepFunction = step) {
  const dialled = new Set<string>()
  const heard: string[] = []
  const cluster = new Cluster({
    seed,
    directives,
    step(state, event, now) {
      if (event.type === 'hello' && event.link !== null) heard.push(event.text)
      const actions = inner(state, event, now)
      for (const action of actions) if (action.type === 'openLink') dialled.add(action.host)
      return actions
    },
  })
  return { cluster, dialled, heard }
}

function forge({ random, servers, sentinels }: Cluster, heard: readonly string[]): string {
  const real = random.pick(sentinels)
  const epoch = random.pick([1, 5, 900, 2 ** 39, Number.MAX_SAFE_INTEGER])
  const sender = `${random.pick([STRANGER, real.host])},26379,${random.pick([FAKE, real.myid])}`
  const hello = `${sender},${epoch},m,${random.pick([STRANGER, random.pick(servers).host])},6379,${epoch}`
  const nonce = heard.findLast(text => text.startsWith('challenge,'))?.split(',')[3] ?? ''
  const proof = heard.findLast(text => text.startsWith('proof,')) ?? ''
  return random.pick([
    hello,
    hello,
    'role-changed',
    random.pick(heard),
    `challenge,m,${real.myid},${nonce}`,
    `proof,${nonce},${sign(random.pick(['', 'a guess']), `${nonce},${hello}`)},${hello}`,
    `${proof.split(',', 3).join()},${hello}`,
  ])
}

test('forged hellos reach no stranger, add nobody, move no primary and prevent no failover', () => {
  for (let seed = 1; seed <= 12; seed++) {
    const { cluster, dialled, heard } = watched(seed)
    const forgeFor = (ms: number) => {
      for (let left = ms; left > 0; left -= 50) {
        const server = cluster.random.pick(cluster.servers)
        if (server.alive) server.publish(forge(cluster, ['', ...heard.slice(-50)]))
        cluster.run(50)
      }
    }
    forgeFor(10_000)
    expect(cluster.primary()).toBe(cluster.servers[0])
    expect(cluster.sentinels.map(node => node.state.currentEpoch)).toEqual([0, 0, 0])
    cluster.servers[0]!.kill()
    forgeFor(6000)
    const promoted = cluster.servers.find(each => each.alive && each.masterHost === null)
    cluster.servers[0]!.restart(0)
    forgeFor(12_000)
    expect(cluster.primary()).toBe(promoted)
    expect([...dialled].sort()).toEqual(cluster.hosts().sort())
    for (const node of cluster.sentinels) {
      const others = cluster.sentinels.filter(each => each !== node).map(each => `${each.myid} ${each.host}`)
      const known = [...masterOf(node).sentinels.values()].map(peer => `${peer.runId} ${peer.host}`)
      expect(known.sort()).toEqual(others.sort())
      expect(node.state.currentEpoch).toBeLessThan(10)
    }
  }
})

test("a stranger's address that a misled peer repeats is not adopted, even while the primary is down", () => {
  const { cluster, dialled } = watched(1)
  cluster.run(5000)
  const [node, misled] = cluster.sentinels as [SentinelNode, SentinelNode]
  cluster.servers[0]!.kill()
  for (let round = 0; round < 100; round++) {
    const text = `${misled.host},26379,${misled.myid},7,m,${STRANGER},6379,7`
    node.deliver({ type: 'hello', link: null, text })
    cluster.run(50)
  }
  expect(dialled).not.toContain(STRANGER)
  expect(currentAddress(masterOf(node)).host).toBe(
    cluster.servers.find(each => each.alive && !each.masterHost)!.host,
  )
})

describe('a sentinel that missed a failover catches up', () => {
  /** Redis's sentinels answer no challenge. */
  const withoutProofs: StepFunction = (state, event, now) => {
    const challenge = event.type === 'hello' && event.text.startsWith('challenge,') && now > 5000
    return challenge ? [] : step(state, event, now)
  }

  test.each([
    ['that give proofs', step],
    ['that give none', withoutProofs],
  ])('through the servers alone, from peers %s', (_, inner) => {
    for (const failover of ['kill', 'forced']) {
      const { cluster } = watched(1, inner)
      cluster.run(5000)
      const [leader, , missing] = cluster.sentinels as [SentinelNode, SentinelNode, SentinelNode]
      for (const { host } of cluster.sentinels) {
        cluster.network.cut(host, missing.host)
        cluster.network.cut(missing.host, host)
      }
      if (failover === 'kill') cluster.servers[0]!.kill()
      else leader.command('failover', 'm')
      cluster.run(10_000)
      expect(currentAddress(masterOf(leader)).host).not.toBe(cluster.servers[0]!.host)
      expect(currentAddress(masterOf(missing)).host).toBe(currentAddress(masterOf(leader)).host)
      expect(masterOf(missing).configEpoch).toBe(masterOf(leader).configEpoch)
    }
  })

  test.each(['kill', 'forced'])('to a replica that it has never heard of (%s)', failover => {
    const { cluster } = watched(1)
    cluster.run(16_000)
    const [leader, , missing] = cluster.sentinels as [SentinelNode, SentinelNode, SentinelNode]
    missing.kill()
    if (failover === 'kill') cluster.servers[0]!.kill()
    else leader.command('failover', 'm')
    cluster.run(5000)
    missing.start()
    masterOf(missing).replicas.clear()
    cluster.run(5000)
    expect(currentAddress(masterOf(leader)).host).not.toBe(cluster.servers[0]!.host)
    expect(currentAddress(masterOf(missing)).host).toBe(currentAddress(masterOf(leader)).host)
  })
})
