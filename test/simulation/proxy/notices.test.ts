/* Maintenance notifications, before one shard and before three. */
import { describe, expect, test } from 'vitest'
import { start as startShards } from '../shard-proxy/start.ts'
import { VirtualClient } from '../world/client.ts'
import { start } from './start.ts'

const ON = 'CLIENT MAINT_NOTIFICATIONS ON moving-endpoint-type'
const NOTICE = />\d\r\n\+(\w+)\r\n(?::\d+\r\n)+(?:_|\$2\r\n\[\])\r\n/g
const REDIS_PY = [`${ON} internal-ip`, 'CLIENT SETINFO LIB-NAME redis-py']

function oneShard(config: string) {
  const { world, proxy, servers } = start('receipt', [], config)
  return { world, proxy, servers, primary: servers[0] }
}

function threeShards(config: string) {
  const { world, proxy, scene } = startShards(config)
  return { world, proxy, servers: scene.servers, primary: scene.owner('b')! }
}

describe.each([
  ['one shard', oneShard],
  ['three shards', threeShards],
])('before %s', (_, begin) => {
  function scene(config = '') {
    const { world, proxy, servers, primary } = begin(config)
    /** `hear` lets time pass, and returns what has arrived, with each notice as its name. */
    function connect(...lines: string[]) {
      const client = new VirtualClient(world, proxy.host)
      client.keepsBytes = true
      const hear = (ms: number, ...requests: string[]): string => {
        for (const line of requests) client.send(line)
        world.run(ms)
        const text = client.received.replace(NOTICE, '$1 ').replaceAll('\r\n', ' ')
        client.received = ''
        return `${text}${client.isClosed ? 'closed' : ''}`.trim()
      }
      hear(50, 'HELLO 3')
      return { hear, greeting: hear(50, ...lines, 'GET b') }
    }
    return { world, proxy, servers, primary, connect }
  }

  test('the proxy answers the request, and names a mistake', () => {
    const { connect } = scene()
    const { hear, greeting } = connect(`${ON} external-fqdn`, 'client maint_notifications off')
    expect(greeting).toBe('+OK +OK _')
    expect(hear(50, `${ON} nowhere`)).toMatch(/^-ERR Expected OFF, or ON/)
    expect(hear(50, 'CLIENT MAINT_NOTIFICATIONS')).toMatch(/^-ERR Expected OFF, or ON/)
    expect(hear(50, 'HELLO 2', `${ON} none`)).toMatch(
      /-ERR Maintenance notifications need RESP3: send HELLO 3$/,
    )
  })

  test('only a client that has asked and waits hears of a frozen primary, and of its end before the reply', () => {
    const { connect, primary } = scene()
    const [asker, idle, other] = [connect(`${ON} none`), connect(`${ON} none`), connect()]
    const blocked = connect(`${ON} none`)
    expect(blocked.hear(1000, 'BLPOP {b}list 0')).toBe('')
    primary.pause(390)
    other.hear(0, 'INCR {b}other')
    expect(asker.hear(380, 'INCR b')).toBe('FAILING_OVER')
    expect(asker.hear(1500)).toBe('FAILED_OVER :1')
    expect([idle.hear(0), other.hear(0), blocked.hear(0)]).toEqual(['', ':1', ''])
  })

  test('a long wait has a notice every two seconds, and a blocking request is late after its timeout', () => {
    const { connect, world, proxy, servers } = scene('hold-timeout 6000')
    const { hear } = connect(`${ON} none`)
    for (const { host } of servers) world.network.cut(proxy.host, host)
    expect(hear(1100, 'BLPOP {b}list 1')).toBe('')
    expect(hear(400)).toBe('FAILING_OVER')
    expect(hear(2100)).toBe('FAILED_OVER FAILING_OVER')
    expect(hear(15_000)).toMatch(/^(FAILED_OVER FAILING_OVER )+FAILED_OVER closed$/)
  })

  test('a proxy that stops serves those that it has told to move, and closes the others at once', () => {
    const { connect, proxy } = scene()
    const willing = connect(`${ON} none`)
    const closed = [
      connect(),
      connect(`${ON} internal-ip`, 'CLIENT SETINFO LIB-NAME node-redis'),
      connect(`${ON} none`, 'SELECT 0'),
      connect(`${ON} none`, 'WATCH b', 'UNWATCH'),
      connect(...REDIS_PY, 'SUBSCRIBE news'),
    ]
    proxy.node.drain()
    expect(closed.map(({ hear }) => hear(20))).toEqual(closed.map(() => 'closed'))
    expect(willing.hear(8000, 'INCR b')).toBe('MOVING :1')
    expect(willing.hear(1200, 'INCR b')).toBe(':2 closed')
  })

  test('a connection in a pool is told with its next reply, or closed with nothing to read', () => {
    const { connect, proxy } = scene()
    const [used, idle] = [connect(...REDIS_PY, 'WATCH b'), connect(...REDIS_PY)]
    proxy.node.drain()
    expect(used.hear(1000)).toBe('')
    expect(used.hear(1500, 'INCR b', 'INCR b')).toBe('MOVING :1 :2')
    expect(idle.hear(0)).toBe('closed')
  })

  test('the MOVING of each stop has its own number, which is the same for all connections', () => {
    const { proxy, world } = scene()
    const stop = (): string[] => {
      const clients = [0, 1].map(() => new VirtualClient(world, proxy.host))
      for (const client of clients) {
        client.keepsBytes = true
        client.sendAtOnce(['HELLO 3', `${ON} none`])
      }
      world.run(2000)
      proxy.node.drain()
      world.run(50)
      return clients.map(({ received }) => /MOVING\r\n:(\d+)/.exec(received)![1])
    }
    const first = stop()
    proxy.kill()
    proxy.boot()
    const second = stop()
    expect([first[1], second[1]]).toEqual([first[0], second[0]])
    expect(Number(second[0])).toBeGreaterThan(Number(first[0]))
  })

  test('WATCH fails after MOVING if the library might exchange the connection before EXEC', () => {
    const { connect, proxy } = scene()
    const { hear } = connect(`${ON} none`)
    proxy.node.drain()
    expect(hear(50)).toBe('MOVING')
    expect(hear(50, 'WATCH b')).toBe('closed')
  })
})
