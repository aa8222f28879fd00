/* Whole command lines of `holdfast`, on the virtual network. */
import { expect, test } from 'vitest'
import { holdfast } from '../world/tool-ports.ts'
import { Estate, sentinel, server } from './estate.ts'

async function failOver(): Promise<string[]> {
  const it = await Estate.founded()
  const env = { HOLDFAST_URL: `${sentinel(1).host}:26379` }
  const done = await holdfast(it.world, ['failover', '--to', server(2).host], { env })
  expect(done).toMatchObject({ code: 0, stdout: expect.stringContaining('no write was lost') })
  expect(it.primary()).toBe(2)
  it.kill(1)
  const failed = await holdfast(it.world, ['status'], { env })
  expect(failed).toMatchObject({ code: 1, stderr: expect.stringContaining('Cannot connect') })
  return it.world.trace
}

test('a run repeats exactly, although only the first has to load the tools', async () => {
  expect(await failOver()).toEqual(await failOver())
})

test('status names the step to encrypted links', async () => {
  const it = await Estate.founded()
  expect((await it.holdfast('status')).stdout).toMatch(/in the clear.*"encrypt-links accept"/)
})
