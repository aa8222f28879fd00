/* Scripts that run too long, and their effects on other clients. Each scene returns what it observed. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Arg, RawClient } from '../../support/raw-client.ts'
import { type Reply, show } from '../../support/reply.ts'

/** `script` is sent by a separate client; `other` is another client. */
export interface Stage {
  readonly script: RawClient
  readonly other: RawClient
  connect(): Promise<RawClient>
  tell(what: Reply | string): void
}

/** Waits until other clients get the error BUSY. */
async function busy(other: RawClient): Promise<Reply> {
  for (;;) {
    const reply = await other.send('PING')
    if (reply.kind === 'error') return reply
    await sleep(5)
  }
}

const spin = (code: string): Arg[] => ['EVAL', code, 0]
/** Makes that write, and runs until a SCRIPT KILL has been refused because of it. */
const long = (write: string): string => `
  local function refusals() return redis.call('info', 'errorstats'):match('UNKILLABLE:count=%d+') end
  local before = refusals()
  redis.call(${write})
  while refusals() == before do for i = 1, 1e5 do end end`

/** Loops that only a forced stop can end. */
export const endless: Record<string, string> = {
  'a loop': 'while true do end',
  'a loop of calls': "while true do redis.call('ping') end",
  pcall: 'while true do pcall(function() while true do end end) end',
  xpcall: 'while true do xpcall(function() while true do end end, function() end) end',
  'a comparison': 'table.sort({3, 2, 1}, function() while true do end end)',
  'a replacement': "string.gsub('aaa', 'a', function() while true do end end)",
  'a coroutine': 'coroutine.wrap(function() while true do end end)()',
  'an iterator': 'for _ in function() while true do end end do end',
  'a function with a hidden name': "string['gs' .. 'ub']('a', 'a', function() while true do end end)",
  'tail calls': 'local function f() return f() end f()',
  'a metamethod': 'return setmetatable({}, {__index = function() while true do end end}).x',
}

const refused: Arg[][] = [
  ['GET', 'x'],
  ['EVAL', 'return 1', 0],
  ['SCRIPT', 'EXISTS', 'x'],
  ['FUNCTION', 'KILL'],
  ['FUNCTION', 'STATS'],
  ['SHUTDOWN'],
  ['SHUTDOWN', 'SAVE'],
  ['REPLICAOF', 'no', 'one'],
  ['MULTI'],
  ['GET', 'x'],
  ['EXEC'],
  ['WATCH', 'x'],
  ['UNWATCH'],
]

export const slowScenes: Record<string, (stage: Stage) => Promise<void>> = {
  'what others may ask': async ({ script, other, tell }) => {
    const done = script.send(...spin('while true do end'))
    tell(await busy(other))
    for (const request of refused) tell(await other.send(...request))
    tell(await other.send('SCRIPT', 'KILL'))
    tell(await done)
    tell(await other.send('SCRIPT', 'KILL'))
  },
  'a script that ends by itself': async ({ script, other, tell }) => {
    const done = script.send(...spin(`${long("'set', 'w', 1")} return redis.call('incr', 'w')`))
    tell(await busy(other))
    tell(await other.send('SCRIPT', 'KILL'))
    tell(await done)
    tell(await other.send('GET', 'w'))
  },
  'a client that waits for what it pushes': async ({ script, other, connect, tell }) => {
    const waiting = await connect()
    const element = waiting.send('BLPOP', 'q', 0)
    while (!show(await other.send('INFO', 'clients')).includes('blocked_clients:1')) await sleep(5)
    const done = script.send(
      ...spin(`${long("'rpush', 'q', 1")} redis.call('rpush', 'q', 2) return redis.call('llen', 'q')`),
    )
    tell(await busy(other))
    tell(String(waiting.unread))
    tell(await other.send('SCRIPT', 'KILL'))
    tell(await done)
    tell(await element)
    tell(await other.send('LRANGE', 'q', 0, -1))
  },
  'inside a transaction, with requests behind it': async ({ script, other, tell }) => {
    const requests = [
      ['MULTI'],
      ['SET', 'm1', 1],
      spin('while true do end'),
      ['SET', 'm2', 2],
      ['EXEC'],
      ['PING'],
    ]
    const replies = script.pipeline(requests)
    tell(await busy(other))
    tell(await other.send('SCRIPT', 'KILL'))
    for (const reply of await replies) tell(reply)
    tell(await other.send('MGET', 'm1', 'm2'))
  },
  'a client that has gone': async ({ script, other, tell }) => {
    script.send(...spin('while true do end')).catch(() => {})
    tell(await busy(other))
    script.close()
    tell(await other.send('SCRIPT', 'KILL'))
    while ((await other.send('PING')).kind === 'error') await sleep(5)
  },
  'a kill under load': async ({ script, other, connect, tell }) => {
    const crowd = await Promise.all(Array.from({ length: 20 }, connect))
    const done = script.send(...spin("while true do redis.call('get', 'x') end"))
    tell(await busy(other))
    const refusals = new Set<string>()
    const ask = async (client: RawClient): Promise<boolean> => {
      const replies = await client.pipeline(Array.from({ length: 50 }, () => ['INCR', 'asked']))
      const refused = replies.filter(reply => reply.kind === 'error')
      for (const reply of refused) refusals.add(show(reply))
      return refused.length > 0
    }
    tell(String((await Promise.all(crowd.map(ask))).every(refused => refused)))
    const served = crowd.map(async client => {
      while (await ask(client));
    })
    tell(await other.send('SCRIPT', 'KILL'))
    tell(await done)
    await Promise.all(served)
    for (const line of refusals) tell(line)
  },
  'a function': async ({ script, other, tell }) => {
    const code = "redis.register_function('spin', function() while true do end end)"
    await other.send('FUNCTION', 'LOAD', 'REPLACE', `#!lua name=slow\n${code}`)
    const done = script.send('FCALL', 'spin', 1, 'k', 'a')
    tell(await busy(other))
    tell(await other.send('SCRIPT', 'KILL'))
    const stats = await other.send('FUNCTION', 'STATS')
    const running = stats.kind === 'array' ? stats.items[1] : undefined
    if (running?.kind === 'array') for (const item of running.items.slice(0, 4)) tell(item)
    tell(await other.send('FUNCTION', 'KILL'))
    tell((await done).kind)
  },
}
