/* The changes that the tools make only with --force, and the rules that revert a change of a user. */
import { expect, test } from 'vitest'
import { firstHazards, hazardsOf, type Situation } from '../../../cli/jobs/settings/hazards.ts'
import { userHazards, userRevert, userWith } from '../../../cli/jobs/settings/user-change.ts'
import { Setup } from '../../../server/config/setup.ts'

const linesOf = (text: string) => text.split('; ').map(line => line.split(' '))
const RUNNING: Situation = {
  state: 'running',
  replicas: 2,
  connections: 40,
  contents: () => ({ bytes: 50e6, databases: 6 }),
}

test.each([
  ['', 'maxmemory 4', 'maxmemory 60mb', 'no room for data'],
  ['maxmemory 10mb', 'maxmemory 9mb', 'maxmemory 20mb', 'refuse writes'],
  ['maxmemory 10mb', 'maxmemory-policy volatile-ttl', 'maxmemory-policy allkeys-lru; maxmemory 0', 'evict'],
  [
    'maxmemory 10mb; maxmemory-policy volatile-lru',
    'maxmemory-policy allkeys-lru',
    'maxmemory-policy volatile-lfu',
    'evict',
  ],
  ['', 'maxmemory-clients 10', 'maxmemory-clients 1%', 'close the connections'],
  ['maxmemory-clients 1%', 'maxmemory 60mb', 'maxmemory 1gb', 'close the connections'],
  ['', 'maxclients 40', 'maxclients 100', 'too few connections'],
  [
    '',
    'client-output-buffer-limit replica 256 64 60',
    'client-output-buffer-limit replica 0 0 0',
    'replicas',
  ],
  ['', 'timeout 1', 'timeout 60', 'idle'],
  ['', 'min-slaves-to-write 3', 'min-replicas-to-write 2', 'refuse all writes'],
  [
    'min-replicas-to-write 3; min-replicas-max-lag 0',
    'min-replicas-max-lag 1',
    'min-replicas-to-write 4',
    'refuse all writes',
  ],
  ['', 'repl-timeout 10', 'repl-timeout 5; repl-ping-replica-period 1', 'cut off'],
  ['', 'cluster-node-timeout 0', 'cluster-node-timeout 1000', 'milliseconds'],
  ['', 'replica-priority 0', 'replica-priority 1', 'promoted'],
  ['appendonly yes', 'appendonly no', 'save ', 'lose the writes'],
  ['', 'save ', 'save 60 1', 'on disk'],
  ['appendonly yes; save ', 'appendonly no', 'save 60 1', 'first set save'],
  ['appendonly yes', 'appenddirname x', 'dbfilename x', 'behind'],
  ['', 'databases 5', 'databases 6', 'database 5'],
  ['backup-to /b', 'backup-retention 7', 'backup-retention 8d', 'delete the backups'],
  ['backup-to /b; backup-max-size auto', 'backup-max-size 5mb', 'backup-max-size 5gb', 'delete the backups'],
  ['backup-to /b; backup-max-size 1gb', 'backup-max-size 10', 'backup-max-size 0', 'delete the backups'],
  ['bind 10.0.0.1', 'bind 127.0.0.1', 'bind *', 'connects to 10.0.0.1'],
  ['maxmemory 100mb', 'repl-backlog-size 64mb', 'repl-backlog-size 32mb', 'room of keys'],
  ['maxmemory 50m', 'repl-backlog-size 1gb', 'repl-backlog-size 4mb', 'room of keys'],
  ['', 'port 1', 'port 6379', 'reach each other'],
])('after "%s", "%s" is a hazard and "%s" is none', (first, bad, good, why) => {
  const before = new Setup().with(linesOf(first))
  const of = (text: string) => hazardsOf(before, before.with(linesOf(text)), RUNNING)
  expect([of(bad), of(good)]).toEqual([[expect.stringContaining(why)], []])
})

test.each([
  ['protected-mode', '', 'requirepass x'],
  ['tls-auth-clients', 'tls-port 1', ''],
])('%s yes is a hazard with "%s", and none with "%s"', (name, ...beside) => {
  const setups = beside.map(line => new Setup().with(linesOf(`${name} no; ${line}`)))
  expect(setups.map(setup => hazardsOf(setup, setup.with([[name, 'yes']]), RUNNING).length)).toEqual([1, 0])
})

test.each([
  ['maxmemory 500mb', 'maxmemory 897mb', 'maxmemory 896mb'],
  ['maxmemory 500mb', 'maxmemory 0', 'maxmemory 600mb'],
  ['maxmemory 8gb', 'maxmemory 9gb', 'maxmemory 2gb'],
  ['', 'repl-backlog-size 1gb', 'repl-backlog-size 100mb'],
  ['', 'client-buffer-budget 1gb', 'client-buffer-budget 100mb'],
])('in a cgroup of 1 GiB, after "%s", "%s" does not fit and "%s" does', (first, bad, good) => {
  const before = new Setup().with(linesOf(first))
  const situation = { ...RUNNING, memoryLimit: { bytes: 2 ** 30, isGiven: false } }
  const of = (text: string) => hazardsOf(before, before.with(linesOf(text)), situation)
  expect([of(bad), of(good)]).toEqual([[expect.stringContaining('1.0 GiB, which leaves 896.0 MiB')], []])
})

test('a new deployment may be a cache, but a forgotten unit is noticed', () => {
  expect(firstHazards(linesOf('appendonly no; save ; databases 1; backup-retention 5s'), 2)).toEqual([])
  for (const line of ['maxmemory 512', 'backup-retention 7', 'backup-max-size 10', 'rename-command INFO x'])
    expect(firstHazards(linesOf(line), 2)).toHaveLength(1)
})

const admin = userWith('admin', ['on', '>secret', '~a*', '&b*', '+@all', '-keys', '(~c* +get)'])!

test.each(['off', 'resetpass', '<secret', '-@dangerous', '-acl', 'reset'])(
  '%s locks the last administrator out',
  rule => {
    const beside = (other: string) => {
      const before = new Map(['admin', other].map(name => [name, admin]))
      return userHazards(before, new Map(before).set('admin', userWith('admin', [rule], admin)!))
    }
    expect([beside('holdfast-node'), beside('other')]).toEqual([
      [expect.stringContaining('lock out admin')],
      [],
    ])
  },
)

test.each([
  'off',
  'nopass',
  'resetpass >new',
  '>THE-NEW-PASSWORD',
  'allkeys allchannels +keys (+set)',
  'db=1',
  'reset',
])('"%s" is reverted without the hash of a valid password', rules => {
  const changed = userWith('admin', rules.split(' '), admin)!
  const revert = userRevert('admin', admin, changed)!.slice(3)
  expect(userWith('admin', revert, changed)?.line()).toBe(admin.line())
  expect(changed.hashes().filter(hash => revert.join().includes(hash))).toEqual([])
})
