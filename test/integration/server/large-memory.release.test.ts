// Servers with more than 32 GiB. Blank sketches take addresses, but hardly any memory.
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, test } from 'vitest'
import { encodeRequest } from '../../../shared/resp/request.ts'
import { node, program } from '../../support/programs.ts'
import { type ProcessOptions, type ServerProcess, startHoldfast } from '../../support/servers.ts'
import { withRepeats } from '../../support/suite.ts'
import { ask, at, directory, holdfast, launch, mistake } from '../cli/tool.ts'
import { info, saved, shutDown } from '../persistence/saving-fixture.ts'

const GIB = 2 ** 30
/** Of a tool that makes 32 GiB of sketches. */
const timeoutMs = 600_000
/** Without these, a process with the smallest granule spends most of its time on collecting garbage. */
const COLLECTOR = [
  '--external-memory-accounted-in-global-limit',
  '--initial-old-space-size=512',
  '--single-threaded-gc',
]

function sketches(gib: number, prefix = 'sketch'): string[][] {
  return Array.from({ length: gib }, (_, n) => ['CMS.INITBYDIM', `${prefix}:${n}`, `${GIB / 16}`, '4'])
}

/** A snapshot with the sketches, which no test asks for, must not fill the disk. */
async function start(options: ProcessOptions): Promise<ServerProcess> {
  const server = await startHoldfast(options)
  execFileSync('prlimit', [`--pid=${server.pid}`, `--fsize=${GIB / 4}`, '--core=0'])
  return server
}

// If blank sketches took memory, the tests would exhaust the machine's.
beforeAll(async () => {
  const server = await start({ args: ['--maxmemory', '130gb'] })
  await ask(server, ...sketches(2))
  const peakKib = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${server.pid}/status`, 'latin1'))![1]
  expect(1024 * Number(peakKib)).toBeLessThan(GIB / 4)
  await server.kill9()
})

withRepeats(
  test,
  [5],
  [129],
)('a small server reads what one saves beyond %i GiB', async gib => {
  const large = await start({ args: ['--maxmemory', '130gb'] })
  await ask(large, `CONFIG SET maxmemory ${gib + 1}gb`, ...sketches(gib))
  expect(Number(await info(large, 'used_memory'))).toBeGreaterThan(gib * GIB)
  await expect(ask(large, ...sketches(1, 'more'))).rejects.toThrow(/OOM.*maxmemory/)
  expect(await ask(large, `CMS.INCRBY sketch:${gib - 1} a 7`, `CMS.QUERY sketch:${gib - 1} a`)).toEqual([7])

  const pairs = Array.from({ length: 3000 }, (_, n) => [n, `member:${n}`]).flat()
  const digest = await ask(
    large,
    'DEBUG POPULATE 100000',
    ...['HSET', 'ZADD', 'SADD', 'RPUSH'].map(command => [command, command, ...pairs]),
    ['XADD', 'stream', '*', ...pairs],
    ...[2e3, 2e4, 2e5, 2e6, 4e7].map(size => `SETRANGE string:${size} ${size} x`),
    ...sketches(gib).map(([, key]) => `DEL ${key}`),
    'BGSAVE',
    'DEBUG DIGEST',
  )
  await saved(large)
  await large.kill9()
  expect(large.output).not.toMatch(/WARNING: maxmemory|thread failed/)
  expect(await ask(await start({ directory: large.directory }), 'DEBUG DIGEST')).toBe(digest)
})

test('a shared maxmemory beyond the capacity asks for a restart, which is enough', async () => {
  const config = 'maxmemory 1gb\nshared-config yes\nappendonly yes\n'
  const before = await start({ config })
  const { code, err } = await holdfast('config', 'set', 'maxmemory', '40gb', '-u', at(before))
  expect([code, err]).toEqual([0, expect.stringContaining('from about 32 GiB on. For more, restart')])
  await expect(ask(before, ...sketches(32))).rejects.toThrow('no room for more data')
  await shutDown(before, 'NOSAVE')

  const after = await start({ config, directory: before.directory })
  expect(await info(after, 'mem_capacity')).toBe(`${50 * GIB}`)
  expect(await ask(after, ...sketches(2, 'more'), 'DBSIZE')).toBe(33)
  expect(await mistake('config', 'set', 'maxmemory', 0, '-u', at(after))).toContain('from starting')
  await ask(after, 'CONFIG SET maxmemory 0')
  await expect.poll(() => after.output).toContain('the next start has room for only 32')
})

function largeFile(): string {
  const file = join(directory, 'large.aof')
  const requests = [...sketches(33), ['FLUSHALL'], ['SET', 'k', 'v']]
  writeFileSync(file, Buffer.concat(requests.map(words => encodeRequest(words))))
  return file
}

test('a tool has the room of HOLDFAST_MAXMEMORY', async () => {
  const file = largeFile()
  const check = (size: string) =>
    launch(['check', '--fix', file], { env: { HOLDFAST_MAXMEMORY: size }, timeoutMs }).ended
  expect(await check('much')).toMatchObject({ code: 1, out: expect.stringContaining('must be a size') })
  expect(await check('40gb')).toMatchObject({ code: 0 })
})

test('without it, a tool asks for it, or has the room of its target', { tags: 'release' }, async () => {
  const file = largeFile()
  const words = [...COLLECTOR, program('server'), '--check-aof', file]
  const refused = spawnSync(node, words, { env: {}, encoding: 'latin1', timeout: timeoutMs })
  expect(refused).toMatchObject({ status: 1, stdout: expect.stringContaining('HOLDFAST_MAXMEMORY=') })

  const large = await start({ args: ['--maxmemory', '100gb'] })
  expect(await launch(['restore', file, at(large)], { timeoutMs }).ended).toMatchObject({ code: 0 })
  expect(await ask(large, 'GET k')).toBe('v')
})
