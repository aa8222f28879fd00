/* The runner of `make test`, with a real vitest and files that fail in each way. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { LONG } from '../../../.ci/long-tag.ts'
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
  const tag = `{ tags: '${LONG}' }`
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
