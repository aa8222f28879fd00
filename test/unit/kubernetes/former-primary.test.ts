/* A replica that replaces a primary removes the label of the former primary if its pod cannot do so. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { FormerPrimary } from '../../../cli/kubernetes/former-primary.ts'
import type { Peer } from '../../../shared/io/net/conversation.ts'

const domain = '.data.default.svc'
const former: Peer = { host: `cache-0${domain}`, port: 6379 }

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** The requests to the API, by its replies and by whether the former primary responds. */
function scene({ alive = false, api = [] as (string | null)[] } = {}) {
  const asked: string[] = []
  const keeper = new FormerPrimary(
    { name: 'cache-1', host: `cache-1${domain}` },
    {
      takeLabel: async pod => {
        asked.push(pod)
        return api.shift() ?? null
      },
      answers: async () => alive,
      sleep: ms => new Promise(resolve => setTimeout(resolve, ms)),
      log: () => {},
    },
  )
  const become = (role: 'primary' | 'replica', follows: Peer | null = null) => keeper.hear({ role, follows })
  return { asked, become }
}

test('one that does not answer loses its label, however often the API refuses', async () => {
  const { asked, become } = scene({ api: ['500', 'connect ECONNREFUSED'] })
  become('replica', former)
  become('primary')
  await vi.runAllTimersAsync()
  expect(asked).toEqual(['cache-0', 'cache-0', 'cache-0'])
})

test('a pod that is gone has no label', async () => {
  const { asked, become } = scene({ api: ['404 pods "cache-0" not found'] })
  become('replica', former)
  become('primary')
  await vi.runAllTimersAsync()
  expect(asked).toEqual(['cache-0'])
})

test('one that answers labels itself', async () => {
  const { asked, become } = scene({ alive: true })
  become('replica', former)
  become('primary')
  await vi.runAllTimersAsync()
  expect(asked).toEqual([])
})

test('a primary that is one no more takes no label', async () => {
  const { asked, become } = scene({ api: ['500'] })
  become('replica', former)
  become('primary')
  await vi.advanceTimersByTimeAsync(1010)
  become('replica', { host: `cache-2${domain}`, port: 6379 })
  await vi.runAllTimersAsync()
  expect(asked).toEqual(['cache-0'])
})

test('neither a primary from the start nor one that followed a server elsewhere has a former one here', async () => {
  const { asked, become } = scene()
  become('primary')
  become('replica', { host: 'redis.example', port: 6379 })
  become('primary')
  await vi.runAllTimersAsync()
  expect(asked).toEqual([])
})
