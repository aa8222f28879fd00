/* One server loses a file together with that which would repair it, or tell of the other copies. */
import { describe, expect, test } from 'vitest'
import { flipped } from '../../support/small-files.ts'
import { illness } from '../checkers/health.ts'
import { formed, logOf } from '../cluster/formed.ts'
import { clusterOf, idOf, PORT, slotOf } from '../cluster/shards.ts'
import { KEY, ONE, Scene } from '../cluster-quorum/scene.ts'
import { Deployment } from '../quorum/deployment.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { VirtualMedium } from '../world/medium.ts'

type Harm = (text: string) => string | null

const zeros: Harm = text => '\0'.repeat(text.length)
const gone: Harm = () => null
const wrongId: Harm = text => flipped(text, 3)
const cut: Harm = text => text.slice(0, 300)

function harmTwins(server: Machine, ...harms: [Harm, Harm]): void {
  server.kill()
  for (const [at, name] of ['nodes.conf', 'nodes.conf.twin'].entries()) {
    const text = harms[at](server.disk.text(name))
    if (text === null) server.disk.root.names.delete(name)
    else server.disk.install(`/${name}`, text)
  }
}

describe('without a sound nodes.conf', () => {
  test('a member learns from its callers who it is, and keeps its data', () => {
    const it = new Scene(1, ['quorum-writes receipt', 'cluster-secret 0123456789abcdef'])
    it.demand(it.a[0], `SET ${KEY} 1`)
    for (const [server, file, twin] of [
      [it.a[0], zeros, zeros],
      [it.a[1], wrongId, cut],
      [it.a[1], cut, gone],
      [it.a[2], gone, gone],
    ] as const) {
      const id = idOf(server)
      const { currentEpoch } = clusterOf(server).state
      harmTwins(server, file, twin)
      const evidence = server.disk.text('nodes.conf')
      it.heal()
      const { count, unrepaired } = server.node.server.damage
      expect([idOf(server), count, unrepaired.size]).toEqual([id, 2, 0])
      expect(server.disk.text('nodes.conf.damaged')).toBe(evidence)
      expect(clusterOf(server).state.lastVoteEpoch).toBeGreaterThan(currentEpoch)
      expect(logOf(server)).toContain('Successful partial resync')
      it.elect(server)
      expect(it.ask(server, `GET ${KEY}`)).toBe(ONE)
      it.heal()
    }
  })

  test('a primary without replicas serves again, and sends clients after the keys that have moved', () => {
    const { shards, key, a, b } = formed({ servers: 3, directives: ['appendonly yes'] })
    const slot = slotOf(key)
    shards.demand(a, `MSET ${key} 1 {${key}}moved 1`)
    shards.demand(b, `CLUSTER SETSLOT ${slot} IMPORTING ${idOf(a)}`)
    shards.demand(a, `CLUSTER SETSLOT ${slot} MIGRATING ${idOf(b)}`)
    shards.demand(a, `MIGRATE ${b.host} ${PORT} {${key}}moved 0 1000`)
    harmTwins(a, zeros, gone)
    a.boot()
    shards.settle()
    expect(shards.ask(a, `GET ${key}`)).toBe(ONE)
    expect(shards.ask(a, `GET {${key}}moved`)).toBe(`-ASK ${slot} ${b.host}:${PORT}`)
  })

  test.each([
    ['its name', true, zeros],
    ['the rest of its file', false, cut],
  ])('%s keeps a node from becoming the one whose address it has got', (_, hasNames, harm) => {
    const { shards, a, b } = formed({ servers: 3, hasNames })
    const id = idOf(a)
    b.kill()
    harmTwins(a, harm, harm)
    shards.readdress(
      new Map([
        [a, b.host],
        [b, a.host],
      ]),
    )
    a.boot()
    shards.until(() => a.isReady || !a.isRunning)
    expect(a.isReady ? idOf(a) : a.exitCode).toBe(hasNames ? id : 1)
  })
})

describe('an asynchronous primary without its checksum file and its incremental file takes the data of a replica', () => {
  function lose(server: Machine, files = /\.(seal|incr\.aof)$/): void {
    const medium = new VirtualMedium(server.disk)
    server.kill()
    for (const path of medium.sizes().keys()) if (files.test(path)) medium.remove(path)
    server.boot()
  }

  test.each(['a sentinel', 'its base', 'the checksum file that it has just made anew'])(
    'of which %s tells it',
    witness => {
      const directives = ['appendonly yes', 'save ""']
      const it = new Deployment(
        1,
        {
          servers: 3,
          sentinels: 3,
          downAfterMs: 5000,
          failoverTimeoutMs: 5000,
          directives,
          lastNeverPromoted: false,
        },
        { mode: 'no', late: false, leaseMs: 0, timeoutMs: 0, priorities: [] },
      )
      const {
        world,
        servers: [server],
      } = it
      const ask = (line: string) => new VirtualClient(world, server.host).ask(line)
      for (const [at, host] of it.hosts.entries()) it.bootIn(host, 100 * at)
      world.runUntil(() => illness(it) === null, 20_000)
      if (witness === 'its base') {
        ask('BGREWRITEAOF')
        for (const sentinel of it.sentinels) sentinel.pause(4000)
      }
      ask(`SET ${KEY} 1`)
      world.run(500)
      if (witness === 'the checksum file that it has just made anew') {
        lose(server, /\.seal$/)
        world.runUntil(() => server.isReady)
        lose(server, /\.incr\.aof$/)
      } else lose(server)
      world.runUntil(() => !server.isRunning || illness(it) === null, 30_000)
      expect([server.exitCode, ask(`GET ${KEY}`)]).toEqual([null, ONE])
    },
  )

  test('in its shard', () => {
    const { shards, world, key, a } = formed({ directives: ['appendonly yes'] })
    shards.demand(a, `SET ${key} 1`)
    world.run(100)
    lose(a)
    shards.settle()
    expect([a.node.server.keyspace.keys(), shards.ask(shards.owner(key)!, `GET ${key}`)]).toEqual([1, ONE])
  })
})
