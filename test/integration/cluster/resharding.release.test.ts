/* A cluster grows and shrinks, by redis-cli, valkey-cli and MIGRATESLOTS, under three client libraries. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { keySlot } from '../../../shared/bytes/key-slot.ts'
import { ClusterServer, eventually, formCluster, untilAgreed } from '../../support/cluster.ts'
import { hasOracles, oracleProgram } from '../../support/oracles.ts'
import { calmRound, startClients } from './clients.ts'

/** The slots that move. */
const SLOTS = 8
const PASSWORD = 'for the movers'

/** A hash tag for each of them. */
const TAGS: string[] = []
for (let n = 0; Object.keys(TAGS).length < SLOTS; n++) {
  const slot = keySlot(Buffer.from(String(n)), 0, String(n).length)
  if (slot < SLOTS) TAGS[slot] ??= `{${n}}`
}

test('slots move without a failed request or a lost write', async () => {
  const args = ['--masteruser', 'app', '--masterauth', PASSWORD, '--cluster-allow-replica-migration', 'no']
  const servers = await Promise.all([0, 1, 2, 3].map(() => ClusterServer.start('holdfast', args)))
  const [first, second, , added] = servers as [ClusterServer, ClusterServer, ClusterServer, ClusterServer]
  // The default user stays for the test and redis-cli, but may not import slots.
  for (const server of servers) {
    await server.demand('ACL', 'SETUSER', 'app', 'on', `>${PASSWORD}`, '~*', '+@all')
    await server.demand('ACL', 'SETUSER', 'default', '-cluster|syncslots')
  }
  const [at, ...others] = servers.map(({ port }) => `127.0.0.1:${port}`) as [string, string, string, string]
  const cli = async (line: string): Promise<string> =>
    (await promisify(execFile)('redis-cli', ['--cluster', ...line.split(' '), '--cluster-yes'])).stdout
  const untilSound = () =>
    eventually(async () =>
      expect(await cli(`check ${at}`)).toMatch(/All nodes agree.*All 16384 slots covered/s),
    )
  const keysAt = (server: ClusterServer): Promise<unknown> => server.ask('DBSIZE')

  await cli(`create ${at} ${others[0]} ${others[1]}`)
  await untilAgreed(servers.slice(0, 3), first)
  await cli(`add-node ${others[2]} ${at}`)
  await untilAgreed(servers, first)
  for (const server of servers)
    await eventually(async () => expect(await server.lineOf(added)).toContain('master'))
  await untilSound()
  // node-redis and redis-py follow ASK only to a node that they know to have a slot.
  await cli(`reshard ${at} --cluster-from ${second.id} --cluster-to ${added.id} --cluster-slots 1`)
  await untilSound()
  const clients = await startClients(
    first.port,
    { username: 'app', password: PASSWORD },
    [0, 1, 2].flatMap(n => TAGS.map(tag => `${tag}${n}`)),
  )
  const round = (): Promise<void> => calmRound(clients)
  await round()
  const keys = await keysAt(first)
  expect(keys).toBe(9 * SLOTS)

  await cli(`reshard ${at} --cluster-from ${first.id} --cluster-to ${added.id} --cluster-slots ${SLOTS}`)
  await round()
  expect([await keysAt(first), await keysAt(added)]).toEqual([0, keys])

  // A reshard that was interrupted after one key. `fix` cannot merge a key that is written while it runs.
  const idle = `${TAGS[0]}idle`
  await added.demand('SET', idle, 'v')
  await untilSound()
  await second.demand('CLUSTER', 'SETSLOT', 0, 'IMPORTING', added.id)
  await added.demand('CLUSTER', 'SETSLOT', 0, 'MIGRATING', second.id)
  await added.demand('MIGRATE', '127.0.0.1', second.port, idle, 0, 60_000)
  await round()
  await expect(cli(`check ${at}`)).rejects.toMatchObject({
    stdout: expect.stringContaining('slots are open: 0'),
  })
  await cli(`fix ${at}`)
  await untilSound()
  // It gathers the slot where most of its keys are.
  expect(await added.ask('GETDEL', idle)).toBe('v')
  expect([await keysAt(second), await keysAt(added)]).toEqual([0, keys])

  await added.demand('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 1, 4, 'NODE', first.id)
  await eventually(async () =>
    expect(await added.ask('CLUSTER', 'GETSLOTMIGRATIONS')).toEqual([
      expect.arrayContaining(['1-4', 'success']),
    ]),
  )
  await round()
  expect([await keysAt(first), await keysAt(added)]).toEqual([9 * 4, 9 * 4])

  await untilSound()
  await cli(`rebalance ${at} --cluster-weight ${added.id}=0`)
  await round()
  await untilSound()
  expect(await keysAt(added)).toBe(0)
  await cli(`del-node ${at} ${added.id}`)
  await round()
  expect(await first.lineOf(added)).toBe('')
  for (const client of clients) await client.stop()
  expect(clients.flatMap(({ surprises }) => surprises)).toEqual([])
})

test.skipIf(!hasOracles)('valkey-cli reshards and rebalances with atomic slot migration', async () => {
  const servers = await Promise.all([0, 1].map(() => ClusterServer.start('holdfast')))
  const [first, second] = servers as [ClusterServer, ClusterServer]
  await formCluster(servers, 2)
  await untilAgreed(servers, first)
  for (const tag of TAGS) await first.demand('SET', tag, 'v')
  const cli = (verb: string, options: string) =>
    promisify(execFile)(oracleProgram('valkey-9.1', 'cli'), [
      ...['--cluster', verb, `127.0.0.1:${first.port}`, ...options.split(' ')],
      ...['--cluster-yes', '--cluster-use-atomic-slot-migration'],
    ])
  const keys = () => Promise.all(servers.map(server => server.ask('DBSIZE')))

  await cli('reshard', `--cluster-from ${first.id} --cluster-to ${second.id} --cluster-slots 5`)
  expect(await keys()).toEqual([SLOTS - 5, 5])
  // Two ranges in one request.
  await cli('rebalance', `--cluster-weight ${second.id}=0`)
  expect(await first.ask('DBSIZE')).toBe(SLOTS)
  expect(await first.lineOf(first)).toMatch(/connected 0-16383$/)
})
