/* Replicated metadata in whole nodes, on virtual time, network and disks. */
import { describe, expect, test } from 'vitest'
import { type Change, requestOf } from '../../../server/engine/metadata/format.ts'
import { ENTRY_BYTES_MAX, KIND_BYTES_MAX } from '../../../server/engine/metadata/metadata.ts'
import { Args } from '../../../shared/resp/args.ts'
import { VirtualClient } from '../../simulation/world/client.ts'
import type { Machine } from '../../simulation/world/machine.ts'
import { NodeGroup } from './group.ts'

const BYTES = '\0\xff\r\n 3:'
const LATER: Change[] = [
  { does: 'SET', kind: 'constructor', name: BYTES, version: 1, value: 'of a later release' },
  { does: 'SET', kind: 'migration', name: 'later', version: 2, value: '' },
]

const metadataOf = ({ node }: Machine) => node.server.metadata
const held = (machine: Machine): string[] =>
  metadataOf(machine)
    .all()
    .map(({ kind, name, version, value }) => `${kind} ${name} ${version} ${value}`)
    .sort()

class Group extends NodeGroup {
  set(name: string, value: string): void {
    this.turn(() => expect(metadataOf(this.a).set('migration', name, value)).toBeNull())
  }

  /** As a later release would. */
  log(...changes: Change[]): void {
    this.turn(() => {
      for (const change of changes) this.a.node.engine.propagation.write(0, requestOf(change))
      metadataOf(this.a).apply(changes)
    })
  }
}

test('a full sync and the stream carry entries along a chain, also those that nobody here can read', () => {
  const group = new Group()
  const { a } = group
  group.set('first', BYTES)
  group.set('large', 'x'.repeat(2 ** 20))
  group.log(LATER[0]!)
  const b = group.replica('b')
  const c = group.replica('c', 'b')
  const heard: string[] = []
  metadataOf(c).listen('migration', names => heard.push(...names))
  expect(held(c)).toHaveLength(3)
  group.log(LATER[1]!)
  group.set(BYTES, 'second')
  group.turn(() => metadataOf(a).delete('migration', 'large'))
  expect([held(b), held(c)]).toEqual([held(a), held(a)])
  expect(metadataOf(c).entries('migration')).toEqual([
    ['first', BYTES],
    [BYTES, 'second'],
  ])
  expect([metadataOf(c).get('migration', 'later'), heard]).toEqual([undefined, ['later', BYTES, 'large']])
  expect(group.ask(a, 'INFO', 'stats')).toContain('sync_full:1\r\n')
})

test.each(['disabled', 'swapdb', 'flush-before-load'])('a full sync replaces them: %s', mode => {
  const group = new Group(`repl-diskless-load ${mode}`)
  group.set('ours', '1')
  const other = group.world.boot('other', group.config)
  group.ask(other, 'PING')
  group.ask(group.a, 'REPLICAOF', 'other', '6379')
  group.world.runUntil(() => group.a.node.replication.linkUp())
  expect([held(group.a), metadataOf(group.a).bytes]).toEqual([[], 0])
})

test.each([
  ['lacks an entry', (): Change => ({ does: 'CLEAR' })],
  ['has one too many', (): Change => LATER[0]!],
])('a replica that continues from a file and %s gets those of its primary', (_, lapse) => {
  const group = new Group()
  const { a, world } = group
  const b = group.replica('b')
  const { replicationLog } = a.node.server
  const resume = (): number => {
    group.ask(b, 'SAVE')
    const before = replicationLog.end
    group.restart(b)
    world.runUntil(() => b.node.replication.linkUp())
    world.run(50)
    return replicationLog.end - before
  }
  group.set('n', '1')
  expect(resume()).toBe(0)
  metadataOf(b).apply([lapse()])
  resume()
  expect(held(b)).toEqual(['migration n 1 1'])
  expect(group.ask(a, 'INFO', 'stats')).toContain('sync_full:1\r\nsync_partial_ok:2')
})

describe('files', () => {
  test('RDB has them, and a change counts towards the next save', () => {
    const group = new Group()
    const { a } = group
    group.log(...LATER)
    group.ask(a, 'SAVE')
    group.set('n', BYTES)
    expect(group.ask(a, 'INFO', 'persistence')).toContain('rdb_changes_since_last_save:1\r\n')
    const before = held(a)
    expect([group.ask(a, 'DEBUG', 'RELOAD'), held(a)]).toEqual(['+OK', before])
    group.set('unsaved', '1')
    expect([group.ask(a, 'DEBUG', 'RELOAD', 'NOSAVE'), held(a)]).toEqual(['+OK', before])
    group.restart(a)
    expect(held(a)).toEqual(before)
  })

  test.each(['yes', 'no'])('the append only file has them with aof-use-rdb-preamble %s', preamble => {
    const group = new Group(`appendonly yes\naof-use-rdb-preamble ${preamble}`)
    const { a } = group
    group.log(...LATER)
    group.set('kept', 'x'.repeat(100_000))
    group.set('deleted', '1')
    group.ask(a, 'BGREWRITEAOF')
    group.world.run(1000)
    group.turn(() => metadataOf(a).delete('migration', 'deleted'))
    group.set('added', BYTES)
    const before = held(a)
    expect([group.ask(a, 'DEBUG', 'LOADAOF'), held(a)]).toEqual(['+OK', before])
    group.restart(a)
    expect([held(a), before.length]).toEqual([before, 4])
  })
})

test('a change in a transaction counts only with its EXEC, in the stream and in the file', () => {
  const group = new Group('appendonly yes')
  const { a } = group
  const b = group.replica('b')
  const write = (request: Args): void => group.turn(() => a.node.engine.propagation.write(0, request))
  write(Args.of('MULTI'))
  write(requestOf(LATER[0]!))
  expect(held(b)).toEqual([])
  write(Args.of('EXEC'))
  expect(held(b)).toHaveLength(1)
  write(Args.of('MULTI'))
  write(requestOf(LATER[1]!))
  group.restart(a)
  expect(held(a)).toHaveLength(1)
})

test('a malformed change is damage', () => {
  const group = new Group('appendonly yes')
  const { a } = group
  const b = group.replica('b')
  group.turn(() => a.node.engine.propagation.write(0, Args.of('PING', 'holdfast-metadata 3:SET9:short')))
  expect(b.log.join('\n')).toContain('an entry of the metadata is malformed')
  a.kill()
  a.boot()
  group.world.runUntil(() => a.isReady)
  expect(a.node.server.damage.withholdsData).toBe(true)
  expect(a.log.join('\n')).toContain('an entry of the metadata is malformed')
})

test('no request writes, removes or shows an entry', () => {
  const group = new Group('appendonly yes\nmaxmemory-policy allkeys-lru')
  const { a } = group
  const b = group.replica('b')
  const monitor = new VirtualClient(group.world, 'b')
  monitor.ask('MONITOR')
  group.set('n', 'secret')
  const text = requestOf({ does: 'CLEAR' }).text(1)
  expect(group.ask(a, 'PING', text)).toContain(text)
  group.ask(b, 'PING', text)
  group.ask(a, 'EVAL', "redis.call('SET', 'k', 1) redis.call('PING', ARGV[1])", '0', text)
  group.ask(a, 'EVAL', 'redis.pcall(unpack(ARGV))', '0', 'PING', text)
  expect(group.ask(a, 'DEBUG', 'REPLICATE', 'ping', text)).toMatch(/^-ERR Only the server/)
  group.ask(a, 'FLUSHALL')
  group.ask(a, 'CONFIG', 'SET', 'maxmemory', '1')
  group.world.run(500)
  expect([group.ask(a, 'DBSIZE'), group.ask(b, 'KEYS', '*')]).toEqual([':0', '*0'])
  expect(monitor.replies.join()).not.toContain('secret')
  expect(held(b)).toEqual(['migration n 1 secret'])
  group.restart(a)
  expect(held(a)).toEqual(['migration n 1 secret'])
})

test('an entry and a kind have their limits, and what is refused changes nothing', () => {
  const { a } = new Group()
  const metadata = metadataOf(a)
  const most = 'x'.repeat(ENTRY_BYTES_MAX - 1)
  expect(metadata.set('migration', 'ab', most)).toContain(`at most ${ENTRY_BYTES_MAX} bytes`)
  expect([...'abcd'].map(name => metadata.set('migration', name, most))).toEqual([
    null,
    null,
    null,
    expect.stringContaining(`at most ${KIND_BYTES_MAX} bytes together`),
  ])
  expect([metadata.set('migration', 'a', most), metadata.entries('migration').length]).toEqual([null, 3])
  expect(a.node.server.usedMemory()).toBeGreaterThan(3 * most.length)
})
