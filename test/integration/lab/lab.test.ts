// A short form of `make lab`, which asserts no durations. It needs what the lab needs to create namespaces.
import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readlinkSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, describe, expect, test } from 'vitest'
import { env, isolation, obstacle, Sandbox } from '../../lab/sandbox.ts'
import type { SystemName } from '../../lab/systems.ts'
import { buildSlowDisk, SlowDisk } from '../../support/slow-disk.ts'

/** Long enough for a busy machine not to cause one failover after another. */
const downAfterMs = 2000
const parent = mkdtempSync(join(tmpdir(), 'holdfast-test-lab-'))
afterAll(() => rmSync(parent, { recursive: true }))

/** The processes whose standard output is a file in this directory. */
function processesIn(directory: string): string[] {
  return readdirSync('/proc').filter(pid => {
    try {
      return readlinkSync(`/proc/${pid}/fd/1`).startsWith(directory)
    } catch {
      return false
    }
  })
}

async function start(sandbox: Sandbox, system: SystemName): Promise<string> {
  const directory = mkdtempSync(join(parent, system))
  await sandbox.call('startExperiment', system, {
    directory,
    downAfterMs,
    directives: ['appendonly yes', 'save ""'],
  })
  return directory
}

describe.skipIf(obstacle() !== undefined)('the lab', () => {
  test('a disk hangs from its next sync until it is repaired', async () => {
    const disk = new SlowDisk(buildSlowDisk(parent), join(parent, 'disk'))
    const script = `fs.writeFileSync('before', '')
      fs.fdatasync(fs.openSync('before'), () => fs.writeFileSync('after', ''))`
    const written = () => ['before', 'after'].filter(name => existsSync(join(parent, name)))
    disk.hang()
    const run = promisify(execFile)(process.execPath, ['-e', script], { cwd: parent, env: disk.env })
    await expect.poll(() => disk.isHung).toBe(true)
    const whileHung = written()
    disk.repair()
    await run
    expect([whileHung, written()]).toEqual([['before'], ['before', 'after']])
  })

  test('a partition is silent, and drops only the chosen direction', async () => {
    const program = [process.execPath, join(import.meta.dirname, 'partitions.ts')]
    const { stdout } = await promisify(execFile)('unshare', [...isolation, ...program], { env })
    expect(JSON.parse(stdout)).toEqual({
      oneWay: { there: false, back: true, connect: 'timed out' },
      bothWays: { there: false, back: false, connect: 'timed out' },
      healed: { there: true, back: true, connect: 'Connection refused' },
    })
  })

  test('it sees that asynchronous replication loses writes in a partition, and leaves no process', {
    tags: 'release',
  }, async () => {
    let directory: string
    {
      await using sandbox = new Sandbox()
      directory = await start(sandbox, 'async')
      const { lost, lostDirect } = await sandbox.call('runFault', 'partition')
      expect(lost + lostDirect).toBeGreaterThan(0)
      // Three servers, three sentinels and six clients.
      expect(processesIn(directory)).toHaveLength(12)
    }
    expect(processesIn(directory)).toEqual([])
  })

  test('quorum writes lose nothing, and never have two primaries', { tags: 'release' }, async () => {
    await using sandbox = new Sandbox()
    await start(sandbox, 'quorum')
    for (const fault of ['partition', 'kill', 'lost-disk'] as const) {
      const outcome = await sandbox.call('runFault', fault)
      expect(outcome).toMatchObject({ fault, lost: 0, lostDirect: 0, twoPrimariesMs: 0 })
      expect(outcome.acknowledged).toBeGreaterThan(0)
    }
  })
})
