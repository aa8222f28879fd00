/**
 * Which lost writes have been dealt with, as the value of a key: a number of writes from the start of the
 * file, their digest, and, unless all of them are done, a compressed bitmap of those that are.
 */
import { createHash } from 'node:crypto'
import { deflateSync, inflateSync } from 'node:zlib'
import { encodeRequest } from '../../../shared/resp/request.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { count } from '../../core/output/output.ts'
import type { Write } from './lost-file.ts'

export class Progress {
  private readonly writes: readonly Write[]
  private readonly digest = createHash('sha256')
  private readonly bits: Uint8Array
  /** The number of writes in the digest, and of those that are done. */
  private taken = 0
  private done = 0

  /** @throws Mistake if `stored` is not about the start of these writes */
  constructor(writes: readonly Write[], key: string, stored: string | null) {
    this.writes = writes
    this.bits = new Uint8Array(Math.ceil(writes.length / 8))
    if (stored === null) return
    const [number, digest, bitmap] = stored.split(' ')
    const earlier = Number(number)
    this.takeUntil(Math.min(earlier, writes.length))
    if (this.digest.copy().digest('hex') !== digest)
      throw new Mistake(
        `Nothing was changed: up to ${count(earlier, 'write')} of this loss came from ` +
          `${this.taken < earlier ? 'a longer' : 'a different'} file already. To replay this one too, ` +
          `delete the key ${key} and add --start-over; the keys that were replayed then count as changed.`,
      )
    const bits = bitmap === undefined ? null : inflateSync(Buffer.from(bitmap, 'base64'))
    this.mark(writes.filter(write => write.index < earlier && (bits === null || isSet(bits, write))))
  }

  get text(): string {
    const { bits, digest, done, taken } = this
    const bitmap = done < taken ? ` ${deflateSync(bits).toString('base64')}` : ''
    return `${taken} ${digest.copy().digest('hex')}${bitmap}`
  }

  has(write: Write): boolean {
    return isSet(this.bits, write)
  }

  /** None of them may be in that state already. */
  mark(writes: readonly Write[], isDone = true): void {
    this.done += isDone ? writes.length : -writes.length
    for (const { index } of writes) {
      this.bits[index >>> 3]! ^= 1 << (index & 7)
      this.takeUntil(index + 1)
    }
  }

  private takeUntil(end: number): void {
    while (this.taken < end) {
      const { db, request } = this.writes[this.taken++]!
      this.digest.update(encodeRequest([db, ...request]))
    }
  }
}

function isSet(bits: Uint8Array, { index }: Write): boolean {
  return (bits[index >>> 3]! & (1 << (index & 7))) !== 0
}
