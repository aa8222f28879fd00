/* CONFIG REWRITE on a slow disk. */
import { expect, test } from 'vitest'
import { VirtualClient } from '../../simulation/world/client.ts'
import { World } from '../../simulation/world/world.ts'

const OK = '+OK'

function slowServer(seed = 1) {
  const world = new World(seed)
  const server = world.boot('10.0.1.1', 'save ""\n')
  world.run(100)
  server.disk.slowestMs = 2000
  const connect = () => new VirtualClient(world, server.host)
  const hzAfterRestart = () => {
    server.losePower()
    server.disk.slowestMs = 2
    server.boot()
    world.runUntil(() => server.isReady)
    return server.node.server.store.number('hz')
  }
  return { world, server, connect, hzAfterRestart }
}

test('other clients are served until the reply, which comes when the file is durable', () => {
  const { world, connect, hzAfterRestart } = slowServer()
  const [operator, other] = [connect(), connect()]
  operator.ask('CONFIG SET hz 33')
  operator.send('CONFIG REWRITE')
  world.run(2)
  expect(other.ask('SET k v')).toBe(OK)
  expect(operator.replies).toEqual([])
  world.runUntil(() => operator.replies.length > 0)
  expect(operator.replies).toEqual([OK])
  expect(hzAfterRestart()).toBe(33)
})

test('a slow rewrite does not replace the file of a later one, also of one in a transaction', () => {
  for (let seed = 1; seed <= 8; seed++) {
    const { world, connect, hzAfterRestart } = slowServer(seed)
    const [first, second] = [connect(), connect()]
    first.ask('CONFIG SET hz 33')
    first.send('CONFIG REWRITE')
    world.run(2)
    second.ask('CONFIG SET hz 44')
    const lines = seed % 2 === 0 ? ['CONFIG REWRITE'] : ['MULTI', 'CONFIG REWRITE', 'EXEC']
    expect(lines.map(line => second.ask(line)).at(-1)).toContain(OK)
    world.runUntil(() => first.replies.length > 0)
    expect(first.replies).toEqual([OK])
    expect(hzAfterRestart()).toBe(44)
  }
})

test('a shutdown completes it', () => {
  const { world, server, connect, hzAfterRestart } = slowServer()
  const operator = connect()
  operator.ask('CONFIG SET hz 33')
  operator.send('CONFIG REWRITE')
  world.run(2)
  server.signal('SIGTERM')
  world.runUntil(() => server.exitCode === 0)
  expect(hzAfterRestart()).toBe(33)
})

test.each([
  [{ room: 0 }, 'No space left on device'],
  [{ failsSyncs: true }, 'Input/output error'],
])('on a disk with %o it names the cause, and the old file stays', (trouble, cause) => {
  const { server, connect, hzAfterRestart } = slowServer()
  const operator = connect()
  operator.ask('CONFIG SET hz 33')
  Object.assign(server.disk, trouble)
  expect(operator.ask('CONFIG REWRITE')).toBe(`-ERR Rewriting config file: ${cause}`)
  Object.assign(server.disk, { room: Number.POSITIVE_INFINITY, failsSyncs: false })
  expect(hzAfterRestart()).toBe(10)
})
