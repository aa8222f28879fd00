/**
 * Turns a part of the log into commands that a client may send. Messages and our own records are left out.
 * Indexes, users and settings, which the log has as metadata, become the commands that make them.
 * A batch of a proxy (engine/proxied/batch.ts) becomes one transaction for each of its clients.
 */
import { headOf, requestToSet } from '../../shared/acl/roles.ts'
import { digits } from '../../shared/bytes/integer.ts'
import type { Args } from '../../shared/resp/args.ts'
import { encodeRequest, type Words } from '../../shared/resp/request.ts'
import { type Change, readRequest } from '../engine/metadata/format.ts'
import { controlBody, controlKind } from '../log/control-records.ts'
import { unwrapOptional } from '../log/optional-commands.ts'
import { offsetsIn } from '../log/session-table.ts'
import { partsOf, pathOf } from '../search/stored.ts'
import { parseEntry } from '../shared-config/entry.ts'

const NO_WRITES = ['PING', 'REPLCONF', 'PUBLISH', 'SPUBLISH']
/** A larger transaction is written as it comes, and stays whole. */
const HELD_BYTES_MAX = 4 << 20

interface Write {
  readonly db: number
  readonly bytes: Uint8Array
  /** In the log. */
  readonly end: number
}

export class ClientWrites {
  /** The database that the log has selected; -1 while that is unknown. */
  db = -1
  /** A large value was logged in chunks, and its first ones lie before this part of the log. */
  lacksChunks = false
  private readonly write: (bytes: Uint8Array) => void
  private readonly chunkLists = new Set<string>()
  private writtenDb = -1
  /** Offsets in the log: the end of the last request, and the end of the open transaction's MULTI or -1. */
  private offset: number
  private begunAt = -1
  private readonly held: Write[] = []
  /** A MULTI is written, and its EXEC is not. */
  private isOpen = false
  /** The transaction repeats all metadata (metadata-repair.ts). */
  private isRestating = false

  constructor(offset: number, write: (bytes: Uint8Array) => void) {
    this.offset = offset
    this.write = write
  }

  /** Takes the log's next request. If that is a write, returns it for `add`. */
  read(request: Args): Words | null {
    this.offset += sizeOf(request)
    // A proxy's batch ends with this record, which has the offset at which each client's part has ended.
    if (controlKind(request) === 'proxy')
      for (const offset of offsetsIn(controlBody(request, 'proxy'))) this.writeUpTo(offset)
    if (controlKind(request) === 'metadata') {
      const change = readRequest(request)!
      this.isRestating ||= change.does === 'CLEAR' && this.begunAt >= 0
      return this.isRestating ? null : commandFor(change)
    }
    const args = unwrapOptional(request)
    if (args.is(0, 'SELECT')) this.db = args.integer(1)
    else if (args.is(0, 'MULTI')) this.begunAt = this.offset
    else if (args.is(0, 'EXEC')) this.endTransaction()
    else if (!NO_WRITES.some(name => args.is(0, name))) {
      if (args.is(0, 'RESTORE-CHUNK') && args.is(2, '0')) this.chunkLists.add(args.text(1))
      if (args.is(0, 'RESTORE-FINISH') && !this.chunkLists.delete(args.text(1))) this.lacksChunks = true
      return forClients(args)
    }
    return null
  }

  /** `db` must be known. */
  add(words: Words): void {
    const { begunAt, db, held, offset } = this
    held.push({ db, bytes: encodeRequest(words), end: offset })
    if (begunAt < 0) this.writeUpTo(offset)
    else if (offset - begunAt > HELD_BYTES_MAX) this.writeHeld(held.length, true)
  }

  /** Writes what is held up to that offset as one transaction. A single write needs no MULTI. */
  private writeUpTo(offset: number): void {
    const count = this.held.findLastIndex(({ end }) => end <= offset) + 1
    this.writeHeld(count, count > 1)
    if (this.isOpen) this.write(encodeRequest(['EXEC']))
    this.isOpen = false
  }

  private writeHeld(count: number, opens: boolean): void {
    for (const { db, bytes } of this.held.splice(0, count)) {
      if (this.writtenDb !== db) this.write(encodeRequest(['SELECT', String(db)]))
      if (opens && !this.isOpen) this.write(encodeRequest(['MULTI']))
      this.writtenDb = db
      this.isOpen ||= opens
      this.write(bytes)
    }
  }

  private endTransaction(): void {
    this.writeUpTo(this.offset)
    this.begunAt = -1
    this.isRestating = false
  }
}

function sizeOf({ argc, len }: Args): number {
  return len.subarray(0, argc).reduce((sum, length) => sum + digits(length) + length + 5, digits(argc) + 3)
}

/** Without the options that only a log may have. */
function forClients(args: Args): Words | null {
  if (args.is(0, 'XCFGSET') && args.is(2, 'IIDS-DUPLICATES')) return null
  const length = args.argc - Number(args.is(0, 'XNACK') && args.is(args.argc - 1, 'EXACT'))
  return Array.from({ length }, (_, i) => args.view(i))
}

function commandFor(change: Change): Words | null {
  if (change.does === 'CLEAR') return null
  const { kind, name } = change
  const value = change.does === 'SET' ? change.value : null
  switch (kind) {
    case 'index': {
      // The log has the deletions by themselves. Without the option, a temporary index would make more.
      if (value === null) return ['FT.DROPINDEX', name, '_FORCEKEEPDOCS']
      const parts = partsOf(value)
      const head = parts.length === 1 ? ['FT.CREATE', name] : ['FT.ALTER', name, 'SCHEMA', 'ADD']
      return [...head, ...parts.at(-1)!]
    }
    case 'index-alias':
      return value === null ? ['FT.ALIASDEL', name] : ['FT.ALIASUPDATE', name, value]
    case 'index-synonym':
      return value === null ? null : ['FT.SYNUPDATE', ...pathOf(kind, name)!]
    case 'dictionary-word':
      return [value === null ? 'FT.DICTDEL' : 'FT.DICTADD', ...pathOf(kind, name)!]
    case 'setting':
    case 'user': {
      const fact = parseEntry({ kind, name }, value ?? '')?.value
      if (fact === undefined) return null
      if (kind === 'setting') return ['CONFIG', 'SET', name, fact]
      const [what, own] = headOf(name)
      return fact === ''
        ? ['ACL', what === 'role' ? 'DELROLE' : 'DELUSER', own]
        : requestToSet(name, JSON.parse(fact))
    }
    default:
      return null
  }
}
