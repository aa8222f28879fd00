/**
 * A short log names few of a snapshot's keys. The strings that it does not name need no server: they go from
 * the snapshot straight to the result, which saves most of the time and memory of a replay.
 */
import type { Engine } from '../../../server/engine/engine.ts'
import { unwrapOptional } from '../../../server/log/optional-commands.ts'
import { AofReader } from '../../../server/persistence/aof/aof-reader.ts'
import { RdbLoader } from '../../../server/persistence/rdb-loader.ts'
import { TYPE_STRING } from '../../../server/rdb/rdb-format.ts'
import type { ByteSlice } from '../../../server/rdb/read/rdb-cursor.ts'
import type { RdbWriter } from '../../../server/rdb/write/rdb-writer.ts'
import { hashBytes } from '../../../shared/bytes/hash.ts'
import { flagBit } from '../../../shared/command/entry.ts'
import { FoundKeys } from '../../../shared/command/found-keys.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { KeyFilter } from '../../core/files/key-filter.ts'

/** A logged key takes more than this many bytes, so most places of the table stay free. */
const LOG_BYTES_PER_PLACE = 8
const PLACES_MIN = 1024

/** Whether a key goes into the result. It is asked once for each. */
export type Takes = (db: number, bytes: Uint8Array, off: number, len: number) => boolean

export interface Bypass {
  readonly writer: RdbWriter
  readonly takes: Takes
  /** Those that have been written. */
  keys: number
}

/** Holds for each key that the log reads or changes, and for some others. Null if that may be any key. */
export function keysNamedIn(engine: Engine, log: readonly Uint8Array[]): KeyFilter | null {
  const wanted = PLACES_MIN + log.reduce((sum, { length }) => sum + length, 0) / LOG_BYTES_PER_PLACE
  const places = new Uint8Array(2 ** Math.ceil(Math.log2(wanted)))
  const placeOf = (bytes: Uint8Array, off: number, len: number) =>
    hashBytes(bytes, off, len) & (places.length - 1)
  const found = new FoundKeys()
  let isKnown = true
  const takeCommand = (logged: Args): void => {
    const args = unwrapOptional(logged)
    const entry = engine.find(args)
    if (entry === null || (entry.flags & flagBit.no_mandatory_keys) !== 0) isKnown = false
    else if ((entry.flags & flagBit.write) !== 0 && !entry.name.startsWith('function|')) {
      isKnown &&= entry.keys.find(args, found) && found.count > 0 && !entry.keys.isIncomplete
      for (let i = 0; isKnown && i < found.count; i++)
        places[placeOf(args.buf, args.off[found.at[i]!]!, args.len[found.at[i]!]!)] = 1
    }
  }
  const reader = new AofReader({ done: false, takeCommand, takeAnnotation() {} })
  for (const bytes of log) reader.push(bytes, bytes.length)
  return isKnown ? (bytes, off, len) => places[placeOf(bytes, off, len)] === 1 : null
}

export class BypassingLoader extends RdbLoader {
  private readonly bypass: Bypass
  private readonly isNamed: KeyFilter
  private selected = 0

  constructor({ server }: Engine, bypass: Bypass, isNamed: KeyFilter) {
    super(server, server.keyspace.databases, { dropExpired: false })
    this.bypass = bypass
    this.isNamed = isNamed
  }

  override selectDb(db: number): void {
    super.selectDb(db)
    this.selected = db
    this.bypass.writer.selectDb(db)
  }

  override resizeDb(): void {}

  override string(
    key: ByteSlice,
    value: ByteSlice,
    expireAtMs: number,
    _idleSeconds: number,
    _freq: number,
    isBlessed: boolean,
  ): void {
    const { writer, takes } = this.bypass
    if (isBlessed || this.isNamed(key.bytes, key.off, key.len))
      return super.string(key, value, expireAtMs, -1, -1, isBlessed)
    if (!takes(this.selected, key.bytes, key.off, key.len)) return
    if (expireAtMs >= 0) writer.expireMs(expireAtMs)
    writer.key(TYPE_STRING, key.bytes, key.off, key.len)
    writer.string(value.bytes, value.off, value.len)
    this.bypass.keys++
  }
}
