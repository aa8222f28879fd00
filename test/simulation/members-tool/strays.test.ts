/* Servers that are not where, or what, the record says. The switches are in test/rules/areas/members.ts. */
import { expect, test } from 'vitest'
import { entryOf } from '../../../cli/core/deployment/model.ts'
import { votersOf } from '../../../shared/replication/deployment.ts'
import { Estate, hosts, sentinel, server } from './estate.ts'

const VALUE = '$1\r\nv'
const REMOVED = /^-MASTERDOWN this server was removed/
const THREE = hosts(1, 2, 3)

function cut(it: Estate, some: readonly { host: string }[], others: readonly { host: string }[]): void {
  for (const a of some) {
    for (const b of others) {
      it.world.network.cut(a.host, b.host)
      it.world.network.cut(b.host, a.host)
    }
  }
}

/** The primary, server 1, writes a record without that server. */
function unlist(it: Estate, n: number): void {
  const { record } = it.servers.get(1).node.deployment
  const members = record.members.filter(({ host }) => host !== server(n).host)
  const next = { ...record, version: record.version + 1, members }
  expect(it.ask(1, `DEPLOYMENT SET ${JSON.stringify(next)}`)).toBe('+OK')
}

/** The first reply to a write that does not ask for patience. */
function firstWriteAfterBoot(it: Estate, n: number): string | null {
  it.servers.get(n).boot()
  for (let ms = 0; ms < 1500; ms++) {
    const reply = it.ask(n, 'SET k direct')
    if (reply !== null && !reply.startsWith('-LOADING')) return reply
    it.world.run(1)
  }
  return null
}

async function withoutFirstPrimary(): Promise<Estate> {
  const it = await Estate.founded('no')
  it.kill(1)
  it.start(4)
  await it.change(hosts(2, 3, 4))
  return it
}

test.each(['receipt', 'no'])('a server that is promoted as it is removed hands over (%s)', async mode => {
  const it = await Estate.founded(mode)
  it.startServer(4)
  await it.change([...THREE, server(4)])
  for (const each of it.sentinels.values()) each.kill()
  unlist(it, 4)
  it.servers.get(1).kill()
  it.ask(4, 'REPLICAOF NO ONE')
  for (const n of [2, 3]) it.ask(n, `REPLICAOF ${server(4).host} 6379`)
  it.world.run(3000)
  for (const each of it.sentinels.values()) {
    each.replaceDisk(`sentinel monitor m ${server(4).host} 6379 2\nsentinel deployment-id m one\n`)
    each.boot()
  }
  expect(it.primary()).toBe(4)
  expect(votersOf(it.servers.get(4).node.deployment.record)).toHaveLength(3)
  await it.change(THREE)
  it.kill(4)
  expect([it.ask(it.primary(), 'GET k'), it.ask(it.primary(), 'SET l w')]).toEqual([VALUE, '+OK'])
})

test('wiped sentinels of a wiped primary get the record from a peer', async () => {
  const it = await Estate.founded('no')
  it.kill(1, 2)
  // No replica tells the empty primary that it lacks something.
  cut(it, [server(3)], [server(1)])
  it.sentinels.get(3).pause(100)
  for (const n of [1, 2]) it.start(n, 1)
  it.world.run(20_000)
  expect(it.ask(2, 'GET k'), 'the read').toBe(VALUE)
})

test('a sentinel that hears of the founding from a peer first does not doubt its primary', async () => {
  const it = new Estate('no')
  const late = it.sentinels.get(3)
  it.world.run(5000)
  it.beforeOrder = () => {
    it.world.network.cut(server(1).host, sentinel(3).host)
    it.world.time.after(600, () => it.world.network.heal())
  }
  await it.found()
  it.world.run(1000)
  expect(
    late.log.filter(line => line.startsWith('+sdown')),
    'the doubts',
  ).toEqual([])
})

test('an address is removed although a member moves there meanwhile', async () => {
  const it = await Estate.founded()
  for (const n of [4, 5]) it.startServer(n)
  await it.change([...THREE, server(4)])
  it.kill(4, 5)
  const moved = it.servers.get(5)
  moved.disk = it.servers.get(4).disk
  // The command waits for this newcomer.
  it.world.time.after(3000, () => it.startServer(6))
  it.world.time.after(500, () => moved.boot())
  const record = await it.change(present => [
    ...present.filter(each => !entryOf([server(5), server(6)], each)),
    server(6),
  ])
  expect(votersOf(record), 'the voters').toMatchObject([1, 2, 3, 6].map(server))
})

test('a newcomer that has taken writes by itself joins only with an empty directory', async () => {
  const it = await Estate.founded('no')
  it.startServer(4, 1)
  it.world.run(7000)
  it.ask(4, 'REPLICAOF NO ONE')
  it.world.run(2000)
  expect(it.ask(4, 'SET own 1')).toBe('+OK')
  await expect(it.change([...THREE, server(4)])).rejects.toThrow('start it with an empty directory')
  it.startServer(4)
  await it.change([...THREE, server(4)])
  expect(it.ask(4, 'GET k')).toBe(VALUE)
})

test('a removed primary that boots again takes no write, and can be added', async () => {
  const it = await withoutFirstPrimary()
  expect(firstWriteAfterBoot(it, 1), 'the write').toMatch(REMOVED)
  expect(it.ask(1, 'GET k')).toMatch(REMOVED)
  expect(it.ask(1, 'INFO health')).toContain('removed')
  await it.change([...hosts(2, 3, 4), server(1)])
  expect(it.ask(1, 'GET k')).toBe(VALUE)
})

test('a removed primary serves only until it reaches a voter', async () => {
  const it = await withoutFirstPrimary()
  cut(it, [server(1)], hosts(2, 3, 4))
  expect(firstWriteAfterBoot(it, 1)).toBe('+OK')
  it.world.run(30_000)
  it.world.network.heal()
  it.world.run(7000)
  expect(it.ask(1, 'SET k w'), 'the write').toMatch(REMOVED)
  it.kill(2, 3, 4)
  it.world.run(7000)
  expect(it.ask(1, 'SET k w')).toMatch(REMOVED)
  it.kill(1)
  expect(firstWriteAfterBoot(it, 1)).toBe('+OK')
})

test('a removal that a failover has undone stops no primary', async () => {
  const it = await Estate.founded('no')
  for (const each of it.sentinels.values()) each.kill()
  cut(it, [server(1)], hosts(2, 3))
  unlist(it, 2)
  it.ask(2, 'REPLICAOF NO ONE')
  it.ask(3, `REPLICAOF ${server(2).host} 6379`)
  it.world.run(2000)
  it.world.network.heal()
  it.world.run(8000)
  expect(it.ask(2, 'SET k w'), 'the write').toBe('+OK')
})
