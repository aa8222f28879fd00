// A load, a sync or a snapshot that reaches the end of the arena fails with its cause, and destroys nothing.
import { describe, expect, test } from 'vitest'
import { dataDigest } from '../../../server/keyspace/digest.ts'
import { DOES_NOT_FIT, ROOM_ADVICE } from '../../../server/memory/reserve.ts'
import type { Machine } from '../../simulation/world/machine.ts'
import { NodeGroup } from './group.ts'

const MIB = 1 << 20
const digest = ({ node }: Machine): string => dataDigest(node.server.keyspace)

/** The reserve is 32 MiB; a primary or a file may use all but 2, a snapshot all but 8. */
function leave({ node }: Machine, mib: number): void {
  node.server.keyspace.arena.confine(mib * MIB)
}

function run(group: NodeGroup, ...requests: string[]): void {
  for (const request of requests) expect(group.ask(group.a, ...request.split(' '))).not.toMatch(/^-/)
}

const script = (count: number, words: string): string =>
  `EVAL for\tn=1,${count}\tdo\tredis.call(${words})end 0`
const STRINGS = script(8, "'SETRANGE',n,1e6,'x'")
const LONG = "('x'):rep(2000)"
const ZEROS = `[${Array(100).fill(0)}]`

/** Each takes 8 MB. The later ones can go on without some of it, for a client. */
const WRITES = [
  ['strings', STRINGS],
  ['a filter', 'BF.RESERVE k 0.01 6000000'],
  [
    'a layer of a filter',
    'CF.RESERVE k 256 EXPANSION 32768',
    script(1, `'CF.INSERT','k','ITEMS',${Array(20).fill(1)}`),
  ],
  ['documents', `JSON.SET k $ ${ZEROS}`, `JSON.MSET j $ 1 k $[*] "${'x'.repeat(80_000)}"`],
]

describe('a start', () => {
  function expectRefused(group: NodeGroup): void {
    const { a, world } = group
    const before = digest(a)
    a.signal('SIGTERM')
    world.runUntil(() => !a.isRunning)
    a.onCreate = () => leave(a, 6)
    a.boot()
    world.runUntil(() => !a.isRunning)
    expect(a.exitCode).toBe(1)
    expect(a.log.join('\n')).toContain(`cannot be loaded: ${DOES_NOT_FIT} at byte offset`)
    expect(a.log).toContain(ROOM_ADVICE)
    expect(a.log.join('\n')).not.toMatch(/skip-unsupported-keys|--fix/)
    a.onCreate = () => {}
    group.restart(a)
    expect(digest(a)).toBe(before)
  }

  test.each(WRITES)('from commands that make %s', (_, ...requests) => {
    const group = new NodeGroup('appendonly yes')
    run(group, ...requests)
    expectRefused(group)
  })

  test.each([
    ['an RDB file', '', 'SAVE'],
    ['the base of an append only file', 'appendonly yes', 'BGREWRITEAOF'],
  ])('from %s', (_, config, save) => {
    const group = new NodeGroup(config)
    run(group, STRINGS, save)
    group.world.run(1000)
    expectRefused(group)
  })
})

test.each(WRITES)('a replica without room for %s diverges, fails to sync, and recovers', (_, ...requests) => {
  const group = new NodeGroup()
  const b = group.replica('b')
  leave(b, 6)
  run(group, ...requests)
  group.world.runUntil(() => b.log.includes(ROOM_ADVICE))
  expect(group.ask(b, 'REPLICAOF', 'NO', 'ONE')).toContain('its data differs')
  leave(b, 999)
  group.world.runUntil(() => b.node.replication.linkUp())
  expect(digest(b)).toBe(digest(group.a))
})

describe('a snapshot without room for copies', () => {
  const CAUSE = 'no room for copies of the values that changed'

  /** Makes a change that copies 8 MB while a snapshot runs, with room for 4. */
  function starve(group: NodeGroup, change: string): void {
    const { a, world } = group
    world.runUntil(() => a.node.server.keyspace.snapshotRunning)
    leave(a, 12)
    run(group, change)
    world.runUntil(() => a.log.some(line => line.includes(CAUSE)))
    leave(a, 999)
    run(group, 'CONFIG SET rdb-key-save-delay 0')
  }

  const LIST = [script(4000, `'RPUSH','k','x',${LONG}`), 'LREM k 0 x']
  const SLOW = ['DEBUG POPULATE 999', 'CONFIG SET rdb-key-save-delay 100000']

  test.each([
    ['list', ...LIST],
    [
      'stream',
      script(4000, `'XADD','k',n,'f',${LONG}`),
      `XDEL k ${Array.from({ length: 2000 }, (_, n) => 2 * n + 1).join(' ')}`,
    ],
    [
      'document',
      `JSON.SET k $ [${Array(4000).fill(`[true,"${'x'.repeat(2000)}"]`)}]`,
      'JSON.TOGGLE k $[*][0]',
    ],
  ])('of a %s fails the save, not the write', (_, make, change) => {
    const group = new NodeGroup()
    const { a } = group
    run(group, make, ...SLOW, 'BGSAVE')
    starve(group, change)
    expect(group.ask(a, 'INFO', 'persistence')).toContain('rdb_last_bgsave_status:err')
    expect(a.node.server.keyspace.held()).toBe(0)
    const after = digest(a)
    run(group, 'SAVE')
    group.restart(a)
    expect(digest(a)).toBe(after)
  })

  test('fails a full sync, which is repeated', () => {
    const group = new NodeGroup()
    run(group, LIST[0]!, ...SLOW)
    const b = group.world.boot('b', `${group.config}\nreplicaof a 6379`)
    starve(group, LIST[1]!)
    group.world.runUntil(() => b.node.replication.linkUp())
    expect(digest(b)).toBe(digest(group.a))
  })
})
