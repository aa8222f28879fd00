/** Reads the writes that a deposed server has kept (server/site/lost-tail.ts), or their edited text. */
import { getHeapStatistics } from 'node:v8'
import { LOGGED_BULK_MAX } from '../../../server/log/command-log.ts'
import { upperCase } from '../../../shared/bytes/ascii.ts'
import { lookalikeIn, plainText, saysNothing, unreadableText } from '../../../shared/config/edited-text.ts'
import { quoteArg, quoteIfNeeded, splitArgs } from '../../../shared/config/split-args.ts'
import { BAD, MORE, RequestParser } from '../../../shared/resp/request-parser.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { OpenFile } from '../../core/files/rdb-file.ts'

/** The name in capitals, and the arguments, with one character per byte. */
export type Request = readonly [string, ...string[]]

export interface Write {
  readonly db: string
  readonly request: Request
  /** Among the writes of the file. */
  readonly index: number
  /** The index of the first write of its transaction, or its own. */
  readonly unit: number
}

const HEAD_BYTES = 4096
/** Text is read at once, to convert its encoding. */
const TEXT_MB_MAX = 256
const KEPT_TITLE = /^\*2\r\n\$4\r\nECHO\r\n\$\d+\r\n(lost-writes-[\w-]+)\r\n/
const TEXT_TITLE = /^(?:[ \t]*(?:#.*)?\r?\n)*[ \t]*ECHO[ \t]+(lost-writes-[\w-]+)[ \t\r\n]/i

/** As redis-cli reads it. */
export function lineOf(request: Request): string {
  return request.map(word => (word.startsWith('#') ? quoteArg(word) : quoteIfNeeded(word))).join(' ')
}

/**
 * The same in the files of all servers that have lost these writes.
 * @throws Mistake
 */
export function titleOf(file: OpenFile): string {
  const head = file.read(0, HEAD_BYTES).latin1Slice()
  const title = (KEPT_TITLE.exec(head) ?? TEXT_TITLE.exec(plainText(head)))?.[1]
  if (title !== undefined) return title
  const unreadable = unreadableText(head)
  if (unreadable !== null) throw new Mistake(`${file.path}: ${unreadable}.`)
  throw new Mistake(
    /^(REDIS|VALKEY)\d/.test(head)
      ? `${file.path} is a snapshot of all data, and has no single writes. Load it into a spare server ` +
          'with "holdfast restore", and copy the keys that you need from there.'
      : `${file.path} is not a file of lost writes: it does not begin with "ECHO lost-writes-".`,
  )
}

/** @throws Mistake */
export function* requestsOf(file: OpenFile): Generator<Request> {
  const isKept = file.read(0, 1).latin1Slice() === '*'
  for (const [name, ...rest] of isKept ? keptCommands(file) : editedCommands(file))
    if (name !== undefined) yield [upperCase(name), ...rest]
}

function* editedCommands(file: OpenFile): Generator<string[]> {
  if (file.size > TEXT_MB_MAX * 2 ** 20)
    throw new Mistake(`${file.path} has over ${TEXT_MB_MAX} MiB of text; use the .resp file, with --skip.`)
  const lines = plainText(file.read(0, file.size).latin1Slice()).split('\n')
  // An editor may leave out the last line end, but a pipe that lacks it may have been cut.
  if (file.isCopy && !saysNothing(lines.at(-1)!))
    throw new Mistake(`${file.path} ends within a line; copy it again, or end the line.`)
  for (const [at, line] of lines.entries()) {
    if (saysNothing(line)) continue
    const flaw = flawOf(line)
    const words = flaw === null ? splitArgs(line) : null
    if (words === null) throw new Mistake(`${file.path}, line ${at + 1}: ${flaw ?? 'Unbalanced quotes'}.`)
    yield words
  }
}

/** The printed text has none of these, and they would change a value unnoticed. */
function flawOf(line: string): string | null {
  // Only outside quotes does a further # add a word.
  if (/[ \t]#/.test(line) && splitArgs(line.replace(/[ \t]#/g, ' # #'))?.length !== splitArgs(line)?.length)
    return 'Put a comment on a line of its own, or a value that begins with # in quotes'
  const lookalike = lookalikeIn(line)
  return unreadableText(line) ?? (lookalike && `${lookalike}. To keep it, write its bytes as "\\xNN"`)
}

function* keptCommands(file: OpenFile): Generator<string[]> {
  const parser = new RequestParser()
  const { args } = parser
  parser.maxBulk = LOGGED_BULK_MAX
  for (const piece of file.pieces()) {
    parser.feed(piece, piece.length)
    for (let found = parser.next(); found !== MORE; found = parser.next()) {
      if (found === BAD) throw new Mistake(`${file.path} is damaged: ${parser.error}.`)
      yield Array.from({ length: args.argc }, (_, i) => args.text(i))
    }
    parser.retain()
  }
  if (parser.heldBytes() > 0) throw new Mistake(`${file.path} ends within a command; copy it again.`)
}

/** @throws Mistake */
export function writesOf(file: OpenFile): Write[] {
  const writes: Write[] = []
  let db = '0'
  let begun: number | null = null
  for (const request of requestsOf(file)) {
    const [name, first = ''] = request
    const index = writes.length
    if (name === 'SELECT') db = first
    else if (name === 'MULTI') begun = index
    else if (name === 'EXEC') begun = null
    else if (name !== 'ECHO') writes.push({ db, request, index, unit: begun ?? index })
    if (index % 1024 === 1023) expectRoom(file)
  }
  if (begun !== null) throw new Mistake(`${file.path} ends within a transaction; copy it again.`)
  return writes
}

/** The keys and groups of small writes take twice as much again. */
function expectRoom({ path }: OpenFile): void {
  const { heap_size_limit: limit, used_heap_size: used } = getHeapStatistics()
  if (used < limit / 4) return
  const more = `NODE_OPTIONS=--max-old-space-size=${Math.ceil((4 * limit) / 2 ** 20)}`
  throw new Mistake(`${path} has too many writes for the memory of this process; repeat this with ${more}.`)
}
