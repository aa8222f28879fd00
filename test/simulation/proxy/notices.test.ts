/* Maintenance notifications and the end of a proxy, before one shard and before three. */
import { describe, expect, test } from 'vitest'
import { start as startShards } from '../shard-proxy/start.ts'
import { VirtualClient } from '../world/client.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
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
    function connectFrom(address: string, ...lines: string[]) {
      const client = new VirtualClient(world, proxy.host, 6379, address)
      client.keepsBytes = true
      const hear = (ms: number, ...requests: string[]): string => {
        if (requests.length > 0) client.sendAtOnce(requests)
        world.run(ms)
        const text = client.received.replace(NOTICE, '$1 ').replaceAll('\r\n', ' ')
        client.received = ''
        return `${text}${client.isClosed ? 'closed' : ''}`.trim()
      }
      hear(50, 'HELLO 3')
      return { client, hear, greeting: hear(50, ...lines, 'GET b') }
    }
    const connect = (...lines: string[]) => connectFrom('client', ...lines)
    const ask = (line: string) => new VirtualClient(world, primary.host).ask(line)
    return { world, proxy, servers, primary, connect, connectFrom, ask }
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

  test('a proxy that stops tells those to move whose libraries can, and serves them meanwhile', () => {
    const { connect, connectFrom, proxy } = scene()
    const named = (library: string) => [`CLIENT SETINFO LIB-NAME ${library}`, `${ON} internal-ip`]
    const willing = [
      connect(`${ON} none`),
      connect(...named('Lettuce(spring-data-redis)')),
      connect(...named('ioredis'), 'SELECT 0'),
    ]
    const closed = [
      [],
      named('node-redis'),
      [`${ON} none`, 'SELECT 0'],
      [...named('Lettuce'), 'WATCH b', 'UNWATCH'],
      [...named('ioredis'), 'SUBSCRIBE news'],
    ].map(lines => connectFrom('other', ...lines))
    proxy.shutDown()
    expect(willing.map(({ hear }) => hear(700))).toEqual(willing.map(() => 'MOVING'))
    expect(closed.map(({ hear }) => hear(0))).toEqual(closed.map(() => 'closed'))
    expect(willing[0].hear(1200, 'INCR b')).toBe(':1 closed')
  })

  test('a worker records its job and releases its lock, gets no further job, and closes when it is quiet', () => {
    const { ask, connect, connectFrom, proxy } = scene()
    const [popper, recorder, locker, subscriber] = [
      connect(),
      connect(),
      connect(),
      connect('SUBSCRIBE news'),
    ]
    const stranger = connectFrom('other')
    expect(popper.hear(50, 'RPUSH {b}jobs 1 2', 'BLPOP {b}jobs 0')).toMatch(/\$1 1$/)
    proxy.shutDown()
    expect(popper.hear(200, 'BLPOP {b}jobs 0')).toBe('')
    expect(recorder.hear(400, 'HSET {b}running 1 x')).toBe(':1')
    expect(stranger.hear(0)).toBe('closed')
    expect(locker.hear(400, 'DEL {b}lock', 'PUBLISH news x')).toMatch(/^:0 :\d$/)
    expect(subscriber.hear(300)).toMatch(/news \$1 x closed$/)
    expect([popper, recorder, locker].map(({ hear }) => hear(100))).toEqual(['closed', 'closed', 'closed'])
    expect([proxy.isRunning, ask('LLEN {b}jobs')]).toEqual([false, ':1'])
  })

  test('a job that a blocked pop gets while it is taken back can still be recorded', () => {
    const { ask, connect, connectFrom, proxy, primary, world } = scene()
    const [popper, recorder, unserved] = [connect(), connect(), connectFrom('other')]
    popper.hear(50, 'BLPOP {b}jobs 0')
    unserved.hear(50, 'BLPOP {b}others 0')
    proxy.shutDown()
    world.run(450)
    world.network.cut(primary.host, proxy.host)
    ask('RPUSH {b}jobs 1')
    world.run(150)
    world.network.heal()
    world.runUntil(() => popper.client.received !== '')
    expect(popper.hear(200)).toMatch(/\$1 1 closed$/)
    expect(recorder.hear(50, 'HSET {b}running 1 x')).toBe(':1')
    expect([unserved.hear(0), ask('RPUSH {b}others 1'), ask('LLEN {b}others')]).toEqual([
      'closed',
      ':1',
      ':1',
    ])
  })

  test('a worker gets no job through another proxy while its connection here closes', () => {
    const { ask, connectFrom, proxy, world } = scene()
    const other = new ProxyMachine(world, '10.0.3.2', [])
    other.config = proxy.config
    other.boot()
    world.run(2000)
    const subscriber = connectFrom('10.0.4.2', 'SUBSCRIBE control')
    const [worker, stranger] = ['10.0.4.2', '10.0.4.3'].map(
      host => new VirtualClient(world, other.host, 6379, host),
    )
    worker.send('BRPOP {b}jobs 0')
    stranger.send('BRPOP {b}others 0')
    proxy.shutDown()
    world.runUntil(() => subscriber.client.isClosed)
    for (const queue of ['jobs', 'others']) ask(`RPUSH {b}${queue} 1`)
    world.run(100)
    expect([worker.replies.length, stranger.replies.length]).toEqual([0, 1])
    world.run(1000)
    expect(worker.replies.map(reply => reply.at(-1))).toEqual(['1'])
  })

  test('a client that is never quiet has a reply to all that has run, and its transactions end first', () => {
    const { ask, connect, proxy, world } = scene()
    const [busy, popper, queuing, watching] = [connect(), connect(), connect('MULTI'), connect('WATCH {b}w')]
    ask(`RPUSH {b}jobs${' 1'.repeat(5)}`)
    proxy.shutDown()
    expect(popper.hear(50, 'LPOP {b}jobs')).toBe('$1 1')
    for (let ms = 0; ms < 4000 && !busy.client.isClosed; ms += ms < 2800 ? 200 : 1) {
      busy.client.send('INCR b')
      if (ms === 2600) popper.client.sendAtOnce(['LPOP {b}jobs'])
      world.run(ms < 2800 ? 200 : 1)
    }
    expect(busy.hear(0).split(' ').slice(-2)).toEqual([`:${ask('GET b').split('\n')[1]}`, 'closed'])
    expect([popper.hear(1000), ask('LLEN {b}jobs')]).toEqual(['closed', ':4'])
    expect(queuing.hear(50, 'EXEC')).toMatch(/^\*1 \$\d \d+ closed$/)
    expect(watching.hear(50, 'MULTI')).toBe('+OK')
    expect(watching.hear(50, 'SET {b}w 1', 'EXEC')).toBe('+QUEUED *1 +OK closed')
  })

  test('with an inherited socket, it takes connections until all can close', () => {
    const { connect, connectFrom, proxy, world } = scene()
    const [idle, watching] = [connectFrom('other'), connect('WATCH b')]
    proxy.isInherited = true
    proxy.shutDown()
    expect(idle.hear(1000)).toBe('')
    expect(connect().greeting).toBe('_')
    expect(watching.hear(50, 'UNWATCH')).toBe('+OK')
    world.run(800)
    expect([idle.hear(0), proxy.isRunning]).toEqual(['closed', false])
  })

  test('a subscriber that comes back after a restart gets each message once, and a stranger none', () => {
    const { proxy, world } = scene()
    const lines = ['SUBSCRIBE news other', 'PSUBSCRIBE n*']
    const heard = (client: VirtualClient): string[] =>
      client.replies.filter(reply => reply.includes('message')).map(reply => reply.split('\n').at(-1))
    const before = new VirtualClient(world, proxy.host, 6379, '10.0.4.2')
    const other = new ProxyMachine(world, '10.0.3.2', [])
    other.config = proxy.config
    other.boot()
    world.run(2000)
    before.sendAtOnce(lines)
    const publisher = new VirtualClient(world, other.host)
    let n = 0
    const publishUntil = (isOver: () => boolean): void => {
      for (; !isOver(); world.run(0.4)) publisher.send(`PUBLISH news ${n++}`)
    }
    world.run(100)
    proxy.shutDown()
    world.run(450)
    publishUntil(() => before.isClosed)
    const closedAt = n
    publishUntil(() => n > closedAt + 50)
    const [stranger, after] = ['10.0.4.3', '10.0.4.2'].map(host => {
      const client = new VirtualClient(world, other.host, 6379, host)
      world.run(100)
      client.sendAtOnce(lines)
      return client
    })
    world.run(100)
    const all = [...heard(before), ...heard(after)].map(Number).sort((a, b) => a - b)
    expect(heard(before).length).toBeGreaterThan(0)
    expect(all).toEqual(Array.from({ length: 2 * n }, (_, i) => i >> 1))
    expect(heard(stranger)).toEqual([])
  })

  test('a connection in a pool is told with its next reply, or closed with nothing to read', () => {
    const { connect, proxy } = scene()
    const [used, idle] = [connect(...REDIS_PY, 'WATCH b'), connect(...REDIS_PY)]
    proxy.shutDown()
    expect(used.hear(300)).toBe('')
    expect(used.hear(3000, 'INCR b', 'INCR b')).toBe('MOVING :1 :2')
    expect(idle.hear(0)).toBe('closed')
  })

  test('the numbers of the notices rise across connections and restarts; one stop has one MOVING', () => {
    const { connect, primary, proxy, world } = scene()
    const numbers = (): number[] => {
      const clients = [0, 1].map(() => connect(`${ON} none`).client)
      for (const client of clients) {
        primary.pause(380)
        client.send('GET b')
        world.run(2000)
      }
      proxy.shutDown()
      world.run(50)
      const of = (name: string) =>
        clients.map(({ received }) => Number(new RegExp(`${name}\r\n:(\\d+)`).exec(received)![1]))
      expect([of('FAILED_OVER'), of('MOVING')[0]]).toEqual([of('FAILING_OVER'), of('MOVING')[1]])
      return [...of('FAILING_OVER'), of('MOVING')[0]]
    }
    const first = numbers()
    proxy.kill()
    proxy.boot()
    world.run(2000)
    const all = [...first, ...numbers()]
    expect(all).toEqual([...new Set(all)].sort((a, b) => a - b))
  })

  test('WATCH fails after MOVING if the library might exchange the connection before EXEC', () => {
    const { connect, proxy } = scene()
    const { hear } = connect(`${ON} none`)
    proxy.shutDown()
    expect(hear(50)).toBe('MOVING')
    expect(hear(50, 'WATCH b')).toBe('closed')
  })
})
