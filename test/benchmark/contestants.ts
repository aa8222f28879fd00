// The two servers that are compared, and the questions that both are asked in the same way.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Arg } from '../support/raw-client.ts'
import { plain } from '../support/reply.ts'
import { type ServerProcess, startHoldfast, startRedis } from '../support/server-process.ts'

export interface Contestants {
  redis: ServerProcess
  holdfast: ServerProcess
}

export async function startBoth(args: readonly string[] = []): Promise<Contestants> {
  return { redis: await startRedis({ args }), holdfast: await startHoldfast({ args }) }
}

export async function stopBoth({ redis, holdfast }: Contestants): Promise<void> {
  await redis.stop()
  await holdfast.stop()
}

/** Both servers; the first one changes from round to round. */
export function inTurn({ redis, holdfast }: Contestants, round: number): ServerProcess[] {
  return round % 2 === 0 ? [redis, holdfast] : [holdfast, redis]
}

/** One request on a connection of its own; an error reply is thrown. */
export async function ask(server: ServerProcess, ...request: Arg[]): Promise<string> {
  const reply = plain(await server.send(...request))
  if (reply instanceof Error) throw reply
  return String(reply)
}

/** A numeric field of INFO, such as used_memory. */
export async function info(server: ServerProcess, field: string): Promise<number> {
  const text = String(plain(await server.send('INFO')))
  return Number(new RegExp(`^${field}:(\\d+)`, 'm').exec(text)?.[1])
}

const patienceMs = 60_000
const pollMs = 100

/** Waits until a numeric field of INFO has an accepted value. */
export async function untilInfo(
  server: ServerProcess,
  field: string,
  accept: (value: number) => boolean,
  patience = patienceMs,
): Promise<void> {
  const deadline = performance.now() + patience
  for (;;) {
    const value = await info(server, field)
    if (accept(value)) return
    if (performance.now() > deadline) throw new Error(`${field} is ${value} in the end`)
    await sleep(pollMs)
  }
}

/** Waits until at most this many bytes are in use. */
export function untilFreed(server: ServerProcess, bytes: number): Promise<void> {
  return untilInfo(server, 'used_memory', used => used <= bytes)
}
