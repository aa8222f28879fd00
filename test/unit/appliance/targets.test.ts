/* What a tool takes for its target, and how its hints name it. Nothing here opens a connection. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { readCertainTarget, readTarget } from '../../../cli/core/connect/target.ts'
import { writeFirstConfigs } from '../../../cli/core/local/directory.ts'
import { layout } from '../../../cli/core/local/layout.ts'
import { USUAL } from '../../../cli/core/local/wording.ts'
import { programWords, spelled, wayTo } from '../../../cli/core/output/hints.ts'

const before = process.cwd()
let top: string

beforeEach(() => {
  top = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast-targets-')))
  process.chdir(top)
  vi.stubEnv('HOLDFAST_URL', '')
})

afterEach(() => {
  process.chdir(before)
  rmSync(top, { recursive: true })
  vi.unstubAllEnvs()
})

function writeAppliance(data: string): void {
  writeFirstConfigs(layout({ ...USUAL, port: 7001, sentinelPort: 27001 }, join(top, data)))
}

test('a tool that may destroy data has no target without an appliance', () => {
  mkdirSync('data/images', { recursive: true })
  expect(() => readCertainTarget(undefined, {}, 'server')).toThrow('there is no target')
  expect(() => readCertainTarget(undefined, { name: 'shop' }, 'sentinel')).toThrow('there is no target')
  expect(() => readTarget(undefined, { data: 'data' }, 'server')).toThrow('not the directory of an appliance')
})

test('an appliance is the target also while it is stopped', () => {
  writeAppliance('data')
  const { appliance } = readCertainTarget(undefined, {}, 'server')
  expect(appliance.entries.map(({ port }) => port)).toEqual([27001, 27002, 27003])
  expect(() => appliance.expectRunning()).toThrow('The appliance in data is not running')
  expect(() => readTarget(undefined, { host: 'localhost' }, 'server')).toThrow('is not on port 6379')
  expect(() => readTarget('7004', { data: 'data' }, 'server')).toThrow('is no node of the appliance')
  expect(readTarget('7001', {}, 'server').appliance).toBe(undefined)
  for (const n of [1, 2, 3]) rmSync(`data/server-${n}/redis.conf`)
  expect(() => readTarget(undefined, {}, 'server')).toThrow('cannot be read')
})

test.each([
  [undefined, {}, 'failover --accept-loss', 'failover --accept-loss'],
  [undefined, { data: 'my data' }, 'status', "status --data 'my data'"],
  [undefined, { data: 'my data' }, 'up', "up --data 'my data'"],
  [
    'rediss+sentinel://ann:secret@a,b/shop',
    {},
    'status',
    'status a:26379,b:26379 --name shop --tls --user ann',
  ],
  ['a:1', { password: 'secret' }, 'failover --to b:2', 'failover --to b:2 a:1'],
  ['a:1', {}, 'cluster remove-node b:2 c:3', 'cluster remove-node b:2 c:3'],
  ['a:1', { insecure: true }, 'cluster fix', 'cluster fix a:1 --insecure'],
  ['a:1', { user: 'ann' }, 'cli b:2 quorum leave', 'cli --user ann b:2 quorum leave'],
  ['a:1', {}, 'cluster quorum-writes no', 'cluster quorum-writes no a:1'],
  ['a:1', {}, 'cluster --help', 'cluster --help'],
])('with the target %j and %j, the hint %j is %j', (argument, flags, hint, command) => {
  writeAppliance('data')
  writeAppliance('my data')
  readTarget(argument, flags, 'server')
  expect(spelled(`Run "holdfast ${hint}".`)).toBe(`Run "${programWords()} ${command}".`)
})

test('the program is named as the shell finds it', () => {
  const main = join(top, 'my project/node_modules/holdfast/dist/cli/main.js')
  mkdirSync(dirname(main), { recursive: true })
  writeFileSync(main, '')
  const [lent, global, other] = ['my project/node_modules/.bin', 'bin', 'other'].map(path => join(top, path))
  for (const directory of [lent, global, other]) mkdirSync(directory)
  for (const directory of [lent, global]) symlinkSync(main, join(directory, 'holdfast'))
  writeFileSync(join(other, 'holdfast'), '')
  expect(wayTo(main, { PATH: `${lent}:${global}` }, top)).toBe('holdfast')
  expect(wayTo(main, { PATH: lent }, join(top, 'my project/src'))).toBe('npx holdfast')
  expect(wayTo(main, { PATH: `${other}:${global}` }, top)).toBe(`'${main}'`)
})
