/*
 * Wrong results of Redis 8.8 or Valkey 9.1 that their later releases have mended, so that no oracle has them
 * right.
 */

import { beforeEach, expect, test } from 'vitest'
import { fileDialect } from '../../../server/persistence/file-dialect.ts'
import { VirtualClient } from '../../simulation/world/client.ts'
import { NodeGroup } from './group.ts'

let group: NodeGroup
beforeEach(() => {
  group = new NodeGroup()
})

const flat = (reply: string | null): string => reply!.replace(/[$*]\d+\r\n/g, '').replaceAll('\r\n', ' ')
/** Returns the last reply. */
const say = (lines: string, machine = group.a): string =>
  lines
    .split('; ')
    .map(line => flat(group.ask(machine, ...line.split(' '))))
    .at(-1)!
const dump = (key: string): string => group.ask(group.a, 'DUMP', key)!.replace(/^.*\r\n/, '')

const STREAM = 'XADD k 1 f v; XADD k 2 f v'
const SERIES = 'TS.ADD a 1 1 LABELS l x; TS.ADD b 9 2 LABELS l x'

test.each([
  [`${STREAM}; XDEL k 2; XTRIM k MINID 2; XINFO STREAM k`, 'radix-tree-keys :0'],
  [`${STREAM}; XDEL k 2; XTRIM k MINID 2 ACKED; XINFO STREAM k`, 'radix-tree-keys :0'],
  [`${STREAM}; XGROUP CREATE k g $ ENTRIESREAD 9; XINFO GROUPS k`, 'entries-read :2 lag :0'],
  [
    `${STREAM}; XGROUP CREATE k g 1 ENTRIESREAD 2; XREADGROUP GROUP g c STREAMS k >; XINFO GROUPS k`,
    'read :2 lag :0',
  ],
  [
    `${STREAM}; XGROUP CREATE k g $ ENTRIESREAD 2; XDEL k 1; XSETID k 2 ENTRIESADDED 1; XINFO GROUPS k`,
    'read :1 lag :0',
  ],
  ['ARMSET k 0 x 3 y; ARLASTITEMS k 9', /^x \$-1 \$-1 y$/],
  ['ARINSERT k a b c d; ARDEL k 2; ARLASTITEMS k 4 REV', /^d \$-1 b a$/],
  ['ARSET k 99999999999 x; ARLASTITEMS k 99999999999', 'range exceeds'],
  ['CONFIG SET maxmemory 18014398509481985kb; CONFIG GET maxmemory', '18446744073709551615'],
  [`${SERIES}; TS.MRANGE 5 + EXCLUDEEMPTY FILTER l=x`, /^b :9 \+2$/],
  [`${SERIES}; TS.MREVRANGE - 5 SELECTED_LABELS l EXCLUDEEMPTY FILTER l=x`, /^a l x :1 \+1$/],
  [`${SERIES}; TS.MRANGE - + FILTER_BY_VALUE 7 8 FILTER l=x EXCLUDEEMPTY`, /^\*0$/],
  [`${SERIES}; TS.MRANGE - + EXCLUDEEMPTY FILTER l=x GROUPBY l REDUCE sum`, 'not allowed with GROUPBY'],
])('%s', (lines, reply) => {
  expect(say(lines)).toMatch(reply)
})

test('RESTORE with a time to live that overflows leaves the key alone', () => {
  say('SET k v')
  expect(group.ask(group.a, 'RESTORE', 'k', String(2n ** 63n - 1n), dump('k'), 'REPLACE')).toMatch(
    'invalid expire',
  )
  expect(say('GET k')).toBe('v')
})

test('a replica gets the elements that PFADD has added before it meets damage', () => {
  const replica = group.replica('b')
  // It has seven eighths of its registers.
  const short = `HYLL\x01${'\0'.repeat(11)}\x77\xff`
  group.ask(group.a, 'SET', 'k', short)
  expect(say(`PFADD k ${Array.from({ length: 60 }, (_, n) => n + 1).join(' ')}`)).toMatch('INVALIDOBJ')
  group.world.run(50)
  expect(say('GET k')).not.toBe(short)
  expect(say('GET k', replica)).toBe(say('GET k'))
})

/** What a user's client hears after its own requests, when another client has sent these. */
function heard(own: string, others: string, afterwards = 'PING'): string {
  say('ACL SETUSER u on nopass +@all ~own* %W~drop* &*; ACL SETUSER other on nopass +@all')
  const client = new VirtualClient(group.world, 'a')
  for (const line of `AUTH u x; ${own}`.split('; ')) client.send(line)
  group.world.run(50)
  client.keepsBytes = true
  say(others)
  group.world.run(50)
  if (!client.isClosed) client.send(afterwards)
  group.world.run(50)
  return flat(client.received)
}

test('BCAST names only the keys that the user may read', () => {
  expect(heard('HELLO 3; CLIENT TRACKING ON BCAST', 'MSET own 1 drop 2 secret 3')).toBe(
    '>2 invalidate own +PONG ',
  )
})

test('a queued command loses a right that is taken before EXEC', () => {
  expect(heard('MULTI; GET own', 'ACL SETUSER u resetkeys', 'EXEC')).toMatch('NOPERM')
})

test('a subscription ends with the right to it, also after a login as another user', () => {
  expect(heard('HELLO 3; SUBSCRIBE c; AUTH other x', 'ACL DELUSER u; PUBLISH c news')).not.toMatch('news')
})

test('RESET ends the state of an import source', () => {
  say('CONFIG SET import-mode yes')
  expect(heard('CLIENT IMPORT-SOURCE ON', 'PING', 'CLIENT INFO')).toMatch('flags=I')
  expect(heard('CLIENT IMPORT-SOURCE ON; RESET', 'PING', 'CLIENT INFO')).toMatch('flags=N')
})

test('SORT wakes a client when it replaces another type by a list', () => {
  expect(heard('BLPOP own 0', 'SET own text; RPUSH l 7; SORT l STORE own')).toBe('own 7 +PONG ')
})

test('a stream needs a later version of RDB only while it has an edge', () => {
  const edge = 'e'.repeat(16_378)
  const versionAfter = (lines: string): number => {
    say(lines)
    group.world.run(1000)
    return fileDialect(group.a.node.server).version
  }
  const steps = [
    `RPUSH l ${edge}`,
    `XADD k 1 ${edge} ${edge}`,
    'COPY k c; XDEL k 1',
    'DEBUG RELOAD',
    'UNLINK c',
  ]
  expect(steps.map(versionAfter)).toEqual([10, 11, 11, 11, 10])
})
