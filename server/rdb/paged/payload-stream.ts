/** Builds a paged value from a payload of DUMP that arrives in chunks, which may end anywhere. */

import { Crc64 } from '../../../shared/bytes/crc64.ts'
import type { Allowance } from '../../memory/allowance.ts'
import { NoRoom } from '../../memory/reserve.ts'
import { LARGE } from '../../values/value-owner.ts'
import { dumpVersion, FOOTER, verifyDumpPayload, WRONG_FOOTER } from '../dump-payload.ts'
import { RdbError } from '../rdb-error.ts'
import { isKnownForm } from '../rdb-format.ts'
import type { ValueBuilder } from '../read/build-value.ts'
import type { RdbValueRun } from '../read/rdb-codec.ts'
import { RdbCursor, SHORT } from '../read/rdb-cursor.ts'
import { pagedCodecs } from './read-paged.ts'

const NOT_PAGED = 'only JSON, filters, sketches, vector sets, arrays and time series can come in chunks'

export class PayloadStream {
  /** The bytes of the arena that the value has so far. */
  footprint = 0
  /** Whether the value was given up for lack of memory. */
  lacksRoom = false
  private readonly builder: ValueBuilder
  private readonly key: Uint8Array
  private readonly cursor = new RdbCursor()
  private readonly crc = new Crc64()
  /** The last bytes, which are not read: they may be the footer. */
  private tail: Uint8Array = new Uint8Array(0)
  private typeByte = -1
  private run: RdbValueRun | null = null
  private isComplete = false
  private damage: string | null = null

  constructor(builder: ValueBuilder, key: Uint8Array) {
    this.builder = builder
    this.key = key
  }

  /** Only `finish` tells of damage. As in RESTORE, bytes between the value and the footer are ignored. */
  push(chunk: Uint8Array, allowance: Allowance | null = null): void {
    this.cursor.allowance = allowance
    const bytes = Buffer.concat([this.tail, chunk])
    const length = Math.max(0, bytes.length - FOOTER)
    this.tail = bytes.subarray(length)
    this.crc.update(bytes, 0, length)
    if (this.isComplete || this.damage !== null || !this.cursor.append(bytes, 0, length)) return
    try {
      this.isComplete = (this.run ??= this.open()).advance(this.cursor)
    } catch (error) {
      if (error === SHORT) this.cursor.rewind()
      else if (error instanceof RdbError || error instanceof NoRoom) this.damage = error.message
      else throw error
      this.lacksRoom = error instanceof NoRoom
    }
    if (this.damage !== null) this.builder.discard()
    this.measure()
  }

  /** After the last chunk: the error reply, or null if the builder's workbench has the value. */
  finish(checksum: boolean): string | null {
    const { crc, tail } = this
    if (!verifyDumpPayload(tail, 0, tail.length, false)) return WRONG_FOOTER
    crc.update(tail, 0, 2)
    if (checksum && !crc.matches(tail, 2)) return WRONG_FOOTER
    const isKnown = isKnownForm(this.typeByte, dumpVersion(tail, 0, FOOTER))
    if (this.isComplete && isKnown) return null
    if (this.lacksRoom) return this.damage
    return `ERR Bad data format: ${this.damage ?? (this.isComplete ? NOT_PAGED : 'the value is cut short')}`
  }

  /** Frees the value, complete or not. */
  discard(): void {
    if (this.isComplete) this.builder.bench.discard()
    else this.builder.discard()
  }

  private open(): RdbValueRun {
    const { builder, cursor, key } = this
    const type = (this.typeByte = cursor.byte())
    cursor.commit()
    const codec =
      pagedCodecs(builder, () => {}).get(type) ?? cursor.fail(`the type ${type} (${NOT_PAGED})`, 0)
    return codec.open({ type, key, expireAtMs: -1, idleSeconds: -1, freq: -1 })
  }

  private measure(): void {
    const { bench, isBuilding, values } = this.builder
    const hasBlocks = (this.isComplete || isBuilding) && (bench.records.meta & LARGE) !== 0
    this.footprint = hasBlocks ? values.blocks.openValue(bench).footprint : 0
  }
}
