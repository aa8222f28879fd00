// IDs of streams as replies: the cached text of one ID never appears in another.
import { array, assert, bigInt, constantFrom, oneof, property, tuple } from 'fast-check'
import { describe, expect, it } from 'vitest'
import { replyId } from '../../../server/values/stream/reply-id.ts'
import { StreamId } from '../../../server/values/stream/stream-id.ts'
import { ReplyWriter } from '../../../shared/resp/reply-writer.ts'

const reply = new ReplyWriter({
  flush: buf => buf,
  piece() {},
})

/** Values at which the number of digits, the words or the precision of milliseconds changes. */
const edge = constantFrom(0n, 10_000n, 100_000n, 1_700_000_000_000n, 2n ** 32n, 2n ** 33n, 2n ** 53n)
const near = tuple(edge, bigInt(-20_000n, 20_000n)).map(([at, step]) => BigInt.asUintN(64, at + step))
const sequence = oneof(constantFrom(0n, 9n, 10n, 2n ** 64n - 1n), bigInt(0n, 2n ** 64n - 1n))

describe('the ID of a stream', () => {
  it('is replied as it is, whichever came before', async () => {
    const id = new StreamId()
    await assert(
      property(array(tuple(near, sequence), { minLength: 2 }), ids => {
        for (const [ms, seq] of ids) {
          id.setBigInts(ms, seq)
          const from = reply.pos
          replyId(reply, id)
          const text = `${ms}-${seq}`
          const said = Buffer.from(reply.buf.subarray(from, reply.pos)).latin1Slice()
          expect(said).toBe(`$${text.length}\r\n${text}\r\n`)
          reply.spill()
        }
      }),
      { numRuns: 500 },
    )
  })
})
