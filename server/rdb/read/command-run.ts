/**
 * Reads a command in RESP, which Valkey 9.2 puts between the keys when it makes a full sync without a fork.
 */
import { copyOf } from '../../../shared/bytes/text.ts'
import type { RdbValueRun } from './rdb-codec.ts'
import type { RdbCursor } from './rdb-cursor.ts'

const LINE_MAX = 13
const MALFORMED = 'a malformed command between the keys'

export class CommandRun implements RdbValueRun {
  private readonly take: (words: Uint8Array[]) => void
  private readonly count: number
  private readonly words: Uint8Array[] = []

  constructor(cursor: RdbCursor, take: (words: Uint8Array[]) => void) {
    this.take = take
    this.count = numberIn(cursor, /^\*([1-9]\d*)\r\n/)
  }

  advance(cursor: RdbCursor): boolean {
    const { words } = this
    for (; words.length < this.count; cursor.commit()) {
      const length = numberIn(cursor, /^\$(\d+)\r\n/)
      const { pos } = cursor
      cursor.skip(length)
      if (line(cursor) !== '\r\n') cursor.fail(MALFORMED)
      words.push(copyOf(cursor.buf, pos, length))
    }
    this.take(words)
    return true
  }
}

function numberIn(cursor: RdbCursor, form: RegExp): number {
  const n = Number(form.exec(line(cursor))?.[1])
  return n < 2 ** 31 ? n : cursor.fail(MALFORMED)
}

function line(cursor: RdbCursor): string {
  let text = ''
  while (text.length < LINE_MAX && !text.endsWith('\n')) text += String.fromCharCode(cursor.byte())
  return text
}
