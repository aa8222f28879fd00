/* A dry run changes nothing, and fails where the real run would, also with commands renamed away. */
import { expect, test } from 'vitest'
import { VirtualClient } from '../world/client.ts'
import { Estate, hosts, sentinel, server } from './estate.ts'

const RENAMED = ['CONFIG', 'REPLICAOF'].map(name => `rename-command ${name} ""`)
const at = (n: number): string => `${server(n).host}:6379`
/** Without arguments, SENTINEL RELOCATE is a question. */
const changes = ({ orders }: Estate): string[] =>
  orders.filter(order => !/^(CLIENT|SENTINEL RELOCATE$)/.test(order))

async function expectRefused(
  it: Estate,
  line: string,
  why: RegExp,
  runs = [' --dry-run', ''],
): Promise<void> {
  for (const flag of runs)
    expect(await it.holdfast(line + flag)).toMatchObject({ code: 1, stderr: expect.stringMatching(why) })
  expect(changes(it).filter(order => !order.startsWith('SENTINEL FAILOVER'))).toEqual([])
}

async function expectDone(it: Estate, line: string): Promise<void> {
  it.orders.length = 0
  const stdout = expect.stringMatching(/^The plan:\n.*Nothing was changed/s)
  expect(await it.holdfast(`${line} --dry-run`)).toMatchObject({ code: 0, stdout })
  expect(changes(it)).toEqual([])
  const { code, stderr } = await it.holdfast(line)
  expect(code, stderr).toBe(0)
  expect(changes(it)).not.toEqual([])
}

test('without CONFIG and REPLICAOF, jobs work or name the line for the files', async () => {
  const it = await Estate.founded('no', 1, RENAMED)
  await expectRefused(it, 'quorum-writes receipt', /put "quorum-writes receipt" into the files/)
  it.startServer(4, 4, '')
  await expectRefused(it, `members add ${at(4)}`, /put "deployment-id one" into the files/)
  it.startServer(4)
  await expectDone(it, `members add ${at(4)}`)
  it.world.run(11_000)
  await expectDone(it, `failover --to ${at(4)}`)
  await expectDone(it, `members relocate --servers ${[1, 2, 3, 4].map(at)} --primary ${at(2)}`)
  it.kill(1, 2)
  it.world.run(3000)
  await expectDone(it, 'failover --accept-loss')
  expect(it.ask(it.primary(), 'GET k')).toBe('$1\r\nv')
})

test("sentinels without a password relocate for a tool that knows their servers' password", async () => {
  const it = await Estate.founded('no')
  for (const { state } of it.sentinels.values()) state.masters.get('m').authPass = 'secret'
  const line = `members relocate --servers ${[1, 2, 3].map(at)} --primary ${at(2)}`
  await expectRefused(it, line, /DENIED This sentinel holds passwords/)
  expect(await it.holdfast(`${line} -a secret`)).toMatchObject({ code: 0 })
})

test('such sentinels find each other, and fail over for a tool and by themselves', async () => {
  const it = new Estate('no')
  for (const { state } of it.sentinels.values()) state.masters.get('m').authPass = 'secret'
  await it.found()
  it.orders.length = 0
  const agreed = (before: number): number => {
    const named = () => [...it.sentinels.values()].map(({ state }) => state.masters.get('m').primary.host)
    it.world.runUntil(() => new Set(named()).size === 1 && named()[0] !== server(before).host)
    it.world.run(11_000)
    return it.primary()
  }
  await expectRefused(it, 'failover', /DENIED This sentinel holds passwords/, [''])
  expect(await it.holdfast('failover -a secret')).toMatchObject({ code: 0 })
  const second = agreed(1)
  it.servers.get(second).kill()
  agreed(second)
})

test('the mode changes, and a sync set accepts a loss', async () => {
  const it = await Estate.founded('no')
  await expectDone(it, 'quorum-writes receipt')
  it.kill(1, 2)
  it.world.run(5000)
  await expectDone(it, 'failover --accept-loss')
  expect(it.ask(3, 'SET k w')).toBe('+OK')
})

test.each([
  [['requirepass old'], 4, /needs a password.*older than the last rotation/],
  [['masteruser node', 'masterauth old'], 4, /does not take the masteruser.*rotate-password --files/],
  [['masteruser node', 'masterauth old', ...RENAMED], 1, /does not take the masteruser/],
])('a newcomer with %j is refused', async (directives, follows, why) => {
  const it = await Estate.founded()
  it.directives = directives
  it.startServer(4, follows)
  it.world.run(500)
  await expectRefused(it, `members replace ${at(3)} ${at(4)}`, why)
})

test('a newcomer that does not run, or does not reach the primary, fails with the cause', async () => {
  const it = await Estate.founded()
  await expectRefused(it, `members add ${at(4)} --wait 1`, /10.0.1.4:6379 does not answer/)
  it.directives = ['repl-timeout 2']
  it.world.network.cut(server(4).host, server(1).host)
  it.startServer(4, 1)
  it.world.run(5000)
  await expectRefused(it, `members add ${at(4)} --wait 1`, /no link to the primary.*It says: .*time/i)
})

test('a new sentinel that has never heard from its primary is refused', async () => {
  const it = await Estate.founded()
  it.world.network.cut(sentinel(4).host, server(1).host)
  it.start(4, 1)
  it.world.run(3000)
  await expectRefused(it, `members add sentinel=${sentinel(4).host}`, /cannot reach or log in to the server/)
})

test('a sentinel that hides its version is not taken for Redis', async () => {
  const it = await Estate.founded()
  it.world.run(3000)
  for (const n of [1, 2, 3])
    expect(new VirtualClient(it.world, sentinel(n).host, 26379).ask('ACL SETUSER default -info')).toBe('+OK')
  await expectDone(it, 'failover --coordinated')
})

test('a primary without an heir stays, and nothing is drained', async () => {
  const it = await Estate.founded('receipt', 1, ['replica-priority 0'])
  await expectRefused(it, `members drain ${at(1)}`, /replica-priority 0/)
  await expectRefused(it, 'failover', /no replica fit/)
})

test('a refusal for the sake of a majority names the way on', async () => {
  const it = await Estate.founded()
  await it.holdfast(`members drain ${at(2)}`)
  it.orders.length = 0
  await expectRefused(it, `members drain ${at(3)}`, /members resume 10.0.1.2 /)
  it.kill(2)
  await expectRefused(it, `members remove ${at(3)}`, /start 10.0.1.2, or .*members replace 10.0.1.2 </)
})

test('a failover to a named replica is finished by a second run after Ctrl-C', async () => {
  const it = await Estate.founded()
  it.world.run(3000)
  const tool = it.tool()
  it.beforeOrder = () => void it.world.time.after(2, () => changes(it).length > 0 && tool.interrupt())
  expect(await it.holdfast(`failover --to ${at(2)}`, tool)).toMatchObject({ code: 130 })
  expect(await it.holdfast(`failover --to ${at(2)}`)).toMatchObject({ code: 0 })
  expect([it.primary(), changes(it).length]).toEqual([2, 1])
})

test('a failover does not wait for an old primary that the sentinels cannot reach', async () => {
  const it = await Estate.founded('no')
  it.world.run(3000)
  for (const n of [2, 3]) it.sentinels.get(n).kill()
  for (const { host } of [sentinel(1), server(2), server(3)]) it.world.network.cut(host, server(1).host)
  it.world.run(3000)
  await expectDone(it, 'failover --force --wait 10')
})

test('a signal ends a job before its next step', async () => {
  const it = await Estate.founded()
  const ending = new AbortController()
  it.beforeOrder = () => ending.abort()
  await expect(it.change(hosts(1, 2), { signal: ending.signal })).rejects.toThrow('Interrupted')
  expect(it.orders).toHaveLength(1)
})
