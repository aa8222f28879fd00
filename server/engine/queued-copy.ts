/**
 * The copies of requests that wait for EXEC. A script's writes reach replicas and the append only file as one
 * transaction, so a queue can have many millions. The later ones lie side by side in buffers, and take a
 * tenth as much of the heap.
 */
import { copyBytes } from '../../shared/bytes/copy.ts'
import type { Queued } from '../../shared/client/client.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import { Args } from '../../shared/resp/args.ts'

const PACKED_FROM = 256
const BUFFER_BYTES = 64 * 1024
const WORD = 4

/** In `buf`: the number of arguments, then each with its length. */
class PackedRequest implements Queued {
  readonly entry: CommandEntry
  readonly buf: Buffer
  readonly end: number
  private readonly start: number

  constructor(entry: CommandEntry, args: Args, buf: Buffer, start: number) {
    let at = buf.writeInt32LE(args.argc, start)
    for (let i = 0; i < args.argc; at += args.len[i++]!) {
      at = buf.writeInt32LE(args.len[i]!, at)
      copyBytes(args.buf, args.off[i]!, buf, at, args.len[i]!)
    }
    this.entry = entry
    this.buf = buf
    this.start = start
    this.end = at
  }

  get args(): Args {
    const { buf, start } = this
    const args = new Args(buf.readInt32LE(start))
    args.buf = buf
    args.argc = args.off.length
    for (let i = 0, at = start + WORD; i < args.argc; at += WORD + args.len[i++]!) {
      args.len[i] = buf.readInt32LE(at)
      args.off[i] = at + WORD
    }
    return args
  }
}

/** Whether it has begun to fill a buffer, which a request of another kind would end. */
export function isPacking(queue: readonly Queued[]): boolean {
  return queue.at(-1) instanceof PackedRequest
}

/** Adds a copy of a request to a queue. */
export function pushCopy(queue: Queued[], entry: CommandEntry, args: Args): void {
  const most = args.extent() + WORD * (args.argc + 1)
  const last = queue.at(-1)
  if (queue.length < PACKED_FROM) queue.push({ entry, args: args.clone() })
  else if (last instanceof PackedRequest && last.end + most <= last.buf.length)
    queue.push(new PackedRequest(entry, args, last.buf, last.end))
  else queue.push(new PackedRequest(entry, args, Buffer.allocUnsafeSlow(Math.max(most, BUFFER_BYTES)), 0))
}
