/* A request that hangs or ends a server is not sent on to the others. */
import { expect, test } from 'vitest'
import { longKey } from '../world/work.ts'
import { start } from './start.ts'

const REFUSED = expect.stringMatching(/^-(ERR|EXECABORT) .*may have hung or ended a server/)
const HANG = `LLEN ${longKey('a', 600_000)}`

test.each([
  ['receipt', 3000],
  ['receipt', 0],
  ['no', 3000],
] as const)('a request that hangs costs one server (quorum-writes %s, busy-limit %i)', (mode, limit) => {
  const it = start(mode, [`busy-limit ${limit}`])
  const [client, other] = [it.connect(), it.connect()]
  it.world.run(500)
  client.sendAtOnce(['EXISTS a', HANG, 'EXISTS b', HANG])
  other.send('EXISTS c')
  it.world.run(6000)
  expect(it.servers.filter(({ life }) => life!.isWorking).length, 'servers that hang').toBe(1)
  expect([client.replies, other.replies, it.reasons()]).toEqual([[':0', REFUSED, ':0', REFUSED], [':0'], []])
})

test('a transaction that hangs is refused as a whole, also if only replicas hear of it', () => {
  const it = start('receipt', ['busy-limit 3000'])
  const client = it.connect('MULTI', 'INCR n', HANG)
  client.sendAtOnce(['EXEC', 'INCR n'])
  for (const { host } of it.deployment.sentinels) it.world.network.cut(it.servers[0].host, host)
  it.world.run(6000)
  expect(client.replies).toEqual([REFUSED, ':1'])
})

test('a slow request is sent again, and a long one that has ended is no suspect', () => {
  const it = start()
  const client = it.connect(`LLEN ${longKey('a', 2000)}`)
  client.send(`LLEN ${longKey('a', 800)}`)
  it.world.run(700)
  it.failOver()
  it.world.run(1000)
  expect(client.replies).toEqual([':0'])
})

test('a request at which two servers have ended without a word goes to no third', () => {
  const it = start()
  const [client, blocked] = [it.connect(), it.connect()]
  blocked.send('BLPOP q 0')
  client.sendAtOnce(['WAIT 0 0', 'SELECT 1', HANG])
  let deaths = 0
  for (let n = 0; n < 400; n++) {
    for (const server of it.servers.filter(({ life }) => life!.isWorking)) {
      deaths++
      server.kill()
      server.boot()
    }
    it.world.run(20)
  }
  expect(deaths, 'servers that end').toBe(2)
  expect([client.replies, blocked.replies, it.reasons()]).toEqual([
    [expect.stringMatching(/^:/), '+OK', REFUSED],
    [],
    [],
  ])
})

test('different requests that hang do not take turns', () => {
  const it = start('receipt', ['busy-limit 1000'])
  const client = it.connect()
  client.sendAtOnce([HANG, `LLEN ${longKey('b', 600_000)}`])
  it.world.run(4000)
  it.servers[0].kill()
  it.servers[0].boot()
  it.world.run(8000)
  expect(client.replies).toEqual([REFUSED, REFUSED])
})
