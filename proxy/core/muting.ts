/**
 * CLIENT REPLY OFF and SKIP. A server that obeyed them would leave the proxy unable to tell which requests
 * have run. So the server gets CLIENT REPLY ON in their place, and the proxy drops the replies.
 */
import type { ByteQueue } from '../../shared/bytes/byte-queue.ts'
import { latin1, writeLatin1 } from '../../shared/bytes/text.ts'
import { keywordOf } from '../../shared/resp/args.ts'
import type { Notable } from './notable.ts'

const TAIL_BYTES = '$4\r\nSKIP\r\n'.length
const TAIL = /(\$[34]\r\n)?(OFF|SKIP)\r?\n$/i

/**
 * Rewrites such a request, which ends at `end`, in place; a server passes over the blank line that fills it
 * up.
 * @param from the first byte that is not sent yet
 */
export function keepRepliesOn({ buf }: ByteQueue, from: number, end: number): boolean {
  const [tail, length] =
    end - from < TAIL_BYTES ? [] : (TAIL.exec(latin1(buf, end - TAIL_BYTES, TAIL_BYTES)) ?? [])
  if (tail === undefined) return false
  const text = length === undefined ? 'ON' : '$2\r\nON\r\n'
  writeLatin1(buf, end - tail.length, `${text.padEnd(tail.length - 1)}\n`)
  return true
}

export class Muting {
  /** So many of the next replies are dropped. */
  count = 0

  /** A request has its reply. Returns whether that is dropped. */
  drops(request: Notable | undefined, hasSucceeded: boolean): boolean {
    const [sub, word] =
      request?.name === 'CLIENT' && hasSucceeded ? request.words.slice(1, 3).map(keywordOf) : []
    if (sub === 'REPLY') {
      this.count = word === 'ON' ? 0 : Math.max(this.count, word === 'OFF' ? Number.POSITIVE_INFINITY : 1)
      return this.count > 0
    }
    if (request?.name === 'RESET' && this.count > 1) this.count = 0
    if (this.count === 0) return false
    this.count--
    return request?.kind !== 'subscription' || !hasSucceeded
  }
}
