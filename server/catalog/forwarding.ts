/** A change's way to the primary, and its reply, which waits until the change has come back in the stream. */
import { assert } from '../../shared/bytes/assert.ts'
import type { ServerContext } from '../engine/context.ts'
import type { Wait } from '../engine/waiting/wait.ts'
import { NO_ANSWER } from '../peers/links.ts'
import type { Local } from '../peers/local.ts'
import { type Answer, isRefusal } from '../peers/peers.ts'

/** Gets the error, or null. */
export type Done = (error: string | null) => void

export const NEW_PRIMARY = 'TRYAGAIN The primary has changed meanwhile'

/** The longest that a reply waits for a replica's own stream, and how often that is looked at. */
const STREAM_MS = 1000
const LOOK_MS = 2

/**
 * Answers the running command when `work` is done, at once or later. Inside a transaction it does not wait.
 * @param result null for OK, or an integer, or a bulk string
 */
export function replyAfter(
  ctx: ServerContext,
  work: (done: Done) => void,
  result: () => string | number | null = () => null,
): void {
  const { reply, engine } = ctx
  let early: string | null | undefined
  let wait: Wait | undefined
  work(error => {
    assert(early === undefined, 'a change has one outcome')
    early = error
    if (wait === undefined) return
    if (error !== null) return engine.waiting.report(wait, error)
    const value = result()
    const bytes =
      typeof value === 'string' ? `$${value.length}\r\n${value}` : value === null ? '+OK' : `:${value}`
    engine.waiting.finish(wait, `${bytes}\r\n`)
  })
  if (typeof early === 'string') return reply.error(early)
  if (early === undefined && ctx.mayWait()) {
    wait = ctx.waitForOutcome()
    return
  }
  const value = result()
  if (value === null) reply.ok()
  else if (typeof value === 'number') reply.integer(value)
  else reply.bulkText(value)
}

/**
 * On a replica that has passed a change on: takes the primary's answer, the offset of its log.
 * @param explain makes a sentence of an error that says nothing about the change
 */
export function afterForwarding(
  local: Local,
  answer: Answer<number>,
  explain: (error: string) => string,
  done: Done,
): void {
  if ('value' in answer) awaitStream(local, answer.value, local.now() + STREAM_MS, done)
  else if (answer.error.startsWith(NO_ANSWER)) done(`MASTERDOWN ${explain(answer.error)}`)
  else done(isRefusal(answer.error) ? `ERR ${explain(answer.error)}` : answer.error)
}

function awaitStream(local: Local, offset: number, deadline: number, done: Done): void {
  if (local.server.replicationLog.end >= offset || local.now() >= deadline) done(null)
  else local.after(LOOK_MS, () => awaitStream(local, offset, deadline, done))
}
