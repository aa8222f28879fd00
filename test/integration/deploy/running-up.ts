/* `holdfast up` in a directory of its own, for the time of a test. */
import { expect, onTestFinished } from 'vitest'
import { holdfast, launch } from '../cli/tool.ts'

/** Returns the function that stops it, with its output as `said`. */
export async function up(data: string, args: (string | number)[] = [], env: NodeJS.ProcessEnv = {}) {
  const { said, ended, child } = launch(['up', '--data', data, ...args], { env, timeoutMs: 300_000 })
  const stop = async () => {
    child.kill()
    await ended
  }
  onTestFinished(stop)
  await expect.poll(() => child.exitCode !== null || said.out.includes('stops everything')).toBe(true)
  expect(said.out + said.err).toContain('stops everything')
  return Object.assign(stop, { said })
}

export async function untilHealthy(...target: (string | number)[]): Promise<void> {
  await expect
    .poll(() => holdfast('status', ...target), { interval: 2000 })
    .toMatchObject({ code: 0, out: expect.stringContaining('healthy') })
}
