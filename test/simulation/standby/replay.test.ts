/* The real replay of lost writes against simulated sites: it touches no key that has changed since. */
import { expect, test } from 'vitest'
import { Declined } from '../../../cli/core/connect/questioner.ts'
import { Session } from '../../../cli/core/connect/session.ts'
import { bareTarget } from '../../../cli/core/connect/target.ts'
import { sleep } from '../../../cli/core/io/ports.ts'
import { titleOf, writesOf } from '../../../cli/jobs/site/lost-file.ts'
import { Replay } from '../../../cli/jobs/site/lost-replay.ts'
import { ToolProcess } from '../world/tool-ports.ts'
import { Pair } from './pair.ts'

function asValue(reply) {
  if (reply instanceof Declined) return { error: reply.text }
  return Array.isArray(reply) ? reply.map(asValue) : reply === null ? null : String(reply)
}

/** West is promoted without the `lost` requests, and then gets the `later` ones. A number is a pause. */
function forked({ shared = [], lost, later = [], meanwhile = _ => {} }) {
  const it = Pair.joined()
  const send = (server, lines) => {
    const client = it.connect(server)
    for (const line of lines)
      if (typeof line === 'number') it.world.run(line)
      else expect(client.ask(line), line).not.toMatch(/^-/)
  }
  send(it.east[0], [...shared, 100])
  it.sever(...it.west)
  send(it.east[0], lost)
  it.order(it.west[0], 'PROMOTE')
  send(it.primary(it.west), later)
  it.world.network.heal()
  meanwhile(it)
  it.eventually(() => it.site(it.east[0], 'lost_writes'))
  it.world.run(500)
  const bytes = Buffer.from(it.east[0].disk.text(it.site(it.east[0], 'lost_writes').slice(1)), 'latin1')
  const file = {
    size: bytes.length,
    read: (at, length = bytes.length) => bytes.subarray(at, at + length),
    pieces: () => [bytes],
  }
  /** `meddle` runs before each transaction, with a connection of its own. */
  const replay = async (options = {}, meddle = async _ => {}) => {
    const { host } = it.primary()
    const open = () => Session.connect({ host, port: 6379 }, bareTarget([]))
    const said = []
    const print = line => said.push(line)
    const work = async () => {
      const [session, other] = [await open(), await open()]
      const exchange = async requests => {
        if (requests.at(-1)[0] === 'EXEC') await meddle(other)
        return asValue(await Promise.all(requests.map(words => session.request(words))))
      }
      const all = { skips: new Set(), print, warn: print, ...options }
      const replay = new Replay({ where: host, exchange }, titleOf(file), all)
      await replay.run(writesOf(file))
      await sleep(10)
      return {
        ...replay.counts,
        listed: said
          .filter(line => line[0] === ' ')
          .map(line => line.trim())
          .sort(),
      }
    }
    return new ToolProcess(it.world).finish(work)
  }
  const read = (line: string) =>
    it
      .ask(it.primary(), line)
      .replace(/[$*]\d+\r\n/g, '')
      .trim()
      .split('\r\n')
      .join(' ')
  return { it, replay, read }
}

test('changed keys and those tied to them are listed and spared, until the operator names them', async () => {
  const { replay, read } = forked({
    shared: ['SET lock old PX 500', 'SET both 1 PX 500', 'SADD source a'],
    lost: [
      ...[
        'LPUSH jobs finished',
        'BRPOP jobs 1',
        'XADD s MAXLEN ~ 99 * by east',
        'XADD s * by east',
        'INCR n',
      ],
      ...['SET session east', 'SUNIONSTORE copy source', 'SET moved 1', 'MOVE moved 2', 'COPY k twin DB 2'],
      ...['MULTI', 'DECR from', 'INCR to', 'EXEC', 'SELECT 1', 'SET jobs other', 'SELECT 3', 'SET x 1', 900],
    ],
    later: [
      ...['LPUSH jobs waiting', 'SET lock live', 'XADD s * by west', 'SET session west', 'DEL session'],
      ...['SADD source b', 'INCR to', 'SELECT 2', 'MSET moved 2 twin 2', 'SELECT 3', 'FLUSHDB'],
    ],
  })
  const elsewhere = ['moved (database 2)', 'twin (database 2)', 'x (database 3)']
  const listed = [...'jobs lock s session source copy moved k from to'.split(' '), ...elsewhere].sort()
  expect(await replay({ dryRun: true })).toMatchObject({ applied: 3, listed })
  for (const applied of [3, 0]) expect(await replay()).toMatchObject({ applied, held: 13, listed })
  expect(['LRANGE jobs 0 -1', 'MGET lock n to', 'EXISTS session copy from'].map(read)).toEqual([
    'waiting',
    'live 1 1',
    ':0',
  ])
  expect(await replay({ split: true })).toMatchObject({ applied: 1 })
  for (const applied of [3, 0])
    expect(await replay({ overwrite: ['s', 't?'] })).toMatchObject({ applied, failed: 0 })
  expect(read('XRANGE s - +')).toMatch(/west.*east.*east/)
  expect(read('MGET from to n')).toBe('-1 2 1')
})

test('an expiry that has passed neither ends a key that was renewed, nor leaves one for ever', async () => {
  const { replay, read } = forked({
    shared: ['SET old 1 PX 900'],
    lost: [
      ...[
        'SET lease a PX 300',
        'PEXPIRE lease 900000',
        'INCR rate',
        'PEXPIRE rate 900',
        'INCR rate',
        'INCR old',
      ],
      ...[
        'HSET h f v',
        'HPEXPIRE h 300 FIELDS 1 f',
        'HPERSIST h FIELDS 1 f',
        'CLIENT PAUSE 9000 WRITE',
        1000,
      ],
    ],
  })
  expect(await replay()).toMatchObject({ listed: ['old'] })
  expect(['GET lease', 'HGET h f', 'EXISTS rate old'].map(read)).toEqual(['a', 'v', ':0'])
})

test('a key that changes during the replay is spared, and an interrupted replay applies each write once', async () => {
  const appends = ['a', 'b', 'c'].map(key => `APPEND ${key} ${'x'.repeat(10_000)}`)
  const { replay, read } = forked({ lost: ['SET raced east', ...appends, ...appends] })
  let transactions = 0
  const interrupted = replay({}, async other => {
    if (++transactions === 3) throw new Error('killed')
    await other.ask('SET', 'raced', 'west')
  })
  await expect(interrupted).rejects.toThrow('killed')
  expect(await replay()).toMatchObject({ earlier: 2, applied: 4, listed: ['raced'] })
  expect(['GET raced', 'STRLEN a', 'STRLEN c'].map(read)).toEqual(['west', ':20000', ':20000'])
})

test('a replay whose progress is gone applies nothing again, unless it is told to', async () => {
  const { replay, read } = forked({ lost: ['INCR n'], later: ['INCR n'] })
  const overwrite = ['n']
  await replay({ overwrite })
  read(`DEL ${read('KEYS holdfast:*')}`)
  await expect(replay({ overwrite })).rejects.toThrow('add --start-over')
  expect(read('GET n')).toBe('2')
  for (const applied of [1, 0])
    expect(await replay({ overwrite, startOver: true })).toMatchObject({ applied })
})

test('the changes are known after restarts, rewrites and a switch back, but not after another promotion', async () => {
  const many = prefix => `MSET ${Array.from({ length: 2000 }, (_, n) => `${prefix}${n} 1`).join(' ')}`
  const { it, replay } = forked({ lost: ['INCR n', 'INCR m', many('a')], later: ['INCR n', many('b')] })
  const expectKnown = async () => expect(await replay({ dryRun: true })).toMatchObject({ listed: ['n'] })
  const restart = () => {
    it.world.run(1500)
    for (const each of it.west) it.restart(each)
    it.world.run(3000)
  }
  restart()
  await expectKnown()
  for (const each of it.west) it.ask(each, 'BGREWRITEAOF')
  restart()
  await expectKnown()
  for (const each of it.east) it.insist(each, 'SITE REJOIN')
  it.untilFollowing(it.east)
  it.order(it.primary(), 'SWITCH')
  it.untilFollowing(it.west)
  await expectKnown()
  it.order(it.west[0], 'PROMOTE')
  it.eventually(() => it.roles(it.east) === 'deposed')
  await expect(replay()).rejects.toThrow('cannot tell which keys have changed')
  expect(await replay({ overwrite: ['m'] })).toMatchObject({ applied: 1, held: 2 })
})

test('the writes of a server that has missed two promotions are not judged by the second', async () => {
  const meanwhile = (it: Pair) => {
    const [late, ...others] = it.east
    late.kill()
    it.eventually(() => it.roles(others) === 'deposed')
    for (const each of others) it.insist(each, 'SITE REJOIN')
    it.untilFollowing(others)
    it.order(it.primary(), 'SWITCH')
    it.untilFollowing(it.west)
    it.order(it.west[0], 'PROMOTE')
    it.primary(it.west)
    late.boot()
    it.world.run(2000)
  }
  const { replay } = forked({ lost: ['SET lock old', 1500], later: ['SET lock live'], meanwhile })
  await expect(replay()).rejects.toThrow('cannot tell which keys have changed')
})
