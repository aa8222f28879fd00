/** Reads collections from DUMP payloads into a detached record. One object serves a whole keyspace. */
import type { Allowance } from '../../memory/allowance.ts'
import type { Limits } from '../../values/limits.ts'
import type { Values } from '../../values/values.ts'
import { readDumpPayload } from '../dump-payload.ts'
import { RdbError } from '../rdb-error.ts'
import { ValueBuilder, type Workbench } from './build-value.ts'
import type { RdbTypeCodec } from './rdb-codec.ts'
import { valueCodecs } from './value-codecs.ts'

export class PayloadReader {
  /** Builds the value; available to other code between two payloads. */
  readonly builder: ValueBuilder
  private readonly codecs: ReadonlyMap<number, RdbTypeCodec>

  constructor(bench: Workbench, values: Values, limits: Limits) {
    this.builder = new ValueBuilder(bench, values, limits)
    this.codecs = valueCodecs(this.builder, () => {})
  }

  /**
   * Reads the value of a verified payload `bytes[off, off + len)` with this type byte into the workbench, for
   * a key and with an expiry (ms since 1970; -1 for none).
   * @throws RdbError when the value is corrupt, truncated or of a type that we do not support; the workbench
   * is then empty
   * @throws NoRoom likewise
   */
  read(
    type: number,
    bytes: Uint8Array,
    off: number,
    len: number,
    key: Uint8Array,
    expireAtMs: number,
    allowance: Allowance | null = null,
  ): void {
    const codec = this.codecs.get(type)
    if (codec === undefined) {
      const name = bytes[off]!
      throw new RdbError(`unknown type ${name} of a value`, 0, 'type', `Unknown RDB encoding type ${name}`)
    }
    const run = codec.open({ type, key, expireAtMs, idleSeconds: -1, freq: -1 })
    let whole = false
    try {
      whole = readDumpPayload(bytes, off, len, cursor => {
        cursor.allowance = allowance
        return run.advance(cursor)
      })
    } finally {
      if (!whole) this.builder.discard()
    }
  }
}
