/* Requests to a store that hangs, fails or is slow. The watchdog's time is the test's. */
import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { isWorthRetrying, openForTool } from '../../../cli/jobs/backups/store-access.ts'
import { wrap } from '../../../server/io/backup/envelope.ts'
import { TransientError } from '../../../server/io/backup/object-store.ts'
import { Patience } from '../../../server/io/backup/patience.ts'
import { bucketOf, S3Store } from '../../../server/io/backup/s3/s3-store.ts'
import { mockHttp, refuse, usualOptions } from './mock-http.ts'

beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] }))
afterEach(() => void vi.useRealTimers())

const abc = Buffer.from('abc')

test('the limit grows for a slow request, whatever others do, and shrinks when the store is fast again', () => {
  const patience = new Patience(20_000)
  const outcome = (name: string, ...pausesMs: number[]) => {
    let result = 'ok'
    const watch = patience.watch('PUT', name, 0, why => (result = why))
    for (const ms of pausesMs) {
      watch.advance()
      vi.advanceTimersByTime(ms)
    }
    watch.end('answered')
    return result
  }
  for (const seconds of [2.5, 5, 10, 20, 20]) {
    expect(outcome('slow', 60_000)).toBe(`no answer within ${seconds} s`)
    outcome('fast', 0)
  }
  expect([outcome('slow', 8000), outcome('next', 12_000)]).toEqual(['ok', 'ok'])
  for (let count = 0; count < 10; count++) outcome('fast', 0)
  expect(outcome('hung', 3000)).toBe('no answer within 2.5 s')
  expect(outcome('advancing', ...Array(100).fill(2000))).toBe('ok')
})

test('a hung PUT holds up no other, is aborted, and no earlier connection is used again', async () => {
  const arrival = Promise.withResolvers<ServerResponse>()
  const ports: unknown[] = []
  const { options } = await mockHttp((response, count) => {
    ports.push(response.socket!.remotePort)
    return count === 1 ? arrival.resolve(response) : response.end()
  })
  const store = new S3Store(options)
  const hung = store.put('a', abc)
  const closed = once(await arrival.promise, 'close')
  await store.put('b', abc)
  await sleep(0)
  vi.advanceTimersByTime(2500)
  await expect(hung).rejects.toThrow('no answer within 2.5 s')
  await closed
  await store.put('a', abc)
  expect(new Set(ports).size).toBe(3)
})

test('a store that is back is found before the longer limit of a retry is over', async () => {
  const closed: Promise<unknown>[] = []
  const { options } = await mockHttp((response, count) => {
    closed.push(once(response, 'close'))
    return count === 3 ? response.end() : vi.advanceTimersByTime(2500)
  })
  const store = new S3Store(options)
  await expect(store.get('a')).rejects.toThrow('no answer within 2.5 s')
  await store.get('a')
  await expect(store.get('a')).rejects.toThrow('no answer within 2.5 s')
  expect(await Promise.all(closed)).toHaveLength(4)
})

test('an object of any size is one PUT with its checksum', async () => {
  const { options, seen } = await mockHttp(response => response.end())
  const store = new S3Store(options)
  for (const content of [abc, Buffer.alloc(0), Buffer.alloc(2 ** 25 + 1)]) await store.put('a', content)
  expect(seen.map(({ url, body }) => [url, body.length])).toEqual(
    [3, 0, 2 ** 25 + 1].map(n => ['/shop/one/a', n]),
  )
  expect(seen[0].headers['content-md5']).toBe('kAFQmDzST7DWlj99KOF/cg==')
})

test.each<[string, (response: ServerResponse) => unknown]>([
  ['503', response => refuse(response, 503, 'SlowDown')],
  ['429', response => response.writeHead(429).end()],
  ['a reset', response => response.socket!.resetAndDestroy()],
  ['half an answer', response => response.write('half', () => response.destroy())],
  ['silence', () => vi.advanceTimersByTime(5000)],
])('a tool reads on after %s', async (_, fail) => {
  const { options } = await mockHttp((response, count) =>
    count < 3 ? fail(response) : response.end(wrap('a', abc, undefined)),
  )
  expect(await openForTool(options).get('a')).toEqual(abc)
})

test.each<[RegExp, (response: ServerResponse) => unknown]>([
  [
    /refuses a request without credentials for the bucket shop \(AccessDenied\)$/,
    response => refuse(response, 403, 'AccessDenied'),
  ],
  [/status 307/, response => response.writeHead(307, { location: '/elsewhere' }).end()],
  [/does not speak S3/, response => response.end('<html></html>')],
  [
    /does not speak S3/,
    response => response.end('<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>'),
  ],
])('a tool fails at once: %s', async (message, fail) => {
  const { options, seen } = await mockHttp(fail)
  await expect(openForTool(options).list('')).rejects.toThrow(message)
  expect(seen).toHaveLength(1)
})

test('a full page of names with references is listed as it was written', async () => {
  const object = (n: number) =>
    `<Contents><Key>one/0${n}&amp;&#x2B; </Key><ETag>&quot;a&#34;</ETag><Size>${n}</Size></Contents>`
  const page = Array.from({ length: 1000 }, (_, n) => object(n)).join('')
  const { options } = await mockHttp(response => response.end(`<ListBucketResult>${page}</ListBucketResult>`))
  const listed = await openForTool(options).list('')
  expect([listed.length, listed[1]]).toEqual([1000, { name: '01&+ ', bytes: 1 }])
})

test.each([
  ['failed', false, 30_000],
  ['unreachable', true, 30_000],
  ['unreachable', false, 5000],
] as const)('retries end: %s, after a success %s, at %d ms', (kind, hasWorked, ms) => {
  const at = (failingMs: number) =>
    isWorthRetrying({ verb: 'get', error: new TransientError('', kind), failingMs, hasWorked })
  expect([at(ms - 1), at(ms)]).toEqual([true, false])
})

test('a tool that is done leaves no request open', async () => {
  const arrival = Promise.withResolvers<ServerResponse>()
  const store = openForTool((await mockHttp(arrival.resolve)).options)
  const unanswered = store.get('a')
  const closed = once(await arrival.promise, 'close')
  store[Symbol.dispose]()
  await expect(unanswered).rejects.toThrow('ABORT')
  await closed
})

test.each([
  ['shop', '', 'auto', 'https://shop.s3.us-east-1.amazonaws.com/'],
  ['my.shop', '', 'auto', 'https://s3.us-east-1.amazonaws.com/my.shop/'],
  ['shop', '', 'path', 'https://s3.us-east-1.amazonaws.com/shop/'],
  ['shop', 'https://store.test:443/s3', 'auto', 'https://store.test/s3/shop/'],
  ['shop', 'https://store.test:9000/', 'virtual', 'https://shop.store.test:9000/'],
])('the address of %s at "%s", %s', (name, endpoint, addressing, url) => {
  const bucket = bucketOf({ ...usualOptions, location: `s3://${name}`, endpoint, addressing })
  expect(bucket).toMatchObject({ url, host: new URL(url).host })
})
