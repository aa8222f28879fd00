/*
 * The processes of server-process.ts for a test file: when a test fails, their output since the last failure
 * is printed, and when the file ends, all of them are stopped.
 */
import { afterAll, afterEach, test } from 'vitest'
import { running, stopAll } from './server-process.ts'

export {
  type ProcessOptions,
  removeDirectory,
  ServerProcess,
  startHoldfast,
  startProxy,
  startRedis,
  startSentinel,
  startServer,
  startShardProxy,
} from './server-process.ts'

const leaveOut = Object.assign((): void => {}, { each: () => leaveOut })

/** `test`, for what cannot pass a proxy, such as a change of role. With PROXY it declares nothing. */
export const direct = process.env.PROXY ? leaveOut : test

/** The same with PROXY=shards, for what needs one server's files or connections, or could not see a refusal. */
export const unsharded = process.env.PROXY === 'shards' ? leaveOut : test

const shownChars = 6000

afterEach(({ task }) => {
  if (task.result?.state !== 'fail') return
  for (const server of running) {
    const news = server.takeNews().slice(-shownChars)
    if (server.isRunning && news === '') continue
    const kind = server.sentinel ? 'sentinel' : 'server'
    const state = server.isRunning ? '' : `, ended with ${server.exitCode}`
    console.log(`--- ${server.maker} ${kind} on port ${server.port}${state}, printed:\n${news}`)
  }
})

afterAll(stopAll)
