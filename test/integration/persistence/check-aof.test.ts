/*
 * Our redis-check-aof compared with the real one: the same verdict on the same files, in the same words, and
 * the same remaining bytes. Ours also keeps what it cuts off.
 */
import { spawnSync } from 'node:child_process'
import {
  appendFileSync,
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { node, program } from '../../support/programs.ts'
import { startRedis } from '../../support/servers.ts'

const directory = mkdtempSync(join(tmpdir(), 'holdfast-check-aof-'))
const MANIFEST = 'appendonly.aof.manifest'
const BASE = 'appendonly.aof.1.base.rdb'
const LAST = 'appendonly.aof.1.incr.aof'
/** What scripts look for in the report. */
const REPORTED =
  /^Start .*|\S* ?AOF \S+ is (not )?valid|Successfully truncated.*|^All AOF.*|^RDB preamble.*/gm
const whole = join(directory, 'whole')
const named = join(directory, 'redis-check-aof')

const command = (...words: string[]): string =>
  `*${words.length}\r\n${words.map(word => `$${word.length}\r\n${word}\r\n`).join('')}`

beforeAll(async () => {
  const args = ['--appendonly', 'yes']
  const redis = await startRedis({ directory, args })
  await redis.kill9()
  cpSync(join(directory, 'appendonlydir'), whole, { recursive: true })
  const texts = [
    `#TS:100\r\n${command('SELECT', '0')}${command('SET', 'a', '1')}`,
    `#TS:200\r\n${command('MULTI')}${command('INCR', 'a')}`,
    `${command('EVAL', "return redis.call('INCR', 'a')", '0')}${command('EXEC')}`,
  ]
  writeFileSync(join(whole, LAST), texts.join(''))
  symlinkSync(program('server'), named)
})

afterAll(() => rmSync(directory, { recursive: true, force: true }))

const cut = (name: string, bytes: number) => (at: string) => {
  truncateSync(join(at, name), statSync(join(at, name)).size - bytes)
}

test.each<[what: string, harm: (at: string) => void, argv: string[], answer: string]>([
  ['a whole one', () => {}, [MANIFEST], ''],
  ['a torn end', cut(LAST, 3), [MANIFEST], ''],
  ['a torn end that is cut off', cut(LAST, 3), ['--fix', MANIFEST], 'y\n'],
  ['a torn end that is not, after all', cut(LAST, 3), ['--fix', MANIFEST], 'n\n'],
  ['a file by itself', at => appendFileSync(join(at, LAST), 'xxx'), ['--fix', LAST], 'y\n'],
  ['a damaged base', cut(BASE, 5), ['--fix', MANIFEST], 'y\n'],
  ['what was written after a time', () => {}, ['--truncate-to-timestamp', '150', MANIFEST], ''],
  ['all was written after a time', () => {}, ['--truncate-to-timestamp', '50', MANIFEST], ''],
  ['no such file', () => {}, ['nosuch'], ''],
  ['a path that is too long', () => {}, ['a/'.repeat(5000)], ''],
  ['no file', () => {}, [], ''],
])('%s', (_, harm, argv, input) => {
  const [theirs, ours] = [['redis-check-aof'], [node, named]].map(([file, ...first]) => {
    const at = mkdtempSync(join(directory, 'copy-'))
    cpSync(whole, at, { recursive: true })
    harm(at)
    const text = (name: string): string => readFileSync(join(at, name), 'latin1')
    const before = text(LAST)
    const { status, stdout } = spawnSync(file!, [...first, ...argv], { cwd: at, input, timeout: 60_000 })
    const said = String(stdout).replaceAll('./', '').match(REPORTED)
    const names = readdirSync(at)
    const kept = names.filter(name => name.startsWith(`${LAST}.cut-`))
    if (file === node) expect([LAST, ...kept].map(text).join('')).toBe(before)
    return { status, said, files: names.filter(name => !kept.includes(name)).map(name => [name, text(name)]) }
  })
  expect(ours).toEqual(theirs)
})

test('nothing is cut off if the disk takes only a part of it', () => {
  const at = mkdtempSync(join(directory, 'full-'))
  const text = command('SET', 'a', '1') + 'x'.repeat(5000)
  writeFileSync(join(at, LAST), text)
  const limited = ['-c', 'trap "" XFSZ; ulimit -f 2; exec "$@"', 'sh', node, named, '--fix', LAST]
  const { status, stdout } = spawnSync('sh', limited, { cwd: at, input: 'y\n', encoding: 'utf8' })
  expect(stdout).toContain(`Can't keep the last 5000 bytes of ${LAST} beside it: File too large`)
  expect([status, readdirSync(at), readFileSync(join(at, LAST), 'latin1')]).toEqual([1, [LAST], text])
})
