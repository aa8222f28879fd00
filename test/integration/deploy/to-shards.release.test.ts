/*
 * The check of docs/to-shards.md, and an import into shards and back. The requests of `CASES` go to the old URL while it
 * is checked, and later to that of shards, so the check is held to what the proxy and the nodes really refuse.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { freePort, freePorts } from '../../support/free-port.ts'
import { RawClient } from '../../support/raw-client.ts'
import { launch } from '../cli/tool.ts'
import { up } from './running-up.ts'

const page = readFileSync(join(import.meta.dirname, '../../../docs/to-shards.md'), 'utf8')
const STEPS = {
  check: /```sh check\nholdfast (.*?)\n```/s.exec(page)![1],
  start: 'up --shards 3 --data shards --port 7001 --proxy-port 17000 --set pipeline-order=release',
  preview: 'import redis://127.0.0.1:16379 --data shards --dry-run',
  import: 'import redis://127.0.0.1:16379 redis://127.0.0.1:17000 --follow',
  status: 'status --data shards',
  back: 'import redis://127.0.0.1:17000 redis://127.0.0.1:16379 --replace --follow',
}
const PASSWORD = 'pass-of-default'
const VALUE = 'a-private-value'
const SET = 'return(redis.call("set",ARGV[1],"1"))'

/** The requests of one connection each. */
const CASES = {
  refused: {
    checkout: `SET cart:new ${VALUE}; RENAME cart:new cart`,
    // A line of over 16 MiB, with a key behind the value.
    mset: `MSET a ${'\xff'.repeat(4_500_000)} b ${VALUE}`,
    multi: 'MULTI; INCR n1; INCR n2; EXEC',
    watch: 'WATCH a; WATCH b',
    watched: 'WATCH a; MULTI; GET b; EXEC',
    queued: 'MULTI; DBSIZE; EXEC',
    script: `EVAL ${SET} 1 a b`,
    scan: 'EVAL return(redis.call("keys","*")) 0',
    flag: 'EVAL #!lua\tflags=no-cluster\nreturn(1) 0',
    sort: 'SORT list BY weight:*',
    info: 'EVAL return(redis.call("info")) 0',
    select: 'MULTI; SELECT 3; GET a; EXEC',
    move: 'SELECT 3; MOVE a 4',
    copy: 'COPY {x}1 {x}2 DB 1',
    node: 'MEMORY STATS',
  },
  taken: {
    tagged: 'MSET {\xff"\n}1 1 {\xff"\n}2 2; RENAME {\xff"\n}1 {\xff"\n}3',
    split: 'MGET a b; EXISTS a b; DEL n1 n2; KEYS none; SCAN 0; SELECT 0',
    unwatched: 'WATCH a; UNWATCH; MULTI; GET b; PUBLISH news 1; PING; EXEC; GET a',
    discarded: 'WATCH a; MULTI; DISCARD; WATCH b',
    declared: `EVAL ${SET} 1 {s}1 {s}2`,
    queue: `SELECT 3; MSET a 1 b 2; MULTI; RENAME a c; DBSIZE; EXEC; EVAL ${SET} 0 d; SORT list BY weight:*`,
    channels: 'SSUBSCRIBE a b',
    report: 'SELECT 3; MULTI; INFO; DBSIZE; EXEC; EVAL return(redis.call("info","server")) 0',
    sorted: 'SORT {l} BY {l}:* GET #; SORT list BY nosort',
  },
}

/** The cases whose connection gets an error. */
async function failing(port: number): Promise<string[]> {
  const names = []
  for (const [name, text] of Object.entries({ ...CASES.refused, ...CASES.taken })) {
    const client = await RawClient.connect({ port })
    await client.send('HELLO', 2, 'AUTH', 'default', PASSWORD, 'SETNAME', name)
    const requests = text.split('; ').map(each => each.split(' ').map(word => Buffer.from(word, 'latin1')))
    const replies = await client.pipeline(requests)
    if (replies.some(({ kind }) => kind === 'error')) names.push(name)
    client.close()
  }
  return names.sort()
}

test('the check names what shards refuse, and the data, users and settings move there and back', async () => {
  const oldUrl = await freePort()
  const ports: Record<string, number> = { 16379: oldUrl }
  const env = { HOLDFAST_PASSWORD: PASSWORD, HOLDFAST_SOURCE_PASSWORD: PASSWORD }
  const wordsOf = (step: keyof typeof STEPS) =>
    STEPS[step].replace(/\b(16379|17000|7001)\b/g, port => String(ports[port])).split(' ')
  const run = (...words: (string | number)[]) => launch(words, { env }).ended
  /** Returns what presses Ctrl-C. */
  const begin = async (words: string[], ready: string) => {
    const { child, ended, said } = launch(words, { env, timeoutMs: 300_000 })
    onTestFinished(() => void child.kill('SIGKILL'))
    await expect.poll(() => child.exitCode !== null || said.err.includes(ready)).toBe(true)
    expect(said.err).toContain(ready)
    return () => {
      child.kill('SIGINT')
      return ended
    }
  }
  const connect = (port: number, username = 'shop', password = 'pass-of-shop') => {
    const redis = new Redis({ port, host: '127.0.0.1', username, password, retryStrategy: null })
    onTestFinished(() => redis.disconnect())
    return redis
  }
  const quick = '--set=warm-up=no'
  await up('data', ['-p', await freePorts(3), '-s', await freePorts(3), '--proxy-port', oldUrl, quick], env)
  const operator = connect(oldUrl, 'default', PASSWORD)
  await operator.acl('SETUSER', 'shop', 'on', '>pass-of-shop', '~shop:*', '+@all', '-@admin', '(~log:* +get)')
  await operator.config('SET', 'maxmemory', '1gb', 'maxmemory-policy', 'volatile-lru', 'timeout', '600')
  await operator.sunion('a', 'b')

  const endCheck = await begin(wordsOf('check'), 'Watching')
  expect(await failing(oldUrl)).toEqual([])
  await operator.call('LATENCY', 'LATEST')
  await run('doctor')
  const { code, out, err } = await endCheck()
  const objections = out.replace(/^note: Database .*/gm, '')
  const blamed = new Set([...objections.matchAll(/name=([\w-]+)/g)].map(([, name]) => name))
  blamed.delete('ioredis')
  const refused = Object.keys(CASES.refused).sort()
  expect([code, [...blamed].sort()]).toEqual([2, refused])
  expect(out).toContain(/^blocker: RENAME .*\[/m.exec(page)![0].replace('12 times', '1 time'))
  expect(out).toMatch(/MSET has .*"a" and "b".*cross-shard-writes/)
  expect(out).toContain('LATENCY LATEST is about one node: 1 time')
  expect(out).toMatch(/^note: Database 3 has 3 keys .* whole on one shard/m)
  expect(out).toMatch(/ran earlier but not during the watch: .*SUNION \(1 time\)/)
  // The cases and LATENCY: none is of the deployment's own processes.
  expect(out).toContain(`${refused.length + 1} things would be refused`)
  expect(out + err).not.toMatch(/a-private-value|pass-of/)

  await operator.flushall()
  const shop = connect(oldUrl)
  const endNext = await begin([...wordsOf('check'), '--cross-shard-writes'], 'Watching')
  const keys = Array.from({ length: 100 }, (_, n) => `shop:${n}`)
  await shop.mset(keys.flatMap(key => [key, key]))
  expect(await endNext()).toMatchObject({ code: 0, out: expect.stringMatching(/note: MSET .*not be atomic/) })

  const newUrl = await freePort()
  Object.assign(ports, { 17000: newUrl, 7001: await freePorts(9) })
  const [, ...start] = wordsOf('start')
  await up('shards', [...start, '--bus-port', await freePorts(9), quick, '--set=timeout=900'], env)
  expect(await run(...wordsOf('preview'))).toMatchObject({
    code: 0,
    out: expect.stringContaining('Would bring 1 user (shop)'),
  })
  expect((await run('check', '--shards', newUrl)).err).toContain('a cluster already')
  const cutOver = await begin(wordsOf('import'), 'To cut over')
  await shop.incr('shop:visits')
  const moved = await cutOver()
  expect(moved).toMatchObject({ code: 0, out: expect.stringMatching(/^Equal: 101 keys/) })
  expect(moved.err).toContain('Brought 1 user (shop) and 1 setting (maxmemory-policy volatile-lru).')
  expect(moved.err).toContain(
    'The source has maxmemory 1073741824, timeout 600, and the target keeps its own',
  )
  const sharded = connect(newUrl)
  expect(await sharded.mget(keys)).toEqual(keys)
  expect(await sharded.incr('shop:visits')).toBe(2)
  expect(await sharded.get('log:1')).toBe(null)
  await expect(sharded.set('log:1', '')).rejects.toThrow('NOPERM')
  // It compares the users and settings of all servers.
  await expect.poll(() => run(...wordsOf('status')), { interval: 2000 }).toMatchObject({ code: 0 })
  expect(await failing(newUrl)).toEqual(refused)

  const admin = connect(newUrl, 'default', PASSWORD)
  await admin.acl('SETUSER', 'shop', 'resetpass', '>another')
  await admin.acl('SETUSER', 'audit', 'on', '>pass-of-audit', '~*', '+@read', '+info')
  const back = await (await begin(wordsOf('back'), 'To cut over'))()
  expect(back).toMatchObject({ code: 0, err: expect.stringContaining('and keep them: shop.') })
  expect(await connect(oldUrl).incr('shop:visits')).toBe(3)
  expect(await connect(oldUrl, 'audit', 'pass-of-audit').get('shop:visits')).toBe('3')
})
