/** A reader of the command log that passes on the commands of some slots. */
import { withView } from '../../../shared/bytes/view.ts'
import { flagBit } from '../../../shared/command/entry.ts'
import { encodeRequest } from '../../../shared/resp/request.ts'
import { MORE, REQUEST, RequestParser } from '../../../shared/resp/request-parser.ts'
import type { Engine } from '../../engine/engine.ts'
import { CROSS_SLOT, slotOfRequest } from '../../engine/request-slot.ts'
import { LOGGED_BULK_MAX, type LogReader } from '../../log/command-log.ts'
import { unwrapOptional } from '../../log/optional-commands.ts'
import type { CommandStream } from './job.ts'

const STEP_BYTES = 16 * 1024

/** Must precede the first key of a database other than 0; see `import.ts`. */
export function announceDatabases(stream: CommandStream): void {
  send(stream, 'DATABASES')
}

function send(stream: CommandStream, ...words: string[]): void {
  const bytes = withView(encodeRequest(words))
  stream.raw(bytes, 0, bytes.length)
}

export class LogFilter implements LogReader {
  offset: number
  private readonly engine: Engine
  private readonly members: Uint8Array
  private readonly parser = new RequestParser()
  /** A transaction is `begun` in the stream with its first command for our slots. */
  private transaction: 'none' | 'read' | 'begun' = 'none'
  /** The database that the log is in, and the one that we have selected in the stream; -1 for none. */
  private db: number
  private selected = -1

  /** Begins at the end of the log, which is written from now on. `members` has a 1 for each slot. */
  constructor(engine: Engine, members: Uint8Array) {
    const log = engine.server.replicationLog
    this.engine = engine
    this.members = members
    this.parser.maxBulk = LOGGED_BULK_MAX
    this.offset = log.end
    this.db = log.selected
    log.addReader(this)
    log.mode({ exports: log.exports + 1 })
  }

  /** Bytes of the log that it has not read yet. */
  get lag(): number {
    return this.engine.server.replicationLog.committed - this.offset
  }

  get isInTransaction(): boolean {
    return this.transaction === 'begun'
  }

  /** Reads some more; false if there is a command that cannot be assigned to a slot. */
  read(stream: CommandStream): boolean {
    const { engine, parser } = this
    const bytes = withView(engine.server.replicationLog.read(this.offset, Math.min(this.lag, STEP_BYTES)))
    parser.feed(bytes, bytes.length)
    let found = parser.next()
    for (; found === REQUEST; found = parser.next()) {
      const { buf, start, end } = parser.args
      const args = unwrapOptional(parser.args)
      if (args.is(0, 'MULTI')) this.transaction = 'read'
      else if (args.is(0, 'EXEC')) {
        if (this.isInTransaction) send(stream, 'SELECT', '0', 'EXEC')
        this.transaction = 'none'
      } else if (args.is(0, 'SELECT')) this.db = args.integer(1)
      const entry = engine.find(args)
      if (entry === null && !FRAMING.test(args.text(0))) return false
      if (entry === null || (entry.flags & flagBit.write) === 0) continue
      const slot = slotOfRequest(entry, args, this.db)
      if (slot === CROSS_SLOT) return false
      if (slot < 0 || this.members[slot] !== 1) continue
      if (this.transaction === 'read') {
        send(stream, 'SELECT', '0', 'MULTI')
        this.transaction = 'begun'
      }
      if (this.selected !== this.db) {
        if (this.db !== 0) announceDatabases(stream)
        send(stream, 'SELECT', String((this.selected = this.db)))
      }
      stream.raw(buf, start, end - start)
    }
    parser.retain()
    this.offset += bytes.length
    return found === MORE
  }

  close(): void {
    const log = this.engine.server.replicationLog
    log.removeReader(this, this.offset)
    log.mode({ exports: log.exports - 1 })
  }
}

/** The server logs these even if `rename-command` has removed them. */
const FRAMING = /^(MULTI|EXEC|SELECT|PING|REPLCONF)$/
