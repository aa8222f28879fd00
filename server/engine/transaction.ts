/** The queue of a transaction. */

import { viewedBuffer } from '../../shared/bytes/view.ts'
import { type Client, clientState, type Queued } from '../../shared/client/client.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import { Args } from '../../shared/resp/args.ts'
import { isPacking, pushCopy } from './queued-copy.ts'
import type { Server } from './server.ts'

/**
 * Allocating the copy of a request costs more than most commands, so the copies of short requests are used
 * again. Only the first ones of a queue take such a copy, which bounds the room that they leave unused. Our
 * primary's queue may take all: behind a proxy, each of its batches is a transaction.
 */
const SPARE_BYTES = 512
const SPARES_PER_QUEUE = 16
const SPARES_MAX = 1024

/** EXEC will refuse the transaction of a client with one of these states. */
export const DOOMED: number = clientState.dirtyExec | clientState.dirtyCas

const spares: Args[] = []

/** Keeps a request for EXEC. It counts against client-query-buffer-limit, unless our primary sent it. */
export function enqueue(client: Client, entry: CommandEntry, args: Args): void {
  const queue = client.queue!
  const isShort = args.end > args.start && args.end - args.start <= SPARE_BYTES
  const isSpare = isShort && !isPacking(queue) && queue.length < sparesFor(client)
  if (isSpare) queue.push({ entry, args: args.copyTo(spares.pop() ?? newSpare()) })
  else pushCopy(queue, entry, args)
  if (!client.has(clientState.master)) client.parser.queued += args.extent()
}

function sparesFor(client: Client): number {
  return client.has(clientState.master) ? SPARES_MAX : SPARES_PER_QUEUE
}

function newSpare(): Args {
  const args = new Args()
  args.buf = viewedBuffer(SPARE_BYTES)
  return args
}

/** The commands of a queue have run, and nothing refers to their arguments any more. */
export function recycle(client: Client, queue: readonly Queued[]): void {
  for (let i = Math.min(queue.length, sparesFor(client), SPARES_MAX - spares.length) - 1; i >= 0; i--) {
    const { args } = queue[i]!
    // Only a spare that is in use has original bytes.
    if (args.end > 0) spares.push(args)
    args.end = 0
  }
}

/** The end of a transaction, run or not: no queue, no watched keys. */
export function endTransaction(server: Server, client: Client): void {
  client.queue = null
  client.parser.queued = 0
  client.clear(clientState.multi | clientState.dirtyCas | clientState.dirtyExec)
  server.watches.drop(client)
}
