/* Queries by label across the shards of a cluster: every node answers as one server with all series would. */
import { expect, test } from 'vitest'
import { NodeGroup } from '../../unit/node/group.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'
import { clusterOf, idOf, PORT, Shards, slotOf } from './shards.ts'

const QUERIES = [
  'TS.QUERYINDEX kind=(t,sum)',
  'TS.MGET LATEST WITHLABELS FILTER kind=(t,sum)',
  'TS.QUERYLABELS LABELS',
  'TS.QUERYLABELS VALUES room FILTER kind=t room!=1',
  'TS.MGET FILTER kind=none',
  'TS.MRANGE - + SELECTED_LABELS room absent FILTER kind=t room!=1',
  'TS.MREVRANGE - + LATEST COUNT 2 AGGREGATION min,max 2 EMPTY FILTER kind=(t,sum)',
  'TS.MRANGE - + WITHLABELS FILTER kind=t GROUPBY room REDUCE sum',
  'TS.MREVRANGE - + COUNT 3 FILTER kind=t GROUPBY kind REDUCE std.s',
]
/** A third of the series are in one slot, which a test moves. */
const KEYS = Array.from({ length: 18 }, (_, n) => (n % 3 === 0 ? `s{moving}${n}` : `s${n}`))
const SLOT = slotOf('moving')
const WRITES = [
  ...[...KEYS, 'empty'].map((key, n) => `TS.CREATE ${key} LABELS kind t room ${n % 4}`),
  'TS.CREATE {s1}sum LABELS kind sum',
  'TS.CREATERULE s1 {s1}sum AGGREGATION sum 4',
  ...KEYS.map((key, n) => `TS.MADD ${key} 1 0.${n}1 ${key} ${2 + n} -0 ${key} 30 1e${n}`),
]

function say(world: World, server: Machine, ...lines: string[]): (string | null)[] {
  const client = new VirtualClient(world, server.host)
  return lines.map(line => client.ask(line))
}

const single = new NodeGroup()
say(single.world, single.a, ...WRITES)
const EXPECTED = say(single.world, single.a, ...QUERIES)

function filled(servers: number, ...directives: string[]): Shards {
  const shards = new Shards(1, { shards: 3, servers, nodeTimeoutMs: 1000, directives })
  shards.form()
  shards.world.run(2000)
  for (const line of WRITES) shards.ask(shards.owner(line.split(' ')[1]!)!, line)
  return shards
}

test('primaries and replicas answer, also through a failover with quorum writes', () => {
  expect(EXPECTED.map(reply => /^\*\d+/.exec(reply!)![0]).join('')).toBe('*20*20*2*3*0*14*20*4*1')
  const shards = filled(9, 'quorum-writes receipt')
  const { servers, world } = shards
  for (const server of [servers[0]!, servers[8]!]) expect(say(world, server, ...QUERIES)).toEqual(EXPECTED)
  servers[1]!.kill()
  expect(say(world, servers[0]!, ...QUERIES)).toEqual(EXPECTED)
})

test('no series is missing or twice while its slot moves, in both ways', () => {
  const shards = filled(3)
  const { servers, world } = shards
  const source = shards.owner('moving')!
  const target = servers.find(server => server !== source)!
  const expectAnswers = (): void => {
    for (const server of servers) expect(say(world, server, ...QUERIES)).toEqual(EXPECTED)
  }
  shards.demand(target, `CLUSTER SETSLOT ${SLOT} IMPORTING ${idOf(source)}`)
  shards.demand(source, `CLUSTER SETSLOT ${SLOT} MIGRATING ${idOf(target)}`)
  shards.demand(source, `MIGRATE ${target.host} ${PORT} ${KEYS[15]} 0 1000 COPY`)
  for (const [at, key] of KEYS.filter(key => slotOf(key) === SLOT).entries()) {
    shards.demand(source, `MIGRATE ${target.host} ${PORT} ${key} 0 1000 REPLACE`)
    if (at === 2) expectAnswers()
  }
  for (const server of [target, source]) shards.demand(server, `CLUSTER SETSLOT ${SLOT} NODE ${idOf(target)}`)
  expectAnswers()
  shards.demand(target, `CLUSTER MIGRATESLOTS SLOTSRANGE ${SLOT} ${SLOT} NODE ${idOf(source)}`)
  for (let round = 0; round < 3; round++) expectAnswers()
  expect(clusterOf(target).topology.owner(SLOT)?.id).toBe(idOf(source))
})

test("the caller's rights, a shard's error and a missing shard allow no partial answer", () => {
  const shards = filled(3, 'cluster-require-full-coverage no')
  const { servers, world } = shards
  const owner = shards.owner('s1')!
  const asked = servers.find(server => server !== owner)!
  const login = ['ACL SETUSER u on nopass +@timeseries %R~{s1}*', 'AUTH u any']
  const limited = [QUERIES[0]!, 'TS.MGET FILTER kind=sum', QUERIES[1]!, QUERIES[5]!]
  const replies = say(world, asked, ...login, ...limited)
  expect(replies).toEqual(say(single.world, single.a, ...login, ...limited))
  expect(replies.slice(2).map(reply => reply!.slice(0, 2))).toEqual(['*1', '*1', '-N', '-N'])
  shards.ask(owner, 'TS.ADD s1 9000 1')
  const large = 'TS.MRANGE - + AGGREGATION last 1 EMPTY FILTER room=1'
  expect(say(world, asked, large)[0]).toBe(say(single.world, single.a, 'TS.ADD s1 9000 1', large)[1])
  shards.ask(owner, 'TS.ADD s1 99999999999 1')
  expect(say(world, asked, 'TS.MRANGE - + AGGREGATION sum 1 EMPTY FILTER kind=t')[0]).toContain(
    'EMPTY may add',
  )
  owner.kill()
  expect(say(world, asked, QUERIES[0]!)[0]).toMatch(/^-TRYAGAIN The shard at .* cannot answer/)
})
