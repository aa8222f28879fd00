/* The mode durable: a confirmed write is in two zones, or else on the disks of a majority. */
import { expect, test } from 'vitest'
import { Trio } from './trio.ts'

function inZones(zones: string, config = ''): Trio {
  const it = new Trio(`quorum-writes durable\n${config}`, zones.length)
  for (const [at, zone] of [...zones].entries())
    if (zone !== '?') it.demand(it.servers[at], `CONFIG SET availability-zone ${zone}`, 'CONFIG REWRITE')
  it.world.run(1000)
  return it
}

/** Whether a write is confirmed before any disk has synced it. */
function outrunsDisks(it: Trio): boolean {
  const client = it.connect(it.leader())
  for (const { disk } of it.servers) disk.syncMs = 300
  client.sendAtOnce(['SET k v'])
  it.world.run(100)
  const isEarly = client.replies.length > 0
  for (const { disk } of it.servers) disk.syncMs = 1
  it.world.run(1500)
  expect(client.replies).toEqual(['+OK'])
  return isEarly
}

test.each([
  ['???', 'disks'],
  ['ab?', 'disks'],
  ['abb', 'disks'],
  ['abc', 'zones'],
  ['aabbc', 'zones'],
  ['abbbc', 'disks'],
])('with the zones %s, a write is confirmed in %s', (zones, where) => {
  const it = inZones(zones)
  expect([it.info(it.leader(), 'confirmed_in'), outrunsDisks(it)]).toEqual([where, where === 'zones'])
})

test('a loss of power on all servers loses nothing, and two of them go on', () => {
  const it = inZones('???')
  const [a, b, c] = it.servers
  for (let n = 1; n <= 50; n++) it.demand(a, 'INCR count')
  for (const server of it.servers) server.losePower()
  for (const server of [a, c]) server.boot()
  expect([it.ask(it.leader(), 'GET count'), b.isReady]).toEqual(['$2\r\n50', false])
  expect(it.info(it.leader(), 'writes_lost_since')).toBeUndefined()
})

test("a server that moves into the leader's zone syncs before the leader knows of that", () => {
  const it = inZones('abc')
  const [a, b] = it.servers
  // The leader cannot save the next version of the set, so the one with three zones stays in effect.
  a.disk.syncMs = 5000
  it.demand(b, 'CONFIG SET availability-zone a')
  it.world.run(300)
  expect([it.info(a, 'confirmed_in'), b.node.quorum.core.durability.level]).toEqual(['zones', 2])
  a.disk.syncMs = 1
  it.until(it.leader(), 'confirmed_in', 'disks')
})

test('servers without an append only file confirm from memory, and say so', () => {
  const it = inZones('???', 'appendonly no')
  expect([it.ask(it.leader(), 'SET k v'), it.info(it.leader(), 'confirmed_in')]).toEqual(['+OK', 'memory'])
})

test('a server of a deployment destroys no data by CONFIG SET, unless that is forced', () => {
  const it = inZones('???', 'shared-config yes\nmaxmemory-policy allkeys-lru')
  const [a, b] = it.servers
  it.demand(a, 'SET k v')
  for (const server of [a, b])
    for (const change of ['maxmemory 100', 'appendonly no', 'ts-retention-policy 7'])
      expect(it.ask(server, `CONFIG SET ${change}`)).toMatch(/^-ERR .* would .* Add "force yes"/)
  expect(it.ask(a, 'EXISTS k')).toBe(':1')
  it.demand(a, 'CONFIG SET maxmemory 1gb', 'CONFIG SET maxmemory 100 FORCE yes')
  it.world.run(500)
  expect(it.ask(b, 'DBSIZE')).toBe(':0')
})

test("an import's lock outlasts a failover, and the first write after the tool has gone ends the import", () => {
  const it = inZones('???')
  const [a, b] = it.servers
  const tool = it.connect(a)
  for (const line of ['CLIENT SETNAME tool', 'REPLCONF RESTORE-LOCK x', 'SET k v'])
    expect(tool.ask(line)).toBe('+OK')
  it.demand(a, 'GET k')
  for (const line of ['DEL k', "EVAL return(redis.call('del','k')) 0"])
    expect(it.ask(a, line)).toMatch(/^-IMPORTING/)
  a.kill()
  it.elect(b)
  expect(it.ask(b, 'DEL k')).toMatch(/^-IMPORTING/)
  it.world.run(16_000)
  expect([it.ask(b, 'DEL k'), b.node.server.metadata.count('restore')]).toEqual([':1', 0])
})
