/*
 * What must hold for every command, whatever its arguments: it touches no key that its user may not, and it
 * gets exactly one reply. FUZZ_SEED=n tries other requests, and FUZZ_SIZE=n so many times more.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, expect, test } from 'vitest'
import { Random } from '../../differential/streams/random.ts'
import type { RawClient } from '../../support/raw-client.ts'
import { quoted, show } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast } from '../../support/servers.ts'
import { type Form, filledKeys, filling, harmless, makeRequest, type Words } from './requests.ts'

const seed = Number(process.env.FUZZ_SEED ?? 1)
const size = Number(process.env.FUZZ_SIZE ?? 1)

let server: ServerProcess
let admin: RawClient
beforeAll(async () => {
  server = await startHoldfast({ args: ['--proto-max-bulk-len', '1mb'] })
  admin = await server.connect()
})

/** Sends requests, each followed by a mark that must be the next reply. Nothing waits inside a transaction. */
async function send(client: RawClient, form: Form, requests: string[][]): Promise<string[]> {
  const wrapped = (request: string[]) => (form.blocks ? [['MULTI'], request, ['EXEC']] : [request])
  const step = wrapped([]).length + 1
  const replies = await client
    .pipeline(requests.flatMap(request => [...wrapped(request), ['ECHO', 'mark']]))
    .catch(error => Promise.reject(new Error(`${form.words.join(' ')}: ${error.message}`)))
  return requests.map((request, i) => {
    if (show(replies[step * i + step - 1]!) !== '$mark')
      throw new Error(`${request.map(quoted)}: not one reply`)
    return show(replies[step * i + step - 2]!)
  })
}

// The forbidden key has expired and is still there, so any look at it deletes it. A keyword ends at a zero byte.
test('a command touches no key that its user may not', async () => {
  const random = new Random(seed)
  const texts = ['a', '#', '#', '>', 'km', '0-1']
  const words: Words = {
    keys: [...filledKeys, ...Array(9).fill('#')],
    texts,
    numbers: ['0', '1', '1', '1', '2'],
  }
  await admin.pipeline([
    ['DEBUG', 'SET-ACTIVE-EXPIRE', 0],
    ['ACL', 'SETUSER', 'app', 'on', 'nopass', '+@all', '~[^#]*'],
  ])
  const client = await server.connect()
  await client.send('AUTH', 'app', 'any')
  let refused = 0
  const isTouchedBy = async (form: Form, requests: string[][]) => {
    await admin.pipeline([['FLUSHALL'], ...filling(), ['SET', '#', 1, 'PX', 1]])
    await sleep(3)
    refused += (await send(client, form, requests)).filter(reply => reply.includes('NOPERM')).length
    const [, , stats] = await admin.pipeline([
      ['CONFIG', 'RESETSTAT'],
      ['EXISTS', '#'],
      ['INFO', 'stats'],
    ])
    return !show(stats!).includes('\\nexpired_keys:1\\r')
  }
  const guilty: string[] = []
  for (const form of harmless.filter(({ hasKeys }) => hasKeys)) {
    const count = size * (form.tokens.length > 2 ? 500 : 20)
    const spelt = (word: string) => (form.tokens.includes(word) && random.chance(0.2) ? `${word}\0x` : word)
    let requests = Array.from({ length: count }, () => makeRequest(form, words, random).map(spelt))
    if (!(await isTouchedBy(form, requests))) continue
    while (requests.length > 1) {
      const half = requests.splice(0, requests.length >> 1)
      if (await isTouchedBy(form, half)) requests = half
    }
    guilty.push(requests[0]!.join(' '))
  }
  await admin.send('DEBUG', 'SET-ACTIVE-EXPIRE', 1)
  expect(guilty).toEqual([])
  expect(refused).toBeGreaterThan(2000)
})

const LINE_ENDS = ['a\r\n+b', '\0\r\n:1\r\n', 'a\n\0', '\r']

test.each([
  ['RESP2', false],
  ['RESP3', true],
])('line ends and zero bytes in arguments stay inside one reply, %s', async (_, resp3) => {
  const random = new Random(seed)
  const words: Words = {
    keys: [...filledKeys, ...LINE_ENDS],
    texts: [...LINE_ENDS, 'a'],
    numbers: ['0', '1', '1', '1', '2', LINE_ENDS[1]!],
  }
  const client = await server.connect({ resp3 })
  const script = 'return redis.pcall(unpack(ARGV))'
  for (const form of harmless) {
    const requests = Array.from({ length: 8 * size }, () => makeRequest(form, words, random))
    for (const text of LINE_ENDS) requests.push([...requests[0]!, text], [form.words[0]!, text])
    await client.pipeline([['SELECT', 0], ['FLUSHALL'], ...filling(LINE_ENDS.slice(0, 2))])
    await send(client, form, requests)
    const inScripts = await send(
      client,
      form,
      requests.map(request => ['EVAL', script, '0', ...request]),
    )
    expect(
      inScripts.filter(reply => / script: [0-9a-f]{40}|not enough memory/.test(reply)),
      form.words.join(' '),
    ).toEqual([])
  }
})

/** Around the limits of 32 and 64 bits, also halved, and of doubles. */
const LIMITS = [31n, 32n, 53n, 61n, 62n, 63n, 64n]
  .flatMap(bits => [2n ** bits - 1n, 2n ** bits, -(2n ** bits), 1n - 2n ** bits])
  .map(String)
  .concat('inf', '-inf', 'nan', '1e308', '-1e308', '5e-324', '1e4000')

test('numbers at the limits get a reply, and leave values that can be saved and loaded', async () => {
  const random = new Random(seed)
  const numbers = [...LIMITS, ...Array(15).fill(['0', '1']).flat(), '-1', '2']
  const words: Words = {
    keys: [...filledKeys, 'none'],
    texts: ['a', 'b', '-', '+', '>', 'km', 'i64', 'u8'],
    numbers,
  }
  const client = await server.connect()
  for (const form of harmless) {
    const requests = Array.from({ length: size * (form.tokens.length > 2 ? 100 : 25) }, () =>
      makeRequest(form, words, random),
    )
    // So many random members are a reply without end; test/unit/engine/draws.test.ts has those.
    const ending = requests.filter(([name, , count]) => !(/^[SHZ]RAND/.test(name!) && Number(count) < -1))
    await client.pipeline([['SELECT', 0], ['FLUSHALL'], ...filling()])
    await send(client, form, ending)
    if (form.hasKeys) expect(show(await client.send('DEBUG', 'RELOAD')), form.words.join(' ')).toBe('+OK')
  }
})
