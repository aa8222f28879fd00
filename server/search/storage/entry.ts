/**
 * What an index keeps of one document: enough to test any query on it, to score it, and to find its rows
 * again when the key has changed. A flyweight over the documents' blocks, valid until the index changes.
 *
 *   block    length of the key | fields and language | serial | written | due | score (four doubles) |
 *            length | peak | where each field's section ends, inverted if it is missing | sections | key
 *
 *   section  TEXT: its terms in order, with GAP between two values. TAG: its terms.
 *            NUMERIC, GEO: doubles, for GEO the score of each position. VECTOR: nothing.
 *            GEOSHAPE: doubles, as in `shapes/stored-shape.ts`.
 */
import type { NamedBlocks } from './named-blocks.ts'

const [FIELDS, LENGTH, PEAK, ENDS] = [1, 10, 11, 12]
/** In doubles. */
const [SERIAL, WRITTEN, DUE, SCORE] = [1, 2, 3, 4]
export const GAP = -1

/** The words of a field; null if the document lacks it. */
export type Section = ArrayLike<number> | null

interface Head {
  /** The index's clock when the document entered it, and when it last changed. */
  readonly serial: number
  readonly written: number
  /** When the key or one of its indexed fields expires, ms since 1970; Infinity for never. */
  readonly due: number
  readonly score: number
  /** The words in its TEXT fields, and the frequency of the most frequent term; both weighted. */
  readonly length: number
  readonly peak: number
  /** As `Store.languages` numbers it. */
  readonly language: number
}

/** Of a document that is entering or leaving. It is newer than every query, so none finds it. */
export const HIDDEN: Head = {
  serial: Number.POSITIVE_INFINITY,
  written: Number.POSITIVE_INFINITY,
  due: Number.POSITIVE_INFINITY,
  score: 0,
  length: 0,
  peak: 0,
  language: 0,
}

const double = new Float64Array(1)
const halves = new Int32Array(double.buffer)

export function sectionOfNumbers(numbers: readonly number[]): number[] {
  const words: number[] = []
  for (const n of numbers) {
    double[0] = n
    words.push(halves[0]!, halves[1]!)
  }
  return words
}

export function numberAt(words: ArrayLike<number>, at: number): number {
  halves[0] = words[at]!
  halves[1] = words[at + 1]!
  return double[0]!
}

export class Entry implements Head {
  id = 0
  /** Has the sections, from `start` to `end` of a field. */
  words: Int32Array = halves
  private doubles: Float64Array = double
  private at = 0
  private readonly documents: NamedBlocks

  constructor(documents: NamedBlocks) {
    this.documents = documents
  }

  open(id: number): this {
    const { blocks } = this.documents
    this.id = id
    this.at = blocks.read(id) >>> 2
    this.words = blocks.words
    this.doubles = blocks.doubles
    return this
  }

  /** The size of a block without its key. */
  static bytesFor(sections: readonly Section[]): number {
    return 4 * sections.reduce((words, section) => words + 1 + (section?.length ?? 0), ENDS)
  }

  /** The open block has the size for these sections. */
  write({ serial, written, due, score, length, peak, language }: Head, sections: readonly Section[]): void {
    const { words, doubles, at } = this
    words[at + FIELDS] = sections.length | (language << 16)
    words[at + LENGTH] = length
    words[at + PEAK] = peak
    doubles[(at >>> 1) + SERIAL] = serial
    doubles[(at >>> 1) + WRITTEN] = written
    doubles[(at >>> 1) + DUE] = due
    doubles[(at >>> 1) + SCORE] = score
    let end = ENDS + sections.length
    sections.forEach((section, field) => {
      if (section !== null) for (let n = 0; n < section.length; n++) words[at + end++] = section[n]!
      words[at + ENDS + field] = section === null ? ~end : end
    })
  }

  get key(): string {
    return this.documents.nameOf(this.id)
  }

  get serial(): number {
    return this.doubles[(this.at >>> 1) + SERIAL]!
  }

  get written(): number {
    return this.doubles[(this.at >>> 1) + WRITTEN]!
  }

  get due(): number {
    return this.doubles[(this.at >>> 1) + DUE]!
  }

  get score(): number {
    return this.doubles[(this.at >>> 1) + SCORE]!
  }

  get length(): number {
    return this.words[this.at + LENGTH]!
  }

  get peak(): number {
    return this.words[this.at + PEAK]!
  }

  get language(): number {
    return this.words[this.at + FIELDS]! >>> 16
  }

  /** Fewer than the schema has, until the scan after an FT.ALTER comes here. */
  private get fieldCount(): number {
    return this.words[this.at + FIELDS]! & 0xffff
  }

  has(field: number): boolean {
    return field < this.fieldCount && this.words[this.at + ENDS + field]! >= 0
  }

  start(field: number): number {
    return field === 0 ? this.at + ENDS + this.fieldCount : this.end(field - 1)
  }

  end(field: number): number {
    const end = this.words[this.at + ENDS + Math.min(field, this.fieldCount - 1)]!
    return this.at + (end < 0 ? ~end : end)
  }

  /** A copy. */
  section(field: number): Section {
    return this.has(field) ? this.words.slice(this.start(field), this.end(field)) : null
  }
}
