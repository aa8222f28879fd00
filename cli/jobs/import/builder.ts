/**
 * Builds a value on the target from what a reader finds. No client sees half of it, nor does an interruption
 * leave that: a small value is written in one transaction, and a large one gets its name when it is complete.
 */
import { randomUUID } from 'node:crypto'
import { CHUNK_LISTS } from '../../../server/keyspace/chunk-lists.ts'
import { chunkListOf } from '../../../server/persistence/commands/chunk-commands.ts'
import { slotOfName } from '../../../shared/bytes/key-slot.ts'
import { PIECE_BYTES } from './portions.ts'
import { bytesOf } from './readers/reader.ts'
import type { Receiver } from './readers/run.ts'
import { ABSENT, NEVER } from './whole.ts'

const DRAFTS = 'holdfast:import:'
/** What an argument costs beside its bytes. */
const WORD_BYTES = 16

/** Whether a key of the target is a value under construction. */
export function isDraft(key: string): boolean {
  return key.startsWith(DRAFTS) || key.startsWith(CHUNK_LISTS)
}

export class Builder implements Receiver {
  readonly key: string
  /** Why the value could not be read. */
  failure: string | null = null
  private readonly send: (words: string[]) => void
  private held: [command: string, args: string[]][] = []
  private heldBytes = 0
  private draft: string | null = null

  constructor(key: string, send: (words: string[]) => void) {
    this.key = key
    this.send = send
  }

  command(command: string, args: string[]): void {
    this.held.push([command, args])
    if (this.draft === null) this.heldBytes += bytesOf(args) + WORD_BYTES * args.length
    if (this.heldBytes < PIECE_BYTES) return
    this.draft ??= chunkListOf(slotOfName(this.key), randomUUID()).replace(CHUNK_LISTS, DRAFTS)
    this.release(this.draft)
  }

  elements(command: string, items: string[]): void {
    this.command(command, items)
  }

  bytes(text: string): void {
    this.command(this.heldBytes === 0 ? 'SET' : 'APPEND', [text])
  }

  members(command: string, items: string[], width: number, expiries: string[] = []): void {
    this.command(command, items)
    const [expire, list] = command === 'SADD' ? ['SPEXPIREAT', 'MEMBERS'] : ['HPEXPIREAT', 'FIELDS']
    for (const [at, time] of expiries.entries())
      if (time !== NEVER) this.command(expire, [time, list, '1', items[at * width]!])
  }

  vector(): void {}
  lacks(): void {}

  end(expiry: string): void {
    const { key, draft, send } = this
    if (expiry === ABSENT) return send(['UNLINK', key, draft ?? key])
    send(['MULTI'])
    send(['UNLINK', key])
    if (draft === null) this.release(key)
    else send(['RENAME', draft, key])
    if (expiry !== NEVER) send(['PEXPIREAT', key, expiry])
    send(['EXEC'])
  }

  fail(reason: string): void {
    this.failure = reason
    if (this.draft !== null) this.send(['UNLINK', this.draft])
  }

  private release(name: string): void {
    for (const [command, args] of this.held) this.send(command.split(' ').concat(name, args))
    this.held = []
  }
}
