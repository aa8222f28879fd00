/**
 * State of a stream that its RDB type has no place for. It follows the value, in files and in payloads, as
 * auxiliary fields named `holdfast-stream`: other servers ignore unknown fields, and bytes after the value of
 * a payload. Each field holds whole records, which are a tag and RDB's primitives. Nothing is written for a
 * stream that has no such state.
 *
 * A reader refuses an unknown tag, so further records need a field of another name.
 */
import { copyOf } from '../../../shared/bytes/text.ts'
import type { RdbWriter } from '../write/rdb-writer.ts'

export const EXTRAS = 'holdfast-stream'

export const extra = {
  /** IDMP-DURATION, IDMP-MAXSIZE. Precedes all remembered IDs. */
  settings: 1,
  /** XNACK was used. */
  usedNack: 2,
  /** A name: the next three kinds of records concern this group. */
  group: 3,
  /** A consumer's name, and when it was active. */
  active: 4,
  /** An ID: this pending entry is the next of the released ones. */
  released: 5,
  /** The consumer with an empty name only stood in for those. */
  standIn: 6,
  /** A name: the producer of the remembered IDs that follow. */
  producer: 7,
  /** An idempotent ID, and the ID of its entry. */
  remembered: 8,
  /** Numbers of IDs ever added, and of duplicates. Follows all remembered IDs. */
  counts: 9,
} as const

/** A field ends after the record with which it has this many bytes. */
const FIELD_BYTES = 32 * 1024

/** Collects records while a value is written, and writes them after it. */
export class ExtrasWriter {
  private readonly writer: RdbWriter
  /** Made when it is first needed: it has a large buffer. */
  private records: RdbWriter | null = null
  /** The current field: its pieces, and where it began in `records`. */
  private pieces: Uint8Array[] = []
  private begin = 0
  private readonly fields: Uint8Array[] = []

  constructor(writer: RdbWriter) {
    this.writer = writer
  }

  /** Begins a record; the caller writes the rest of it to the returned writer. */
  record(tag: (typeof extra)[keyof typeof extra]): RdbWriter {
    this.records ??= this.writer.sibling((chunk, length) => this.pieces.push(copyOf(chunk, 0, length)))
    if (this.records.bytesWritten - this.begin >= FIELD_BYTES) this.endField()
    this.records.byte(tag)
    return this.records
  }

  /** Writes the complete fields; the value must have ended. */
  writeSome(): void {
    const { writer, fields } = this
    for (const field of fields) {
      writer.beginAux(EXTRAS)
      writer.string(field, 0, field.length)
    }
    fields.length = 0
  }

  /** Writes all records. */
  end(): void {
    this.endField()
    this.writeSome()
  }

  private endField(): void {
    const { records } = this
    if (records === null || records.bytesWritten === this.begin) return
    records.flush()
    this.fields.push(Buffer.concat(this.pieces))
    this.pieces = []
    this.begin = records.bytesWritten
  }
}
