/** Digests of values, as in `holdfast verify`: of a payload of DUMP, or of what a reader finds. */
import { digestForm } from '../../../server/digest/digest-image.ts'
import { type Digest, digestText, Sum } from '../../../server/digest/hasher.ts'
import { Keyspace } from '../../../server/keyspace/keyspace.ts'
import {
  dumpType,
  readDumpString,
  unsupportedType,
  verifyDumpPayload,
} from '../../../server/rdb/dump-payload.ts'
import { RdbError } from '../../../server/rdb/rdb-error.ts'
import { TYPE_STRING } from '../../../server/rdb/rdb-format.ts'
import type { Image } from '../../../server/rdb/write/image.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import { Xxh3 } from '../../../shared/bytes/xxh3.ts'
import { systemRandom } from '../../../shared/io/system.ts'
import { sizeArenas } from '../../core/files/arena-size.ts'
import type { Receiver } from './readers/run.ts'
import { ABSENT, NEVER } from './whole.ts'

const NO_NAME = new Uint8Array(0)
/** Fields that expire within this time may do so while their hash is read. */
const SOON_MS = 3_600_000
const VECTOR_TOLERANCE = 1e-5

let keyspace: Keyspace | undefined
let scratch = viewedBuffer(1024)
const xxh3 = new Xxh3()

/** Puts a text at the start of `scratch`, and returns that. */
function bytesOf(text: string): Uint8Array {
  if (text.length > scratch.length) scratch = viewedBuffer(text.length + (text.length >>> 3))
  scratch.latin1Write(text)
  return scratch
}

function hashOf(text: string): Digest {
  xxh3.hash(bytesOf(text), 0, text.length)
  return xxh3
}

export class PayloadDigests {
  private readonly image: Image
  private last = ''

  /** Fields that expire up to `now` do not count. */
  constructor(now: number) {
    if (keyspace === undefined) sizeArenas()
    keyspace ??= new Keyspace(1, systemRandom)
    const add = (_id: Digest, _db: number, _name: unknown, digest: Digest): void => {
      this.last = digestText(digest)
    }
    this.image = digestForm({ wants: () => true, add }, now)(keyspace.values)
  }

  /** Null for a format that Holdfast cannot read; '' for a hash whose fields have all expired. */
  of(payload: string): string | null {
    const { detached, payloads } = keyspace!
    const [bytes, { length }] = [bytesOf(payload), payload]
    if (!verifyDumpPayload(bytes, 0, length, false) || unsupportedType(bytes, 0, length) !== null) return null
    const type = dumpType(bytes, 0, length)
    try {
      if (type === TYPE_STRING) return `=${readDumpString(bytes, 0, length).text()}`
      payloads.read(type, bytes, 0, length, NO_NAME, -1)
    } catch (error) {
      if (error instanceof RdbError) return null
      throw error
    }
    this.last = ''
    this.image.head(detached.records, -1, -1)
    this.image.write(detached)
    detached.discard()
    while (keyspace!.reclaim());
    return this.last
  }
}

/** It does not depend on the pieces in which the value comes. */
export class ValueDigest implements Receiver {
  readonly key: string
  expiry: string = ABSENT
  failure: string | null = null
  lacking: string | null = null
  private readonly soon: number
  private readonly sum = new Sum()
  /** Of the fields that expire soon, by the second. */
  private fleeting: Map<number, Sum> | undefined
  /** For each vector a weighted sum of its components, and its length. */
  private readonly vectors: number[] = []
  private position = 0

  constructor(key: string, now: number) {
    this.key = key
    this.soon = now + SOON_MS
  }

  command(command: string, args: string[], compared: string[] = args): void {
    this.sum.add(
      hashOf(`${this.position++} ${command} ${compared.map(({ length }) => length)} ${compared.join('')}`),
    )
  }

  elements(command: string, items: string[]): void {
    for (const item of items) this.sum.add(hashOf(`${this.position++} ${command} ${item}`))
  }

  bytes(text: string): void {
    this.elements('APPEND', [text])
  }

  members(command: string, items: string[], width: number, expiries?: string[]): void {
    for (let at = 0; at < items.length; at += width) {
      const [name, time] = [items[at]!, expiries?.[at / width] ?? NEVER]
      this.sumFor(time).add(
        hashOf(`${command}${time} ${name.length} ${name}${width > 1 ? items[at + 1] : ''}`),
      )
    }
  }

  vector(components: string[]): void {
    const numbers = components.map(Number)
    this.vectors.push(
      numbers.reduce((sum, n, at) => sum + n * Math.sin(1 + at * at), 0),
      Math.sqrt(numbers.reduce((sum, n) => sum + n * n, 0)),
    )
  }

  lacks(what: string): void {
    this.lacking = what
  }

  end(expiry: string): void {
    this.expiry = expiry
  }

  fail(reason: string): void {
    this.failure = reason
  }

  /** Without the fields that expire up to `now`; '' if nothing is left. */
  textAt(now: number): string {
    const sums = [this.sum, ...[...(this.fleeting ?? [])].filter(([ms]) => ms > now).map(([, sum]) => sum)]
    if (this.expiry === ABSENT || sums.every(({ count }) => count === 0)) return ''
    const total = new Sum()
    for (const sum of sums) total.add(sum)
    return `${total.high} ${total.low}`
  }

  hasVectorsOf({ vectors }: ValueDigest): boolean {
    return this.vectors.every((n, at) => Math.abs(n - vectors[at]!) <= VECTOR_TOLERANCE * vectors[at | 1]!)
  }

  private sumFor(time: string): Sum {
    if (time === NEVER || Number(time) > this.soon) return this.sum
    this.fleeting ??= new Map()
    return this.fleeting.getOrInsertComputed(Number(time) - (Number(time) % 1000), () => new Sum())
  }
}
