// The output of `holdfast init` on three hosts, which are namespaces; operator.ts has the course of events.
import { execFile, execSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, onTestFinished, test } from 'vitest'
import { env, isolation, obstacle } from '../../lab/sandbox.ts'

const ADDRESSES = '10.0.1.2,10.0.2.2,10.0.3.2'

async function run(script: string, args: string) {
  const cwd = mkdtempSync(join(tmpdir(), 'holdfast-test-hosts-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const program = [process.execPath, join(import.meta.dirname, script), ...args.split(' ')]
  const options = { env, cwd, timeout: 400_000, killSignal: 'SIGKILL' } as const
  const { stdout } = await promisify(execFile)('unshare', [...isolation, ...program], options).catch(
    error => {
      throw new Error(`${error.message}\n${execSync('tail -n 15 *.log || true', { cwd })}`)
    },
  )
  return JSON.parse(stdout)
}

async function operate(args: string, servers: number): Promise<void> {
  expect(await run('operator.ts', args)).toEqual({
    counts: ['1', '2', '3', '4'],
    again: expect.stringContaining('.conf stays as it is'),
    sampled: servers,
    status: expect.stringMatching(/healthy.*quorum writes durable: serving/s),
  })
}

describe.skipIf(obstacle() !== undefined)('a deployment loses a host, takes a new one, and restarts', () => {
  test('db-1,db-2,db-3 --tls', () => operate('db-1,db-2,db-3 --tls', 3))

  test.each([
    [ADDRESSES, 3],
    ['db-1,db-2,db-3 --tls --shards 2', 6],
    [`${ADDRESSES} --shards 1`, 3],
  ])('%s', { tags: 'release' }, operate)
})

describe.skipIf(obstacle() !== undefined)('a move to shards is refused, dropped, and carried out', () => {
  test.each(['--tls', '--quorum-writes durable', '--cache'])('%s', { tags: 'release' }, async flags => {
    expect(await run('grower.ts', flags)).toEqual({
      faults: [],
      refusal: expect.stringContaining('RENAME has keys of several slots'),
      isAsBefore: true,
      moved: expect.stringContaining('The move has ended'),
      units: ['proxy', 'server', 'server', 'server'],
      early: flags === '--cache' ? '' : 'of then',
      status: expect.stringContaining('healthy'),
    })
  })
})
