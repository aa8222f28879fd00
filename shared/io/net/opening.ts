/**
 * Tells an encrypted link from a plain client on the same port, by the first bytes. It only peeks at them, so
 * whichever loop or thread serves the socket afterwards finds it unread.
 */
import type { Socket } from 'node:net'
import { peek } from '../libc.ts'
import { own } from '../loop/own-loop.ts'
import { LINK_ANSWER, LINK_QUESTION } from '../tls/link-key.ts'
import { descriptorOf } from './socket-handle.ts'

/** The type of a TLS record with a handshake. No request of RESP begins with it. */
export const HANDSHAKE = 0x16
/** Without our event loop, a silent socket is looked at ever less often, up to this pause. */
const PAUSE_MAX_MS = 128

const first = Buffer.alloc(LINK_QUESTION.length)

/** `question` has been answered, and that socket closed. A peer that stays silent or leaves is `plain`. */
export type Opening = 'encrypted' | 'plain' | 'question'

/**
 * Calls `done` once, perhaps at once, unless the function that it returns is called first.
 * @param raw paused, and unread
 */
export function awaitOpening(raw: Socket, withinMs: number, done: (opening: Opening) => void): () => void {
  const fd = descriptorOf(raw)
  const endMs = performance.now() + withinMs
  let timer: NodeJS.Timeout | undefined
  let isWatched = false
  const cancel = (): void => {
    clearTimeout(timer)
    if (isWatched) own.loop!.unwatch(fd)
    isWatched = false
  }
  const look = (pauseMs: number): void => {
    const n = peek(fd, first)
    const leftMs = endMs - performance.now()
    if (n !== null || leftMs <= 0) {
      cancel()
      return done(judge(raw, n ?? 0))
    }
    isWatched ||= own.loop?.watch(fd, { readable: () => look(0) }) ?? false
    clearTimeout(timer)
    timer = setTimeout(look, isWatched ? leftMs : pauseMs, Math.min(2 * pauseMs, PAUSE_MAX_MS)).unref()
  }
  look(1)
  return cancel
}

function judge(raw: Socket, n: number): Opening {
  if (n > 0 && first[0] === HANDSHAKE) return 'encrypted'
  if (first.toString('latin1', 0, n) !== LINK_QUESTION) return 'plain'
  // Closing a socket with unread bytes would reset the connection, and might drop the answer.
  raw.on('error', () => {}).once('data', () => raw.end(LINK_ANSWER, () => raw.destroy()))
  raw.resume()
  return 'question'
}
