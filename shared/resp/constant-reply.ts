/** Replies that never change are encoded once for each protocol, when they are first asked for. */
import { viewedBuffer } from '../bytes/view.ts'
import { ReplyWriter } from './reply-writer.ts'

type Write<Subject> = (reply: ReplyWriter, subject: Subject) => void

const PIECE_BYTES = 4096

/** `write` must depend on nothing but the identity of its subject and the protocol, and write no error. */
export function constantReply<Subject extends object>(write: Write<Subject>): Write<Subject> {
  const resp2 = new WeakMap<Subject, Uint8Array>()
  const resp3 = new WeakMap<Subject, Uint8Array>()
  return (reply, subject) => {
    const known = reply.resp3 ? resp3 : resp2
    let bytes = known.get(subject)
    if (bytes === undefined) {
      bytes = encode(write, subject, reply.resp3)
      known.set(subject, bytes)
    }
    reply.raw(bytes)
  }
}

function encode<Subject>(write: Write<Subject>, subject: Subject, resp3: boolean): Uint8Array {
  const pieces: Uint8Array[] = []
  const flush = (buf: Uint8Array, start: number, end: number): Uint8Array => {
    pieces.push(Buffer.from(buf.subarray(start, end)))
    return buf
  }
  const writer = new ReplyWriter({ piece: () => {}, flush }, viewedBuffer(PIECE_BYTES))
  writer.resp3 = resp3
  write(writer, subject)
  writer.spill()
  // A part of Node's pool would keep all of it alive.
  const bytes = viewedBuffer(writer.made)
  bytes.set(Buffer.concat(pieces))
  return bytes
}
