/* `holdfast site lost`, with files like those of test/simulation/standby/lost-writes.test.ts. */
import { hash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeEach, expect, test } from 'vitest'
import { encodeRequest } from '../../../shared/resp/request.ts'
import { startServer } from '../../support/servers.ts'
import { ask, at, directory, holdfast, launch, mistake } from './tool.ts'

const server = await startServer('holdfast')
afterAll(() => server.stop())
beforeEach(async () => void (await ask(server, 'FLUSHALL')))

const FILE = join(directory, 'lost.resp')
const TARGET = ['--replay', '-u', `redis://${at(server)}`]
const REPLAY = ['site', 'lost', FILE, ...TARGET]

function keep(lines: string[], end?: number): void {
  const requests = ['ECHO lost-writes-2-100', ...lines].map(line => encodeRequest(line.split(' ')))
  writeFileSync(FILE, Buffer.concat(requests).subarray(0, end))
}

test('the text can be replayed, and counts as the same writes as the file', async () => {
  keep(['SELECT 3', 'APPEND k \x1b\n"', 'FT.DICTADD d #word'])
  const { out } = await holdfast('site', 'lost', FILE)
  expect(out).toBe('ECHO lost-writes-2-100\nSELECT 3\nAPPEND k "\\x1b\\n\\""\nFT.DICTADD d "#word"\n')
  const cut = await launch(['site', 'lost', '-', ...TARGET], { input: out.slice(0, -1) }).ended
  expect(cut).toMatchObject({ code: 1, err: expect.stringContaining('ends within a line') })
  expect(await launch(['site', 'lost', '-', ...TARGET], { input: out }).ended).toMatchObject({ code: 0 })
  expect((await holdfast(...REPLAY)).out).toMatch(
    /^Replayed 0 writes .*; 2 tried or skipped by an earlier run/,
  )
  expect(await ask(server, 'SELECT 3', 'GET k')).toBe('\x1b\n"')
})

const TEXT = 'ECHO lost-writes-2-100\nAPPEND k "a #b"\nAPPEND k c\n'

test.each([
  ['a byte order mark and no last line end', `\ufeff${TEXT.trim()}`],
  ['the line ends of Windows', TEXT.replaceAll('\n', '\r\n')],
  ['comments and a long line', `# checked\n\n${TEXT}# DEL k\nSET long ${'x'.repeat(3_000_000)}\n`],
])('text with %s is replayed', async (_, saved) => {
  writeFileSync(FILE, saved)
  expect(await holdfast(...REPLAY)).toMatchObject({ code: 0, err: '' })
  expect(await ask(server, 'GET k')).toBe('a #bc')
})

test.each([
  ['SET k \u201cb\u201d', /line 4: Column 7 has a typographic quote/],
  ['RPUSH list a # keep this', /line 4: Put a comment on a line of its own/],
  ['SET k "b', /line 4: Unbalanced quotes/],
])('text with the line %s changes nothing', async (line, message) => {
  writeFileSync(FILE, `${TEXT}${line}\n`)
  expect(await mistake(...REPLAY)).toMatch(message)
  expect(await ask(server, 'KEYS *')).toEqual([])
})

test('it continues after a refusal, also from a longer file, and splits no transaction', async () => {
  const lines = [
    `APPEND a ${'x'.repeat(40_000)}`,
    ...Array(999).fill('INCR n'),
    'MULTI',
    'INCR n',
    'LPUSH list a',
    'EXEC',
  ]
  keep(lines)
  await ask(server, 'ACL SETUSER default -lpush')
  expect(await mistake(...REPLAY)).toMatch(/refused LPUSH.*Repeat the command/)
  expect(await ask(server, 'ACL SETUSER default +lpush', 'KEYS ?')).toEqual(['a'])
  keep([...lines, 'INCR list'])
  expect(await holdfast(...REPLAY)).toMatchObject({
    code: 2,
    err: expect.stringMatching(/^INCR list: WRONGTYPE/),
  })
  keep(['DECR n', ...lines])
  expect(await mistake(...REPLAY)).toMatch(/from a different file/)
  expect(await ask(server, 'GET n')).toBe('1000')
  expect(await ask(server, 'STRLEN a')).toBe(40_000)
})

test('an interrupted replay says how to go on', async () => {
  keep(['INCR n'])
  await ask(server, 'CLIENT PAUSE 600000 WRITE')
  const { child, ended } = launch(REPLAY)
  await expect.poll(() => ask(server, 'INFO clients')).toContain('blocked_clients:1')
  child.kill('SIGINT')
  const said = await ended
  await ask(server, 'CLIENT UNPAUSE')
  expect(said).toMatchObject({ code: 'SIGINT', err: expect.stringContaining('Repeat the command') })
  expect(await holdfast(...REPLAY)).toMatchObject({ code: 0 })
  expect(await ask(server, 'GET n')).toBe('1')
})

test('it goes on from the progress of release 0.5.0, and overwrites only when it is told to', async () => {
  keep(['INCR n', 'INCR m', ...Array(3).fill(`APPEND n ${'x'.repeat(600_000)}`)])
  const progress = `1 ${hash('sha256', encodeRequest(['0', 'INCR', 'n']))}`
  await holdfast('cli', at(server), 'MSET', 'n', '1', 'holdfast:lost-writes-2-100', progress)
  const out = expect.stringMatching(/left alone \(1 key\):\n {2}n\nReplayed 1 write .*; 3 held back/)
  expect(await holdfast(...REPLAY)).toMatchObject({ code: 2, out })
  expect(await holdfast(...REPLAY, '--overwrite', 'n')).toMatchObject({ code: 0 })
  expect([await ask(server, 'STRLEN n'), await ask(server, 'GET m')]).toEqual([1_800_001, '1'])
})

test('a flush needs a decision', async () => {
  keep(['INCR n', 'flushall', 'INCR n'])
  expect(await mistake(...REPLAY, '--force')).toMatch(/--skip FLUSHALL.*--force --overwrite '\*'/)
  expect((await holdfast(...REPLAY, '--skip', 'flushall')).out).toMatch(/2 writes .*; 1 skipped/)
  expect(await ask(server, 'GET n')).toBe('2')
})

test.each([
  [['INCR n', 'INCR n'], -7, /ends within a command/],
  [['INCR n', 'MULTI', 'INCR n'], undefined, /ends within a transaction/],
  [['SELECT 99', 'INCR n'], undefined, /refused SELECT/],
  [[], 10, /not a file of lost writes/],
])('%j changes nothing', async (lines, end, message) => {
  keep(lines, end)
  expect(await mistake(...REPLAY)).toMatch(message)
  expect(await ask(server, 'KEYS *')).toEqual([])
})
