/*
 * Scripts on Holdfast and on a real redis-server, in both protocols: their results and errors must be the
 * same, word for word. Not compared are addresses, the version, `os`, which this real server was built
 * without, and not-a-numbers, which C prints with the sign that the processor set.
 */
import { connect } from 'node:net'
import { beforeAll, describe, expect, test } from 'vitest'
import { encodeRequest, type RawClient } from '../support/raw-client.ts'
import { type Reply, show } from '../support/reply.ts'
import { direct, startHoldfast, startRedis, unsharded } from '../support/servers.ts'
import { abuses } from './scripts/abuse-cases.ts'
import { callCases } from './scripts/call-cases.ts'
import { conditions, flagCases, flagLibrary } from './scripts/flag-cases.ts'
import { functionCases } from './scripts/function-cases.ts'
import { jsonCases } from './scripts/json-cases.ts'
import { languageCases } from './scripts/language-cases.ts'
import { packingCases } from './scripts/packing-cases.ts'
import { replyCases } from './scripts/reply-cases.ts'
import { endless, type Stage, slowScenes } from './scripts/slow-scenes.ts'
import { stretchCases } from './scripts/stretch-cases.ts'

let servers: Awaited<ReturnType<typeof startHoldfast>>[]
beforeAll(async () => {
  servers = await Promise.all([startRedis(), startHoldfast()])
})

/** After a failure, or a refusal of the shards, nothing may run on into the next test. */
async function allEnded<T>(promises: Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(promises)
  return Promise.all(promises)
}

async function both<T>(act: (client: RawClient) => Promise<T>, resp3: boolean): Promise<[T, T]> {
  const clients = await Promise.all(servers.map(server => server.connect({ resp3, patienceMs: 60_000 })))
  const results = await allEnded(clients.map(act))
  for (const client of clients) client.close()
  return results as [T, T]
}

describe.each([
  ['RESP2', false],
  ['RESP3', true],
])('%s', (_, resp3) => {
  test.each([
    ['language', languageCases],
    ['replies', replyCases],
    ['packing', packingCases],
    ['json', jsonCases],
    ['stretches', stretchCases],
  ])('%s', async (_name, scripts) => {
    const [theirs, ours] = await both(async client => {
      await client.send('FLUSHALL')
      const requests = scripts.map(script => client.send('EVAL', script, 2, 'k1', 'k2', 'a1', 'a2'))
      return (await allEnded(requests)).map((reply, i) => `${scripts[i]}\n${show(reply)}`)
    }, resp3)
    expect(ours).toEqual(theirs)
  })

  test.each([
    ['scripts', callCases],
    ['functions', functionCases],
  ])('requests about %s', async (_name, requests) => {
    const [theirs, ours] = await both(async client => {
      await client.send('SCRIPT', 'FLUSH')
      return answers(client, requests)
    }, resp3)
    expect(ours).toEqual(theirs)
  })
})

async function answers(client: RawClient, requests: (string | number)[][]): Promise<string[]> {
  const replies = await allEnded(requests.map(request => client.send(...request)))
  return replies.map((reply, i) => `${requests[i]!.join(' ')}\n${show(reply)}`)
}

direct('what scripts say of themselves counts where the server is not at its best', async () => {
  for (const [name, { begin, end }] of Object.entries(conditions)) {
    const [theirs, ours] = await both(async client => {
      await client.send('FUNCTION', 'LOAD', 'REPLACE', flagLibrary)
      for (const request of [['CONFIG', 'RESETSTAT'], ...begin]) await client.send(...request)
      const seen = await answers(client, flagCases)
      const info = await client.send('INFO', 'commandstats', 'errorstats')
      for (const request of end) await client.send(...request)
      return [...seen, ...counts(info)]
    }, false)
    expect([name, ...ours]).toEqual([name, ...theirs])
  }
})

/** Calls, rejected calls, failed calls and errors, as INFO counts them. */
function counts(info: Reply): string[] {
  if (info.kind !== 'bulk') throw new Error(show(info))
  const lines = info.text.split('\r\n').filter(line => /^(cmdstat_(eval|fcall|set|get)|errorstat)/.test(line))
  return lines.map(line => line.replace(/usec\w*=[\d.]+,/g, '')).sort()
}

test('libraries are exchanged as payloads, both ways', async () => {
  const body = "redis.register_function('length', function(_, args) return #args[1] end)"
  const code = `#!lua name=sent\n-- \0\xff\n${body}`
  for (const [from, to] of [servers, servers.toReversed()]) {
    const [giver, taker] = await Promise.all([from!.connect(), to!.connect()])
    await Promise.all([giver, taker].map(client => client.send('FUNCTION', 'FLUSH')))
    await giver.send('FUNCTION', 'LOAD', code)
    const payload = await giver.send('FUNCTION', 'DUMP')
    if (payload.kind !== 'bulk') throw new Error(show(payload))
    const seen = [
      await taker.send('FUNCTION', 'RESTORE', payload.text),
      await taker.send('FUNCTION', 'RESTORE', payload.text),
      await taker.send('FUNCTION', 'RESTORE', payload.text, 'REPLACE'),
      await taker.send('FUNCTION', 'RESTORE', payload.text.replace('length', 'lengthy')),
      await taker.send('FUNCTION', 'RESTORE', payload.text, 'FLUSH'),
      await taker.send('FCALL', 'length', 0, 'abc'),
    ]
    const wrong = '-ERR DUMP payload version or checksum are wrong'
    expect(seen.map(show)).toEqual(['+OK', '-ERR Library sent already exists', '+OK', wrong, '+OK', ':3'])
    for (const client of [giver, taker]) client.close()
  }
})

/** Runs a scene with both servers; the output must be the same. */
async function play(scene: (stage: Stage) => Promise<void>): Promise<void> {
  const told = servers.map(async server => {
    const clients: RawClient[] = []
    const connect = async () => {
      const client = await server.connect()
      clients.push(client)
      return client
    }
    const [script, other] = [await connect(), await connect()]
    await other.send('FLUSHALL')
    await other.send('CONFIG', 'SET', 'busy-reply-threshold', 20)
    const lines: string[] = []
    const tell = (what: Reply | string) => lines.push(typeof what === 'string' ? what : show(what))
    await scene({ script, other, connect, tell })
    await other.send('CONFIG', 'SET', 'busy-reply-threshold', 5000)
    for (const client of clients) client.close()
    return lines
  })
  const [theirs, ours] = await Promise.all(told)
  expect(ours).toEqual(theirs)
}

unsharded.each(Object.entries(slowScenes))('others wait for a script: %s', (_name, scene) => play(scene))

test.each(Object.entries(endless))('SCRIPT KILL ends %s', (_name, code) =>
  play(async ({ script, other, tell }) => {
    const done = script.send('EVAL', code, 0)
    let killed: Reply
    do killed = await other.send('SCRIPT', 'KILL')
    while (killed.kind === 'error')
    tell(await done)
    tell(await other.send('PING'))
  }),
)

test('math.random draws the same numbers on every server', async () => {
  const script = 'return {tostring(math.random()), math.random(1000), math.random(5, 9)}'
  const seeded = `math.randomseed(tonumber(ARGV[1])) ${script}`
  const [theirs, ours] = await both(async client => {
    const replies = [await client.send('EVAL', script, 0)]
    for (const seed of [0, 1, -1, 3.7, 2 ** 31, 123456789]) {
      replies.push(await client.send('EVAL', seeded, 0, seed))
    }
    return replies.map(show)
  }, false)
  expect(ours).toEqual(theirs)
})

test('a table that holds itself is cut off where Lua has no room left', async () => {
  const socket = connect(servers[1]!.port, '127.0.0.1')
  const script = 'local t = {} t[1] = t return t'
  socket.write(encodeRequest(['EVAL', script, 0]))
  socket.write(encodeRequest(['PING']))
  let text = ''
  for await (const chunk of socket) {
    text += chunk
    if (text.endsWith('+PONG\r\n')) break
  }
  socket.destroy()
  expect(text).toMatch(/^(\*1\r\n){7900,8000}-ERR reached lua stack limit\r\n\+PONG\r\n$/)
})

test('a script that wants too much gets an error, and its memory is given back', async () => {
  const client = await servers[1]!.connect()
  for (const [code, error] of abuses) {
    expect([code, show(await client.send('EVAL', code, 0))]).toEqual([code, expect.stringMatching(error)])
  }
  expect(await client.send('EVAL', 'return 1', 0)).toMatchObject({ value: 1 })
  const info = show(await client.send('INFO', 'memory'))
  expect(Number(/used_memory_vm_eval:(\d+)/.exec(info)?.[1])).toBeLessThan(20_000_000)
  client.close()
})
