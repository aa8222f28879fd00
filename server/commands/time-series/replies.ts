/** Samples and labels in replies. */
import { DOUBLE_TEXT_MAX, writeDouble } from '../../../shared/bytes/double.ts'
import { writeInteger } from '../../../shared/bytes/integer.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { PIECE_ELEMENTS, type Producer } from '../../engine/replies/large-replies.ts'
import type { NodeContext } from '../../subsystems.ts'
import { field } from '../../values/time-series/head.ts'
import { Rows } from '../../values/time-series/rows.ts'
import type { Sample } from '../../values/time-series/samples.ts'
import type { Series } from '../../values/time-series/series.ts'
import { VALUE_TEXT_MAX, writeValue } from '../../values/time-series/value-text.ts'

const COLON = 0x3a
const PLUS = 0x2b
const COMMA = 0x2c
const CR = 13
const LF = 10
const NUMBER_MAX = 3 + Math.max(DOUBLE_TEXT_MAX, VALUE_TEXT_MAX)
/** A row with more numbers counts as several. */
const WIDE = 17

/** Where a command collects its result. */
export const result: Rows = new Rows()

/** Writes the rows in `numbers[from, to)`. In RESP2 a value is a simple string. */
function writeRows(reply: ReplyWriter, numbers: Float64Array, from: number, to: number, width: number): void {
  const { resp3 } = reply
  for (let row = from; row < to; row += width) {
    reply.array(width)
    reply.ensure(width * NUMBER_MAX)
    const { buf } = reply
    buf[reply.pos] = COLON
    let pos = writeInteger(buf, reply.pos + 1, numbers[row]!)
    for (let i = row + 1; i < row + width; i++) {
      buf[pos] = CR
      buf[pos + 1] = LF
      buf[pos + 2] = resp3 ? COMMA : PLUS
      pos = resp3 ? writeDouble(buf, pos + 3, numbers[i]!) : writeValue(buf, pos + 3, numbers[i]!)
    }
    buf[pos] = CR
    buf[pos + 1] = LF
    reply.pos = pos + 2
  }
}

/** `writeRows` with the values of each row in an array of their own. */
function writeNested(
  reply: ReplyWriter,
  numbers: Float64Array,
  from: number,
  to: number,
  width: number,
): void {
  const { resp3 } = reply
  for (let row = from; row < to; row += width) {
    reply.array(2)
    reply.integer(numbers[row]!)
    reply.array(width - 1)
    for (let i = row + 1; i < row + width; i++) {
      reply.ensure(NUMBER_MAX)
      const { buf, pos } = reply
      buf[pos] = resp3 ? COMMA : PLUS
      const end = resp3 ? writeDouble(buf, pos + 1, numbers[i]!) : writeValue(buf, pos + 1, numbers[i]!)
      buf[end] = CR
      buf[end + 1] = LF
      reply.pos = end + 2
    }
  }
}

/** Adds `latest`, or else the last sample of the series, if it has one. */
export function addLast(series: Series, latest: Sample | null, rows: Rows): void {
  const { end, lastValue } = series.chunks.last()
  if (latest === null && end.count === 0) return
  const at = rows.extend(2)
  rows.numbers[at] = latest === null ? end.time : latest.time
  rows.numbers[at + 1] = latest === null ? lastValue : latest.value
}

/** Writes what `addLast` has added. */
export function writeRow(reply: ReplyWriter, { numbers, length }: Rows): void {
  if (length === 0) reply.array(0)
  else writeRows(reply, numbers, 0, 2, 2)
}

export function writeLast(reply: ReplyWriter, series: Series, latest: Sample | null): void {
  addLast(series, latest, result.clear())
  writeRow(reply, result)
}

/** `labels` are names and values in turn. In RESP2 each is an array of two. */
export function writeLabels(reply: ReplyWriter, labels: readonly (string | null)[]): void {
  if (reply.resp3) reply.map(labels.length / 2)
  else reply.array(labels.length / 2)
  for (let i = 0; i < labels.length; i++) {
    if (i % 2 === 0 && !reply.resp3) reply.array(2)
    if (labels[i] === null) reply.null()
    else reply.bulkText(labels[i]!)
  }
}

/** `writeLabels` for all those of a series, without making strings of them. */
export function writeAllLabels(reply: ReplyWriter, { head, blocks }: Series): void {
  const spans = head.spans(field.labels)
  if (reply.resp3) reply.map(spans.length / 4)
  else reply.array(spans.length / 4)
  for (let i = 0; i < spans.length; i += 2) {
    if (i % 4 === 0 && !reply.resp3) reply.array(2)
    reply.bulk(blocks.bytes, spans[i]!, spans[i + 1]!)
  }
}

/** The rows of one series in `result`, which begin where those of the section before it end. */
export interface Section {
  readonly end: number
  /** Whether the values of a row are an array beside its time. */
  readonly isNested?: boolean
  /** Writes what precedes the array of rows, from data that it owns. */
  writeHead?(reply: ReplyWriter): void
}

/** Writes the sections of `result`: in pieces, while other clients are served, if there are many rows. */
export function replySections(ctx: NodeContext, sections: readonly Section[], width: number): void {
  const { reply, engine } = ctx
  const isLarge = engine.largeReplies.worthwhile(result.length / Math.min(width, WIDE) + sections.length, 0)
  if (isLarge && !ctx.inTransaction && !reply.muted)
    engine.largeReplies.start(ctx.client, 0, 0, new SectionWriter(result.take(), sections, width))
  else new SectionWriter(result.numbers, sections, width).write(reply, Number.POSITIVE_INFINITY)
  result.clear()
}

export class SectionWriter implements Producer {
  private readonly numbers: Float64Array
  private readonly sections: readonly Section[]
  private readonly width: number
  /** The number of sections that were begun, the next number, and the end of its section. */
  private begun = 0
  private at = 0
  private end = 0

  constructor(numbers: Float64Array, sections: readonly Section[], width: number) {
    this.numbers = numbers
    this.sections = sections
    this.width = width
  }

  step(_values: unknown, _owner: unknown, reply: ReplyWriter): boolean {
    return this.write(reply, Math.ceil(PIECE_ELEMENTS * Math.min(1, WIDE / this.width)))
  }

  /** Writes about so many rows and heads; false when all are written. */
  write(reply: ReplyWriter, most: number): boolean {
    const { width } = this
    for (let written = 0; written < most; written++) {
      if (this.at === this.end) {
        const section = this.sections[this.begun++]
        if (section === undefined) return false
        this.end = section.end
        section.writeHead?.(reply)
        reply.array((this.end - this.at) / width)
      }
      const to = Math.min(this.end, this.at + (most - written) * width) | 0
      const writeSome = this.sections[this.begun - 1]!.isNested ? writeNested : writeRows
      writeSome(reply, this.numbers, this.at, to, width)
      written += (to - this.at) / width
      this.at = to
    }
    return true
  }
}
