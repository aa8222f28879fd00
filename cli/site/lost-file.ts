/** Reads the writes that a deposed server has kept (server/site/lost-tail.ts), or their edited text. */
import { LOGGED_BULK_MAX } from '../../server/log/command-log.ts'
import { upperCase } from '../../shared/bytes/ascii.ts'
import { quoteIfNeeded } from '../../shared/config/split-args.ts'
import { BAD, MORE, RequestParser } from '../../shared/resp/request-parser.ts'
import { Mistake } from '../mistake.ts'
import type { OpenFile } from '../tools/rdb-file.ts'

/** The name in capitals, and the arguments, with one character per byte. */
export type Request = readonly [string, ...string[]]

export interface Write {
  readonly db: string
  readonly request: Request
  /** Whether it continues the transaction of the write before it. */
  readonly isJoined: boolean
}

/** As redis-cli reads it. */
export function lineOf(request: Request): string {
  return request.map(quoteIfNeeded).join(' ')
}

/**
 * The same in the files of all servers that have lost these writes.
 * @throws Mistake
 */
export function titleOf(file: OpenFile): string {
  const head = file.read(0, 128).latin1Slice()
  const title = /^(?:\*2\r\n\$4\r\nECHO\r\n\$\d+\r\n|ECHO )(lost-writes-[\w-]+)\r?\n/.exec(head)?.[1]
  if (title !== undefined) return title
  throw new Mistake(
    /^(REDIS|VALKEY)\d/.test(head)
      ? `${file.path} is a snapshot of all data, and has no single writes. Load it into a spare server ` +
          'with "holdfast restore", and copy the keys that you need from there.'
      : `${file.path} is not a file of lost writes: it does not begin with "ECHO lost-writes-".`,
  )
}

/** @throws Mistake */
export function* requestsOf(file: OpenFile): Generator<Request> {
  const parser = new RequestParser()
  const { args } = parser
  parser.maxBulk = LOGGED_BULK_MAX
  for (let at = 0, piece = file.read(0); piece.length > 0; piece = file.read(at)) {
    at += piece.length
    parser.feed(piece, piece.length)
    for (let found = parser.next(); found !== MORE; found = parser.next()) {
      if (found === BAD) throw new Mistake(`${file.path} is damaged: ${parser.error}.`)
      const [name, ...rest] = Array.from({ length: args.argc }, (_, i) => args.text(i))
      if (name !== undefined) yield [upperCase(name), ...rest]
    }
    parser.retain()
  }
  if (parser.heldBytes() > 0) throw new Mistake(`${file.path} ends within a command; copy it again.`)
}

/** @throws Mistake */
export function* writesOf(file: OpenFile): Generator<Write> {
  let db = '0'
  let queued = -1
  for (const request of requestsOf(file)) {
    const [name, first = ''] = request
    if (name === 'SELECT') db = first
    else if (name === 'MULTI') queued = 0
    else if (name === 'EXEC') queued = -1
    else if (name !== 'ECHO') yield { db, request, isJoined: queued >= 0 && queued++ > 0 }
  }
  if (queued >= 0) throw new Mistake(`${file.path} ends within a transaction; copy it again.`)
}
