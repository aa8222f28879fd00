/* Indexes with TEMPORARY: on a primary with a replica, through files and a failover, and with shards. */
import { describe, expect, test } from 'vitest'
import { Args } from '../../../shared/resp/args.ts'
import { NodeGroup } from '../../unit/node/group.ts'
import type { Machine } from '../world/machine.ts'
import { Shards } from './shards.ts'

const CREATE = 'FT.CREATE i PREFIX 1 d: TEMPORARY 5 SCHEMA t TAG'

/** The numbers of its indexes and keys, without a request that would be a use. */
function held({ node }: Machine): string {
  return `${node.server.metadata.count('index')} ${node.server.keyspace.databases[0]!.table.count}`
}

describe('one shard', () => {
  function started(config = '', create = CREATE) {
    const group = new NodeGroup(config)
    const say = (line: string, machine = group.a): string | null => group.ask(machine, ...line.split(' '))
    const b = group.replica('b')
    for (const line of [create, 'HSET d:1 t x', 'SET d:text x', 'HSET other t x']) say(line)
    return { group, say, a: group.a, b, world: group.world }
  }

  test('queries and writes keep it; then it goes with its documents and aliases, also in files', () => {
    const { group, say, a, b, world } = started('appendonly yes')
    say('FT.ALIASADD alias i')
    for (const line of ['FT.SEARCH alias *', 'HSET d:2 t y', 'FT.INFO i']) {
      world.run(4500)
      expect(say(line)).not.toMatch(/^-/)
    }
    world.run(4500)
    expect([a, b].map(held)).toEqual(['1 4', '1 4'])
    for (const line of ['FT._LIST', 'HGET d:1 t', 'HSET other t y']) say(line)
    world.run(2000)
    expect([a, b].map(held)).toEqual(['0 2', '0 2'])
    expect(a.log.join()).toContain("The temporary index 'i' was idle for 5 s")
    group.restart(a)
    expect([held(a), a.node.server.metadata.count('index-alias')]).toEqual(['0 2', 0])
  })

  test('a replica decides nothing, and its time begins when it is promoted', () => {
    const { say, a, b, world } = started()
    world.run(4000)
    a.kill()
    world.run(10_000)
    say('REPLICAOF NO ONE', b)
    world.run(4500)
    expect(held(b)).toBe('1 3')
    world.run(1000)
    expect(held(b)).toBe('0 2')
  })

  test.each<[string, (it: ReturnType<typeof started>) => unknown]>([
    ['a restart', ({ group, say, a }) => [say('SAVE'), group.restart(a)]],
    ['a pause', ({ say, world }) => [say('CLIENT PAUSE 9000 WRITE'), world.run(9000)]],
    ['a frozen process', ({ a, world }) => [a.pause(9000), world.run(7000)]],
  ])('%s does not end it', (_, interrupt) => {
    const it = started()
    it.world.run(1000)
    interrupt(it)
    it.world.run(4000)
    expect(held(it.a)).toBe('1 3')
    it.world.run(3000)
    expect(held(it.a)).toBe('0 2')
  })

  test('one from Redis, as release 0.6.0 stored it too, waits for its first query', () => {
    const { group, say, a, b, world } = started('', 'PING')
    group.turn(() => a.node.engine.propagation.write(0, Args.of(...CREATE.split(' '))))
    say('REPLICAOF NO ONE', b)
    say('FT.INFO i', b)
    world.run(12_000)
    expect([held(b), b.log.join().includes("The index 'i' is TEMPORARY")]).toEqual(['1 3', true])
    say('FT.SEARCH i *', b)
    world.run(6000)
    expect(held(b)).toBe('0 2')
  })

  test.each([
    ['FT.DROPINDEX i', CREATE, '0 2'],
    ['FT.DROP i KEEPDOCS', CREATE, '0 3'],
    ['FT.DROPINDEX i', CREATE.replace('TEMPORARY', 'IDLE_FROM QUERY TEMPORARY'), '0 3'],
    ['FT.DROPINDEX i', CREATE.replace('5', '-1'), '0 3'],
  ])('%s after %s', (drop, create, left) => {
    const { say, a, b, world } = started('', create)
    say(drop)
    world.run(50)
    expect([a, b].map(held)).toEqual([left, left])
  })
})

describe('three shards', () => {
  const KEYS = ['d:1', 'd:2', 'd:3', 'd:4', 'd:5', 'd:6']

  function started(servers: number, ...directives: string[]): Shards {
    const shards = new Shards(1, { shards: 3, servers, nodeTimeoutMs: 1000, directives }).form()
    shards.world.run(2000)
    shards.demand(shards.servers[1]!, CREATE)
    for (const key of KEYS) shards.ask(shards.owner(key)!, `HSET ${key} t x`)
    return shards
  }

  const keyCount = ({ servers }: Shards): number =>
    servers.slice(0, 3).reduce((sum, server) => sum + Number(held(server).split(' ')[1]), 0)

  test('writes to one shard keep it on all, and then it goes everywhere', () => {
    const shards = started(9, 'quorum-writes receipt')
    const key = KEYS.find(each => shards.owner(each) !== shards.servers[0])!
    for (let round = 0; round < 3; round++) {
      shards.world.run(4000)
      shards.ask(shards.owner(key)!, `HSET ${key} t y${round}`)
    }
    shards.world.run(4000)
    expect(keyCount(shards)).toBe(6)
    shards.world.run(2000)
    expect(new Set(shards.servers.map(held))).toEqual(new Set(['0 0']))
  })

  test('nothing is deleted while a shard does not answer', () => {
    const shards = started(3)
    shards.demand(shards.servers[2]!, 'SAVE')
    shards.servers[2]!.kill()
    shards.world.run(10_000)
    shards.servers[2]!.boot()
    shards.world.run(4000)
    expect(keyCount(shards)).toBe(6)
    shards.world.run(6000)
    expect(shards.servers.map(held)).toEqual(['0 0', '0 0', '0 0'])
  })

  test('FT.DROPINDEX at a replica deletes the documents of all shards', () => {
    const shards = started(6)
    shards.demand(shards.servers[5]!, 'FT.DROPINDEX i')
    shards.world.run(100)
    expect(new Set(shards.servers.map(held))).toEqual(new Set(['0 0']))
  })
})
