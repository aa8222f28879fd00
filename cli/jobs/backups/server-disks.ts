/**
 * The histories on the servers' own disks, read as one store. All servers of a shard archive the same log
 * under the same marks, so their segments fit together like those of archivers that take turns. What one
 * lacks, because it was down or has a new disk, comes from another.
 * server/commands/replication/replconf-backup.ts has the requests.
 */
import { type Listed, StoreError } from '../../../server/backup/store.ts'
import { Session, textOf } from '../../core/connect/session.ts'
import type { Target } from '../../core/connect/target.ts'
import { sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Address } from '../../core/io/address.ts'
import { warn } from '../../core/output/output.ts'
import type { StoreReader } from './joined-folders.ts'

export interface Holder {
  readonly address: Address
  readonly target: Target
}

/** A server that keeps no history, which includes Redis, Valkey and releases up to 0.7.0. */
const HAS_NONE = /keeps no history|Unrecognized REPLCONF option/

/** So many pieces are asked for at once, unless little is left. */
const PIECES_AHEAD = 8
const SMALL_BYTES = 64 * 1024

class Disk {
  private readonly holder: Holder
  private session: Session | undefined
  /** A connection prepares one object at a time. */
  private last: Promise<unknown> = Promise.resolve()

  constructor(holder: Holder) {
    this.holder = holder
  }

  /** Null if the server keeps no history. @throws Mistake, StoreError */
  read(verb: 'LIST' | 'GET', name: string): Promise<Buffer | null> {
    const result = this.last.then(() => this.fetch(verb, name))
    this.last = result.catch(() => {})
    return result
  }

  close(): void {
    this.session?.close()
  }

  private async fetch(verb: string, name: string): Promise<Buffer | null> {
    const { address, target } = this.holder
    // The server's `timeout` may have closed the connection during a long replay.
    if (!this.session?.isOpen) this.session = await Session.open(address, 'server', target)
    const { session } = this
    session.patienceMs = target.patienceMs
    const reply = await session.call('REPLCONF', `BACKUP-${verb}`, name)
    const text = textOf(reply)
    if (reply.kind === 'error' && HAS_NONE.test(text)) return null
    if (text.startsWith('ERR '))
      throw new StoreError(`On ${session.where}, ${text.slice('ERR '.length)}`, true)
    if (!/^\d+$/.test(text))
      throw new Mistake(sentence(`${session.where} refused to show its history: ${text}`))
    const bytes = Buffer.allocUnsafe(Number(text))
    for (let filled = 0; filled < bytes.length;) {
      // Beyond the end, a piece is empty.
      const count = bytes.length - filled > SMALL_BYTES ? PIECES_AHEAD : 1
      const ask = () => Array.from({ length: count }, () => session.call('REPLCONF', 'BACKUP-READ', ''))
      const before = filled
      for (const piece of await Promise.all(session.together(ask)))
        if (piece.kind !== 'error' && 'bytes' in piece) filled += piece.bytes.copy(bytes, filled)
        else throw new Mistake(sentence(`${session.where} refused to send ${name}: ${textOf(piece)}`))
      if (filled === before) throw new Mistake(`${session.where} has stopped sending ${name}.`)
    }
    return bytes
  }
}

export class ServerDisks implements StoreReader, Disposable {
  private readonly all: readonly Disk[]
  /** Those that have not failed. */
  private readonly disks: Set<Disk>
  /** Who has each object or folder that was listed. */
  private readonly homes = new Map<string, Disk[]>()

  constructor(holders: readonly Holder[]) {
    this.all = holders.map(holder => new Disk(holder))
    this.disks = new Set(this.all)
  }

  async list(folder: string): Promise<Listed[]> {
    const asked = [...this.disks]
    const answers = await Promise.all(
      asked.map(disk => disk.read('LIST', folder).catch((error: Error) => error)),
    )
    const found = new Map<string, Listed>()
    for (const [at, answer] of answers.entries()) {
      if (answer instanceof Error) {
        this.dismiss(
          asked[at]!,
          answer,
          answers.every(each => each instanceof Error),
        )
        continue
      }
      for (const listed of answer === null ? [] : (JSON.parse(answer.toString()) as Listed[])) {
        const homes = this.homes.getOrInsert(folder + listed.name, [])
        if (!homes.includes(asked[at]!)) homes.push(asked[at]!)
        found.set(listed.name, listed)
      }
    }
    return [...found.values()]
  }

  async get(name: string): Promise<Uint8Array> {
    if (!this.homes.has(name)) await this.list(name.slice(0, name.lastIndexOf('/') + 1))
    let failure: Error = new StoreError(`No server has ${name}`, true)
    for (const disk of this.homes.get(name) ?? []) {
      const bytes = await disk.read('GET', name).catch((error: Error) => error)
      if (bytes instanceof Error) failure = bytes
      else if (bytes !== null) return bytes
    }
    throw failure
  }

  [Symbol.dispose](): void {
    for (const disk of this.all) disk.close()
  }

  private dismiss(disk: Disk, error: Error, isLast: boolean): void {
    if (isLast || !(error instanceof Mistake || error instanceof StoreError)) throw error
    if (this.disks.delete(disk))
      warn(`${sentence(error.message)} Going on with the other servers' histories.`)
  }
}
