/* The runner of `make test`, with a real vitest and files that fail in each way. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Supervisor } from '../../../.ci/supervise.ts'
import { scratchDirectory } from '../../support/scratch.ts'

const STALL_MS = 3_600_000

function start(files: Record<string, string>, ...more: string[]) {
  const root = scratchDirectory('holdfast-supervise-')
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, `${name}.test.js`), text)
  writeFileSync(join(root, 'vitest.config.mjs'), `export default { test: { tags: [{ name: 'long' }] } }`)
  const supervisor = new Supervisor(STALL_MS)
  const printed = vi.spyOn(console, 'log').mockImplementation(() => {})
  onTestFinished(() => {
    supervisor.end('SIGKILL')
    printed.mockRestore()
    vi.useRealTimers()
    rmSync(root, { recursive: true })
  })
  const flags = [`--root=${root}`, '--globals', '--testTimeout=0', '--hookTimeout=0', ...more]
  return { supervisor, printed, ended: supervisor.run(flags, 'foreground') }
}

test('tests, hooks and files that do not load are counted', async () => {
  const { supervisor, ended } = start({
    a: `test('good', () => {}); test.skip('left out', () => {}); test('bad', () => expect(1).toBe(2))
        describe('group', () => { afterAll(() => { throw Error('hook') }); test('good', () => {}) })`,
    b: `throw Error('load')`,
  })
  await ended
  expect(supervisor).toMatchObject({ passed: 2, skipped: [expect.stringContaining('left out')] })
  expect(supervisor.failures.sort()).toEqual(
    [/bad\nexpected 1 to be 2/, /group\nhook/, /b.test.js.*\nload/].map(each => expect.stringMatching(each)),
  )
})

test.each([
  ['!long', 1, ['short skip', 'hidden']],
  ['long', 3, ['long skip']],
])('with the filter %s, only what no suite runs counts as skipped', async (filter, passed, skipped) => {
  const tag = "{ tags: 'long' }"
  const files = {
    a: `test('a', () => {}); test.skip('short skip', () => {}); test('b', ${tag}, () => {})
        describe('c', ${tag}, () => { test('d', () => {}) }); test.skip('long skip', ${tag}, () => {})`,
    b: `const tags = 'long'; test('hidden', { tags }, () => {})`,
  }
  const { supervisor, ended } = start(files, `--tagsFilter=${filter}`)
  await ended
  expect(supervisor).toMatchObject({ passed, failures: [] })
  expect(supervisor.skipped.sort().map(line => line.split(': ')[1])).toEqual(skipped)
})

test('the cost of a file includes the processes that its processes start', async () => {
  const work =
    'while (process.cpuUsage().user < 1e6); require("node:fs").writeSync(1, "."); process.stdin.resume()'
  const { supervisor, ended } = start({
    a: `import ${JSON.stringify(join(import.meta.dirname, '../../support/cost.ts'))}
        import { spawn } from 'node:child_process'
        import { once } from 'node:events'
        test('a', async () => {
          const shell = spawn('sh', ['-c', '"$0" -e "$1"; exit', process.execPath, '${work}'])
          await once(shell.stdout, 'data')
          setTimeout(() => shell.stdin.end(), 300)
          await once(shell, 'close')
        })`,
  })
  await ended
  expect(supervisor).toMatchObject({ failures: [], costs: [[expect.any(String), { processes: 2 }]] })
  expect(supervisor.costs[0][1].cpuSeconds).toBeGreaterThan(0.9)
})

test('an error that nobody catches is a failure', async () => {
  const { supervisor, ended } = start({
    a: `test('good', () => new Promise(done => { Promise.reject(Error('stray')); setTimeout(done) }))`,
  })
  await ended
  expect(supervisor.failures).toEqual([expect.stringContaining('ended with 1')])
})

test('a run ends only when nothing advances, and what hangs is named', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const { supervisor, printed, ended } = start({
    a: `test('bad', () => expect(1).toBe(2)); test('stuck', () => new Promise(() => {}))`,
  })
  await sleep(0)
  vi.advanceTimersByTime(STALL_MS - 1)
  while (![...supervisor.open.values()].some(event => event.test === 'stuck')) await sleep(20)
  vi.advanceTimersByTime(STALL_MS - 1)
  expect(printed.mock.calls).toEqual([[expect.stringContaining('bad')]])
  vi.advanceTimersByTime(1)
  await ended
  expect(supervisor.failures[1]).toMatch(/for 60 minutes\n +a.test.js .*hangs, in or after: stuck/)
  await supervisor.run(['--version'], 'foreground')
  expect(supervisor.failures[2]).toContain('was not started')
})
