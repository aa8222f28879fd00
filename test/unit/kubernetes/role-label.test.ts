/* The label of a pod follows its server's role, through an API that accepts, refuses, or does not respond. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { RoleLabel } from '../../../cli/kubernetes/role-label.ts'

class Scene {
  readonly did: string[] = []
  /** The next replies of the API, null for success; after them it accepts everything. */
  readonly answers: (string | null)[] = []
  /** If set, a request waits for this. */
  hold: Promise<void> | null = null
  replaced: Promise<void> = Promise.resolve()
  readonly label = new RoleLabel({
    label: 'role',
    setLabel: async (_name, value) => {
      await this.hold
      const failure = this.answers.shift() ?? null
      this.did.push(failure === null ? value : `${value}: ${failure}`)
      return failure
    },
    replaced: () => this.replaced,
    sleep: ms => new Promise(resolve => setTimeout(resolve, ms)),
    log: () => {},
  })

  /** The role changes, and `ms` pass; returns all requests so far. */
  async become(role: 'primary' | 'replica', ms: number): Promise<string[]> {
    this.label.hear(role)
    await vi.advanceTimersByTimeAsync(ms)
    return this.did
  }
}

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

test('the new primary has the label before the old one gives it up', async () => {
  const [old, next] = [new Scene(), new Scene()]
  expect(await old.become('primary', 0)).toEqual(['primary'])
  await next.become('replica', 0)
  await old.become('replica', 0)
  expect(await next.become('primary', 500)).toEqual(['replica', 'primary'])
  expect(old.did).toEqual(['primary'])
  await vi.advanceTimersByTimeAsync(500)
  expect(old.did).toEqual(['primary', 'replica'])
})

test('the old primary keeps the label for as long as the Service needs it', async () => {
  const scene = new Scene()
  scene.replaced = new Promise(resolve => setTimeout(resolve, 20_000))
  await scene.become('primary', 0)
  expect(await scene.become('replica', 19_000)).toEqual(['primary'])
  await vi.advanceTimersByTimeAsync(1000)
  expect(scene.did).toEqual(['primary', 'replica'])
})

test('a handover that is undone changes no label', async () => {
  const scene = new Scene()
  await scene.become('primary', 0)
  await scene.become('replica', 10)
  expect(await scene.become('primary', 5000)).toEqual(['primary'])
})

test('an API that refuses is asked again, for what is true by then', async () => {
  const scene = new Scene()
  scene.answers.push('500', '503')
  await scene.become('replica', 50)
  expect(await scene.become('primary', 5000)).toEqual(['replica: 500', 'replica: 503', 'primary'])
})

test('a change during a slow request follows it; the last word counts', async () => {
  const scene = new Scene()
  scene.hold = new Promise(resolve => setTimeout(resolve, 7500))
  for (const role of ['primary', 'replica', 'primary', 'replica'] as const) await scene.become(role, 2000)
  expect(scene.did).toEqual(['primary', 'replica'])
})

test('a label that was changed from outside comes back within a minute', async () => {
  const scene = new Scene()
  await scene.become('primary', 60_000)
  expect(await scene.become('replica', 70_000)).toEqual(['primary', 'primary', 'replica', 'replica'])
})
