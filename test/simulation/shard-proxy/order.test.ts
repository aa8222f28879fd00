/* What waits for what in a pipeline at the URL of shards. */
import { describe, expect, test } from 'vitest'
import { idOf, slotOf } from '../cluster/shards.ts'
import { A, B, C, start } from './start.ts'

describe('with pipeline-order release', () => {
  /** Whether a request reaches the second shard while the first one has not answered `earlier`. */
  function overtakes(lines: string[], earlier = `SET ${A} 1`): boolean {
    const { connect, proxy, scene, world } = start('pipeline-order release')
    const client = connect(`GET ${A}`, `SET ${B} 0`, `HSET {${B}}h f 0`)
    const { server } = scene.owner(B)!.node
    const before = server.dirty
    world.network.cut(proxy.host, scene.owner(A)!.host)
    client.sendAtOnce([earlier, ...lines])
    world.run(200)
    const hasRun = server.dirty > before
    world.network.heal()
    world.runUntil(() => client.replies.length === 1 + lines.length)
    expect(server.dirty).toBeGreaterThan(before)
    return hasRun
  }

  test.each([`SET ${B} 1`, `HSET {${B}}h f 1`, `MSET {${B}}1 1 {${B}}2 2`, `EXPIRE ${B} 60`])(
    '%s does not wait',
    { tags: 'release' },
    line => expect(overtakes([line]), 'a plain value waits').toBe(true),
  )

  test('a plain value does not wait for a push', () => {
    expect(overtakes([`SET ${B} 1`], `RPUSH ${A} job`)).toBe(true)
  })

  test.each([
    ['a push', `LPUSH {${B}}q job`],
    ['XADD', `XADD {${B}}s * f 1`],
    ['ZADD', `ZADD {${B}}z 1 job`],
    ['DEL', `DEL ${B}`],
    ['GETDEL', `GETDEL ${B}`],
    ['an expiry that deletes', `PEXPIRE ${B} 0`],
    ['an expiry of a field', `HPEXPIRE {${B}}h 0 FIELDS 1 f`],
    ['SET with a time that has passed', `SET ${B} 1 PXAT 1`],
    ['a store of nothing', `SINTERSTORE ${B} {${B}}none`],
    ['a script', `EVAL return(redis.call("del",KEYS[1])) 1 ${B}`],
    ['a transaction', 'MULTI', `SET ${B} 1`, 'EXEC'],
  ])('%s waits for the earlier writes', (_, ...lines) => {
    expect(overtakes(lines), 'it overtakes a write').toBe(false)
  })

  test.each([`SET ${A} me NX PX 1000`, `SETNX ${A} me`, `EVAL return(1) 1 ${A}`])(
    'what follows %s waits for it',
    lock => expect(overtakes([`SET ${B} 1`], lock), 'it overtakes a lock').toBe(false),
  )

  test('an unlock waits for a read', () => {
    expect(overtakes([`DEL ${B}`], `GET ${A}`)).toBe(false)
  })

  test('a push waits again for a write that is redirected', () => {
    const { connect, freezeMap, move, proxy, scene, world } = start('pipeline-order release')
    const client = connect(`GET ${A}`, `GET ${B}`)
    const [source, stays] = [scene.owner(A)!, scene.keys[0]!]
    const thaw = freezeMap()
    move(A, scene.owner(B)!)
    client.sendAtOnce([`SET ${A} job`, `LPUSH {${stays}}q job`])
    world.run(50)
    world.network.cut(proxy.host, scene.owner(B)!.host)
    thaw()
    world.run(200)
    expect(scene.ask(source, `LLEN {${stays}}q`)).toBe(':0')
    world.network.heal()
    world.runUntil(() => client.replies.length === 2)
    expect(client.replies).toEqual(['+OK', ':1'])
  })
})

test.each([
  ['connection', 2],
  ['release', 0],
])(
  'with pipeline-order %s, %i requests count as delayed by the order',
  { tags: 'release' },
  (order, count) => {
    const { all, connect, proxy } = start(`pipeline-order ${order}`)
    all(connect(`GET ${A}`, `GET ${B}`), `SET ${A} 1`, `SET ${B} 1`, `GET ${A}`, `GET ${B}`, `DEL ${A}`)
    all(connect(), 'PUBLISH news 1', `GET ${C}`)
    expect(proxy.node.stats.orderWaits).toBe(count)
  },
)

describe('within one slot', () => {
  const twice = (key: string) => ['MULTI', `INCR ${key}`, `INCR {${key}}2`, 'EXEC']
  const repliesOf = (n: number) => ['+OK', '+QUEUED', '+QUEUED', `*2\r\n:${n}\r\n:${n}`]

  test.each([
    ['transactions', twice(A)],
    ['MGET, MSET and DEL', [`MSET ${A} 1 {${A}}2 2`, `MGET ${A} {${A}}2`, `DEL ${A} {${A}}2`]],
  ])('%s are sent without waiting for replies', (_, lines) => {
    const { connect, proxy, scene, world } = start()
    const client = connect(`GET ${A}`)
    const { server } = scene.owner(A)!.node
    const before = server.dirty
    world.network.cut(scene.owner(A)!.host, proxy.host)
    client.sendAtOnce(Array(10).fill(lines).flat())
    world.run(100)
    expect(server.dirty - before, 'the writes that have run').toBeGreaterThanOrEqual(20)
    world.network.heal()
    world.runUntil(() => client.replies.length === 10 * lines.length)
  })

  test('a client has a bounded number of queued requests in flight', () => {
    const { connect, proxy, scene, world } = start()
    const client = connect(`GET ${A}`)
    const { server } = scene.owner(A)!.node
    const before = server.dirty
    world.network.cut(scene.owner(A)!.host, proxy.host)
    for (let i = 0; i < 30; i++) client.sendAtOnce(['MULTI', ...Array(200).fill(`INCR ${A}`), 'EXEC'])
    world.run(100)
    expect(server.dirty - before, 'the requests in flight').toBe(4200)
  })

  test('pipelined transactions keep their replies in order among other requests', () => {
    const { all, connect } = start('pipeline-order slot')
    const refused = ['MULTI', `INCR ${B}`, 'NONSENSE', 'EXEC']
    const replies = all(connect(), ...twice(A), `INCR ${C}`, ...twice(B), ...refused, ...twice(A), 'PING')
    const errors = [expect.stringMatching(/^-ERR unknown/), expect.stringMatching(/^-EXECABORT/)]
    const expected = [repliesOf(1), ':1', repliesOf(1), '+OK', '+QUEUED', errors, repliesOf(2), '+PONG']
    expect(replies).toEqual(expected.flat())
  })

  test('pipelined transactions follow their slot, and count once', () => {
    const { all, connect, freezeMap, move, proxy, reasons, scene, world } = start()
    const client = connect(`GET ${A}`)
    const thaw = freezeMap()
    move(A, scene.owner(B)!)
    world.time.after(50, thaw)
    expect(all(client, ...twice(A), ...twice(A)), 'the replies').toEqual([1, 2].flatMap(repliesOf))
    expect([proxy.node.stats.redirects > 0, reasons()]).toEqual([true, []])
  })

  test('pipelined transactions count once through a failover', () => {
    const { connect, proxy, reasons, scene, world } = start()
    const [client, primary] = [connect(`GET ${B}`), scene.owner(B)!]
    world.network.cut(primary.host, proxy.host)
    client.sendAtOnce([...twice(B), ...twice(B)])
    world.run(30)
    primary.losePower()
    client.sendAtOnce(twice(B))
    world.runUntil(() => client.replies.length === 12)
    expect([client.replies, reasons()]).toEqual([[1, 2, 3].flatMap(repliesOf), []])
  })

  test('a transaction after WATCH aborts when the key has changed', () => {
    const { all, connect } = start()
    const client = connect(`WATCH ${A}`)
    connect(`SET ${A} 5`)
    expect(all(client, ...twice(A)).at(-1)).toBe('*-1')
    expect(all(client, 'MULTI', `INCR ${B}`, 'EXEC').at(-1), 'the WATCH has stayed').toBe('*1\r\n:1')
    client.ask(`WATCH ${A}`)
    expect(all(client, 'MULTI', `INCR ${B}`, 'EXEC')[1], 'another slot is accepted').toMatch(/^-CROSSSLOT/)
  })

  test('the requests before a protocol error run', () => {
    const { connect, world } = start()
    const client = connect()
    world.network.splitsPackets = false
    client.write(`INCR ${B}\r\nMULTI\r\nINCR ${A}\r\n*x\r\n`)
    world.runUntil(() => client.isClosed)
    expect(client.replies).toEqual([':1', '+OK', '+QUEUED', expect.stringMatching(/^-ERR Protocol error/)])
  })

  /** Opens the slot of `A`, whose new keys then belong to another shard. */
  function openSlot({ scene }: ReturnType<typeof start>) {
    const [source, target] = [scene.owner(A)!, scene.owner(B)!]
    scene.demand(target, `CLUSTER SETSLOT ${slotOf(A)} IMPORTING ${idOf(source)}`)
    scene.demand(source, `CLUSTER SETSLOT ${slotOf(A)} MIGRATING ${idOf(target)}`)
    return source
  }

  test('a pipelined transaction follows ASK', () => {
    const it = start()
    const client = it.connect(`GET ${A}`)
    openSlot(it)
    const replies = it.all(client, 'MULTI', `INCR ${A}`, `INCR ${A}`, 'EXEC')
    expect([replies.at(-1), replies.length]).toEqual(['*2\r\n:1\r\n:2', 4])
    expect(it.proxy.node.stats.redirects).toBe(1)
  })

  test('requests that have run outside a refused MULTI are not sent again', () => {
    const it = start('', ['user default on nopass ~* &* +@all -multi'])
    const client = it.connect(`SET ${A} 0`)
    const source = openSlot(it)
    it.all(client, ...twice(A))
    expect(it.reasons(), 'a write may run twice').toEqual(['state'])
    expect(it.scene.ask(source, `GET ${A}`)).toBe('$1\r\n1')
  })
})
