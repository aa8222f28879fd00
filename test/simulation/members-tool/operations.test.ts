/* The two operations of cli/jobs/members on real servers and sentinels. */
import { describe, expect, test } from 'vitest'
import type { DeploymentMember } from '../../../shared/replication/deployment.ts'
import { withRepeats } from '../../support/suite.ts'
import { PROCESS } from '../world/host.ts'
import { Estate, hosts, sentinel, server } from './estate.ts'

const VALUE = '$1\r\nv'
const shapeOf = (members: readonly DeploymentMember[]) =>
  members.map(({ host, role }) => `${host} ${role}`).sort()
const drained = (n: number) => hosts(n).map(member => ({ ...member, drained: true }))

/** The record has these hosts, and they outlast the primary's host and all that have left. */
function expectWhole(it: Estate, ...numbers: number[]): void {
  const primary = it.primary()
  expect(shapeOf(it.servers.get(primary).node.deployment.record.members)).toEqual(shapeOf(hosts(...numbers)))
  it.kill(primary, ...[...it.servers.keys()].filter(n => !numbers.includes(n)))
  expect([it.ask(it.primary(), 'GET k'), it.ask(it.primary(), 'SET l w')]).toEqual([VALUE, '+OK'])
}

/** Each run ends before its second order. Returns the number of runs. */
async function byFits(it: Estate, run: () => Promise<unknown>): Promise<number> {
  const interruption = new Error('interrupted')
  for (let runs = 1; runs < 100; runs++) {
    const { length } = it.orders
    it.beforeOrder = () => {
      if (it.orders.length > length) throw interruption
    }
    try {
      await run()
      return runs
    } catch (error) {
      if (error !== interruption) throw error
    }
  }
  throw new Error(it.orders.join('\n'))
}

describe.each(['receipt', 'no'])('with quorum-writes %s', mode => {
  const once = mode === 'no' ? { tags: 'release' } : {}

  test.each([
    [1, 'alive'],
    [1, 'dead'],
    [3, 'dead'],
  ])('host %i, which is %s, is replaced by runs that are interrupted', once, async (old, state) => {
    const it = await Estate.founded(mode)
    if (state === 'dead') it.kill(old)
    it.start(4)
    const left = [1, 2, 3, 4].filter(n => n !== old)
    expect(await byFits(it, () => it.change(hosts(...left)))).toBeGreaterThan(5)
    expectWhole(it, ...left)
  })

  test('a replacement that has the disk of the old server, and follows nobody, is brought in', async () => {
    const it = await Estate.founded(mode)
    it.kill(3)
    it.start(4, 3)
    const moved = it.servers.get(4)
    const config = moved.configText
    moved.kill()
    moved.disk = it.servers.get(3).disk
    moved.disk.install(PROCESS.configFile, config)
    moved.boot()
    it.world.run(1000)
    expect(shapeOf((await it.change(hosts(1, 2, 4))).members)).toEqual(shapeOf(hosts(1, 2, 4)))
    expectWhole(it, 1, 2, 4)
  })

  test('a repeated drain does not allow a stop that would cost the majority by now', async () => {
    const it = await Estate.founded(mode)
    const drain = () =>
      it.change([...hosts(1, 2), ...drained(3)], { willStop: ({ drained }) => drained === true })
    await drain()
    await drain()
    it.kill(2)
    await expect(drain()).rejects.toThrow('which is no majority')
  })

  test('a replica of another founding with the same ID is left alone', async () => {
    const it = await Estate.founded(mode)
    // The operator now begins at the new hosts.
    it.sentinels.clear()
    for (const n of [4, 5, 6]) it.start(n, 4)
    await it.found({ members: hosts(4, 5, 6) })
    it.orders.length = 0
    await expect(it.change([...hosts(4, 5, 6), server(2)])).rejects.toThrow('has other data (1 key)')
    expect(it.orders).toEqual([])
  })

  test('a deployment without an ID is adopted by runs that are interrupted', async () => {
    const it = new Estate(mode, '')
    it.world.run(15_000)
    // With quorum writes it takes none until then.
    if (mode === 'no') it.ask(1, 'SET k v')
    expect(await byFits(it, () => it.found({ id: 'one' }))).toBeGreaterThan(5)
    if (mode !== 'no') it.ask(it.primary(), 'SET k v')
    expectWhole(it, 1, 2, 3)
  })

  test('all hosts change at once, and two dead ones of five leave', once, async () => {
    const it = await Estate.founded(mode)
    for (const n of [4, 5, 6, 7, 8]) it.start(n, 4)
    await it.change(hosts(4, 5, 6, 7, 8))
    it.kill(7, 8)
    await it.change(hosts(4, 5, 6))
    expectWhole(it, 4, 5, 6)
  })

  withRepeats(
    test,
    [3, 6],
    [2, 4, 5, 7],
  )('a change outlasts a restart of the primary at order %i', async at => {
    const it = await Estate.founded(mode, at)
    it.start(4)
    it.beforeOrder = () => {
      if (it.orders.length !== at) return
      const primary = [...it.servers.values()].find(({ node }) => node.deployment.state === 'confirmed')
      it.world.time.after(it.world.random.below(3), () => primary.kill())
      it.world.time.after(4000, () => primary.boot())
    }
    await it.change(hosts(2, 3, 4))
    it.world.run(20_000)
    expectWhole(it, 2, 3, 4)
  })

  test('servers that have only a backup from before the last founding go on with it, after consent', async () => {
    const it = await Estate.founded(mode)
    it.ask(1, 'SAVE')
    const backup = it.servers.get(1).disk.text('dump.rdb')
    for (const n of [1, 2, 3]) it.startServer(n, 1)
    await it.found({ acceptLoss: true })
    for (const n of [1, 2, 3]) it.startServer(n, 1)
    const first = it.servers.get(1)
    first.kill()
    first.replaceDisk(`deployment-id one\nquorum-writes ${mode}\n`)
    first.disk.install('/dump.rdb', backup)
    first.boot()
    it.world.run(3000)
    await expect(it.found()).rejects.toThrow('only from a backup')
    expect(await it.found({ acceptLoss: true })).toMatchObject({ generation: 3 })
    expectWhole(it, 1, 2, 3)
  })

  test('a second founding needs the loss of all disks, and consent', async () => {
    const it = await Estate.founded(mode)
    it.startServer(1)
    expect(await it.found({ acceptLoss: true })).toMatchObject({ generation: 1 })
    expect(it.ask(it.primary(), 'GET k')).toBe(VALUE)
    it.world.run(3000)
    for (const n of [1, 2, 3]) it.startServer(n, 1)
    await expect(it.found()).rejects.toThrow('add --accept-loss')
    expect(it.orders).toEqual([])
    expect(await it.found({ acceptLoss: true })).toMatchObject({ generation: 2 })
    it.ask(it.primary(), 'SET k v')
    it.world.run(100)
    expectWhole(it, 1, 2, 3)
  })
})

test('a founding waits for a late first host, and joins empty primaries', { tags: 'release' }, async () => {
  const it = new Estate()
  it.kill(1)
  it.startServer(3)
  await expect(it.found()).rejects.toThrow('the server 10.0.1.1:6379 does not answer')
  it.start(1)
  await it.found()
  it.ask(it.primary(), 'SET k v')
  expectWhole(it, 1, 2, 3)
})

test('what would cost a majority is refused, and a dry run changes nothing', async () => {
  const it = await Estate.founded()
  it.kill(3)
  await expect(it.change(hosts(1, 3))).rejects.toThrow(
    '1 of 2 voters, which is no majority (10.0.1.3:6379 down)',
  )
  await expect(it.change([...hosts(1, 3), server(2)])).rejects.toThrow('1 of 2 sentinels')
  await expect(it.change([...hosts(1, 3), ...drained(2)])).rejects.toThrow('1 of 3 voters')
  await expect(it.change([1, 2].map(server))).rejects.toThrow('no sentinel would be left')
  await expect(it.change([1, 2].map(sentinel))).rejects.toThrow('no server would vote')
  await it.change(hosts(1, 2), { dryRun: true })
  expect(it.told.slice(-2)).toEqual([
    '  1. Remove the server 10.0.1.3:6379.',
    '  2. Remove the sentinel 10.0.2.3:26379.',
  ])
  expect(it.orders).toEqual([])
})

test('a server with other data or another ID is left alone', async () => {
  const it = await Estate.founded()
  it.startServer(4, 4, '', 'no')
  it.startServer(5, 5, 'other')
  it.world.run(100)
  it.ask(4, 'SET own 1')
  await expect(it.change([...hosts(1, 2, 3), server(4)])).rejects.toThrow('has other data (1 key)')
  await expect(it.change([...hosts(1, 2, 3), server(5)])).rejects.toThrow('has the deployment-id other')
  expect(it.orders).toEqual([])
  it.ask(4, 'FLUSHALL')
  await it.change([...hosts(1, 2, 3), { ...server(4), role: 'learner' }])
  expect([it.ask(4, 'GET k'), it.servers.get(1).node.quorum.set.members.length]).toEqual([VALUE, 3])
})

test('a name that the sentinels would not resolve is refused', async () => {
  const it = await Estate.founded()
  await expect(it.change([...hosts(1, 2, 3), { ...sentinel(4), host: 'db-4' }])).rejects.toThrow(
    'by its IP address',
  )
})

test('a drained primary hands over, and a removed host may return with its data', async () => {
  const it = await Estate.founded()
  await it.change([...drained(1), ...hosts(2, 3)])
  expect(it.primary()).not.toBe(1)
  await expect(it.change([...drained(1), ...drained(2), ...hosts(3)])).rejects.toThrow('no majority')
  it.kill(1)
  await it.change(hosts(2, 3))
  it.servers.get(1).boot()
  it.sentinels.get(1).boot()
  await it.change(hosts(1, 2, 3))
  expectWhole(it, 1, 2, 3)
})

test('two of three sentinels are replaced after their death', async () => {
  const it = await Estate.founded()
  for (const n of [2, 3]) it.sentinels.get(n).kill()
  for (const n of [4, 5]) it.start(n)
  await it.change(hosts(1, 4, 5))
  expectWhole(it, 1, 4, 5)
})

test('one of nine voters is replaced, and a tenth is refused', async () => {
  const it = await Estate.founded()
  const more = [4, 5, 6, 7, 8, 9, 10]
  for (const n of more) it.startServer(n)
  const all = [...hosts(1, 2, 3), ...more.map(server)]
  await expect(it.change(all)).rejects.toThrow('at most 9 servers can vote')
  await it.change(all.slice(0, -1))
  it.orders.length = 0
  expect(shapeOf((await it.change(all.slice(1))).members)).toEqual(shapeOf(all.slice(1)))
  expect(it.orders.flatMap(order => order.match(/voter/g)?.length ?? [])).toEqual([9, 9])
})

test('servers and sentinels that are adopted keep the journal without a restart', async () => {
  const it = new Estate('no', '')
  it.world.written = { server: [], sentinel: [], proxy: [] }
  for (const each of [...it.servers.values(), ...it.sentinels.values()]) {
    each.kill()
    each.boot()
  }
  it.world.run(15_000)
  await it.found({ id: 'one' })
  it.ask(1, 'ACL SETUSER shop')
  it.world.run(5000)
  const journals = [
    ...it.servers.values().map(({ node }) => node.server.journal?.kept),
    ...it.sentinels.values().map(({ node }) => node.sentinel.journals.get('m')),
  ]
  const knows = kept => kept?.journal.entries.some(({ text }) => text.includes('shop'))
  expect(journals.map(knows)).toEqual(Array(6).fill(true))
})

test('a founding names the remedy if most voters have lost their disks before the first sync set', async () => {
  const it = await Estate.founded('no')
  for (const n of [2, 3]) it.servers.get(n).kill()
  const first = it.servers.get(1)
  first.kill()
  first.disk.install(
    '/etc/holdfast.conf',
    'protected-mode no\nappendonly yes\nquorum-writes receipt\ndeployment-id one\n',
  )
  first.boot()
  for (const n of [2, 3]) it.startServer(n, 1, 'one', 'receipt')
  it.world.run(3000)
  await expect(it.found({ acceptLoss: true })).rejects.toThrow('failover --accept-loss')
  expect(await it.holdfast('failover --accept-loss')).toMatchObject({ code: 0 })
  expect(it.ask(it.primary(), 'SET k v')).toBe('+OK')
})
