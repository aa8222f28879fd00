/*
 * The scripts whose throughput is measured. The first does nothing, which shows the cost of calling a script;
 * the additions show the cost of Lua, which is compiled to JavaScript. The cost of a redis.call is a ninth of
 * the difference between ten GETs and one: 0.44 us of CPU, and 0.49 with redis-server. The script that takes
 * a job does the same as BullMQ when a worker takes its next job, with as many calls and the same libraries,
 * but puts the job back, so that it can run repeatedly.
 */
import { createHash } from 'node:crypto'
import type { ServerProcess } from '../support/server-process.ts'

const value = 'x'.repeat(64)

const takeJob = `
local now = tonumber(ARGV[1])
local opts = cmsgpack.unpack(cmsgpack.pack({token = 'token:1', lockDuration = 30000, limiter = {max = 10}}))
if redis.call('HEXISTS', KEYS[6], 'paused') == 1 then return {0, 0} end
local id = redis.call('LMOVE', KEYS[1], KEYS[2], 'RIGHT', 'LEFT')
if not id then return {0, 0} end
local job, lock = KEYS[5] .. id, KEYS[5] .. id .. ':lock'
redis.call('SET', lock, opts.token, 'PX', opts.lockDuration)
redis.call('SREM', KEYS[4], id)
redis.call('HSET', job, 'processedOn', now, 'pb', 'worker')
redis.call('HINCRBY', job, 'ats', 1)
redis.call('XADD', KEYS[3], 'MAXLEN', '~', 1000, '*', 'event', 'active', 'jobId', id, 'prev', 'waiting')
local fields = redis.call('HGETALL', job)
redis.call('ZADD', KEYS[7], now, id)
redis.call('ZREM', KEYS[7], id)
redis.call('DEL', lock)
redis.call('LMOVE', KEYS[2], KEYS[1], 'LEFT', 'LEFT')
local data
for i = 1, #fields, 2 do if fields[i] == 'data' then data = cjson.decode(fields[i + 1]) end end
return {cjson.encode({id = id, to = data.to, tries = #data.tries}), id, opts.limiter.max}
`

const sources: { name: string; code: string; words: string[]; weight: number }[] = [
  { name: 'EVALSHA of nothing', code: 'return 1', words: ['0'], weight: 1 },
  {
    name: 'EVALSHA of one GET',
    code: "return redis.call('GET', KEYS[1])",
    words: ['1', 'text'],
    weight: 1,
  },
  {
    name: 'EVALSHA of ten GETs',
    code: "for i = 1, 10 do redis.call('GET', KEYS[1]) end return 1",
    words: ['1', 'text'],
    weight: 3,
  },
  {
    name: 'EVALSHA that takes a job',
    code: takeJob,
    words: ['7', ...['wait', 'active', 'events', 'stalled', 'job:', 'meta', 'prioritized'], '1700000000000'],
    weight: 20,
  },
  {
    name: 'EVALSHA of 10000 additions',
    code: 'local s = 0 for i = 1, 10000 do s = s + i * 2 end return s',
    words: ['0'],
    weight: 50,
  },
]

export async function prepareScripts(server: ServerProcess): Promise<void> {
  const client = await server.connect()
  for (const { code } of sources) await client.send('SCRIPT', 'LOAD', code)
  await client.send('SET', 'text', value)
  const data = JSON.stringify({ to: 'somebody@example.com', text: value, tries: [1, 2, 3] })
  await client.send('HSET', 'job:1', 'data', data, 'name', 'mail', 'ats', 1_000_000)
  await client.send('RPUSH', 'wait', 1)
  client.close()
}

export const scripts = sources.map(({ name, code, words, weight }) => ({
  name,
  words: ['EVALSHA', createHash('sha1').update(code).digest('hex'), ...words],
  weight,
}))
