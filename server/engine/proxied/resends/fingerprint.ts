/**
 * A short hash of a write and of who sent it, which the trailer has. Unlike a digest, it is made for every
 * write that must not run twice, so it is cheap, and proves nothing: a match only delays or refuses a
 * request.
 */

import { murmur32 } from '../../../../shared/bytes/murmur.ts'
import { latin1Bytes } from '../../../../shared/bytes/text.ts'
import type { Client } from '../../../../shared/client/client.ts'
import type { CommandEntry } from '../../../../shared/command/entry.ts'
import type { Args } from '../../../../shared/resp/args.ts'
import { hostOf } from '../../../../shared/resp/proxy-resends.ts'
import { mindsRepetition } from './remedy.ts'

/** Of a longer argument, so many bytes count at each end. */
const END_BYTES = 2048

export class Fingerprints {
  private readonly client: Client
  private user: string | null = null
  private seed = 0

  constructor(client: Client) {
    this.client = client
  }

  /** For a request that may write; 0 if it may as well run twice. */
  of(entry: CommandEntry, args: Args): number {
    const { client } = this
    const queue = entry.name === 'exec' ? client.queue : null
    if (
      !(queue === null
        ? mindsRepetition(entry, args)
        : queue.some(each => mindsRepetition(each.entry, each.args)))
    )
      return 0
    if (client.user !== this.user) {
      const sender = latin1Bytes(`${hostOf(client.addr)} ${client.user}`)
      this.user = client.user
      this.seed = murmur32(sender, 0, sender.length, 0)
    }
    let hash = this.seed + client.db
    if (queue !== null) for (const each of queue) hash = withRequest(hash, each.args)
    return withRequest(hash, args) | 1
  }
}

function withRequest(seed: number, { argc, buf, len, off }: Args): number {
  let hash = seed
  for (let i = 0; i < argc; i++) {
    const length = len[i]!
    hash = murmur32(buf, off[i]!, Math.min(length, END_BYTES), hash)
    if (length > END_BYTES) hash = murmur32(buf, off[i]! + length - END_BYTES, END_BYTES, hash ^ length)
  }
  return hash
}
