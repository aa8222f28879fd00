/**
 * Turns a part of the log into commands that a client may send. Messages and our own records are left out.
 * Indexes, users and settings, which the log has as metadata, become the commands that make them.
 */
import type { Args } from '../../shared/resp/args.ts'
import { encodeRequest, type Words } from '../../shared/resp/request.ts'
import { type Change, readRequest } from '../engine/metadata/format.ts'
import { controlKind } from '../log/control-records.ts'
import { unwrapOptional } from '../log/optional-commands.ts'
import { partsOf, pathOf } from '../search/stored.ts'
import { parseEntry } from '../shared-config/entry.ts'

const NO_WRITES = ['PING', 'REPLCONF', 'PUBLISH', 'SPUBLISH']

export class ClientWrites {
  /** Selected in the log; -1 while that is unknown. */
  db = -1
  /** The chunks of a value began before this part. */
  lacksChunks = false
  private readonly write: (bytes: Uint8Array) => void
  private readonly chunkLists = new Set<string>()
  private writtenDb = -1
  /** Writes of the open transaction, or -1. The first one waits, because alone it needs no MULTI. */
  private queued = -1
  private first: Uint8Array | null = null
  /** The transaction repeats all metadata (metadata-repair.ts). */
  private isRestating = false

  constructor(write: (bytes: Uint8Array) => void) {
    this.write = write
  }

  /** Takes the log's next request. If that is a write, returns it for `add`. */
  read(request: Args): Words | null {
    if (controlKind(request) === 'metadata') {
      const change = readRequest(request)!
      this.isRestating ||= change.does === 'CLEAR' && this.queued >= 0
      return this.isRestating ? null : commandFor(change)
    }
    const args = unwrapOptional(request)
    if (args.is(0, 'SELECT')) this.db = args.integer(1)
    else if (args.is(0, 'MULTI')) this.queued = 0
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
    if (this.first !== null) this.write(encodeRequest(['MULTI']))
    this.writeFirst()
    if (this.writtenDb !== this.db) this.write(encodeRequest(['SELECT', String(this.db)]))
    this.writtenDb = this.db
    if (this.queued >= 0 && ++this.queued === 1) this.first = encodeRequest(words)
    else this.write(encodeRequest(words))
  }

  private writeFirst(): void {
    if (this.first !== null) this.write(this.first)
    this.first = null
  }

  private endTransaction(): void {
    this.writeFirst()
    if (this.queued > 1) this.write(encodeRequest(['EXEC']))
    this.queued = -1
    this.isRestating = false
  }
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
      if (value === null) return ['FT.DROPINDEX', name]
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
      return fact === '' ? ['ACL', 'DELUSER', name] : ['ACL', 'SETUSER', name, 'reset', ...JSON.parse(fact)]
    }
    default:
      return null
  }
}
