/** The interface between the RDB reader and the readers of values. */
import type { FieldNames } from './field-names.ts'
import type { RdbCursor } from './rdb-cursor.ts'

/** The entry whose value a codec is about to read. `key` is a copy that the codec may keep. */
export interface RdbEntry {
  readonly type: number
  readonly key: Uint8Array
  readonly expireAtMs: number
  readonly idleSeconds: number
  readonly freq: number
  /** It has the mark of BLESS, which no payload has. */
  readonly isBlessed?: boolean
  /** The hash templates of its file, by ID; a payload has none. */
  readonly templates?: ReadonlyMap<number, FieldNames>
}

/** Reads one value. May be suspended between elements, after `cursor.commit()`. */
export interface RdbValueRun {
  /**
   * Continues to read; returns whether the value is complete. If bytes are missing, the cursor throws through
   * this method, which is later called again with the cursor at the last commit.
   */
  advance(cursor: RdbCursor): boolean
}

/** Reads values of one type byte; the codec passes complete values to a handler of its own. */
export interface RdbTypeCodec {
  open(entry: RdbEntry): RdbValueRun
  /** For the values of modules: whether it reads the type and version with this ID. */
  takesModule?(id: bigint): boolean
}

export type Codecs = Iterable<readonly [typeByte: number, codec: RdbTypeCodec]>
