/** The ways to ask a process, over any connection that can carry a request. */

import { Refused, sentence } from '../errors/failure.ts'
import { type Info, readInfo } from './info.ts'

/** An error reply. */
export class Declined {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** How a sentinel without a password asks for that of its servers (sentinel/engine/strangers.ts). */
const WANTS_PROOF = 'DENIED This sentinel holds passwords'

function wantsProof(reply: unknown): boolean {
  return reply instanceof Declined && reply.text.startsWith(WANTS_PROOF)
}

export abstract class Questioner {
  /** What such a sentinel is offered. */
  proofs: readonly string[] = []
  abstract readonly where: string
  abstract readonly isOpen: boolean
  /** What its host name was resolved to; '' for a unix socket. */
  abstract readonly remoteIp: string

  /**
   * The reply to a request, with strings decoded as UTF-8, or as Buffers if `binary`.
   * @throws Mistake if none comes
   */
  abstract request<T>(
    words: readonly (string | Buffer)[],
    binary?: boolean,
    timeoutMs?: number,
  ): Promise<T | Declined>

  abstract close(): void

  /** Like `request`, but shows such a sentinel the proofs. */
  async insist<T>(words: readonly (string | Buffer)[]): Promise<T | Declined> {
    let reply = await this.request<T>(words)
    for (const password of this.proofs) {
      if (!wantsProof(reply)) break
      await this.request(['AUTH', 'default', password])
      reply = await this.request<T>(words)
    }
    return reply
  }

  /** Like `request`, but an error reply is a Mistake. */
  async ask<T>(...words: string[]): Promise<T> {
    const reply = await this.insist<T>(words)
    if (!(reply instanceof Declined)) return reply
    throw new Refused(sentence(`${this.where} refused ${words.slice(0, 2).join(' ')}: ${reply.text}`))
  }

  /** The text of the error reply to a request, or null if it has another reply. */
  async errorOf(...words: (string | Buffer)[]): Promise<string | null> {
    const reply = await this.insist(words)
    return reply instanceof Declined ? reply.text : null
  }

  /** The text of any reply to a request. */
  async textOf(...words: string[]): Promise<string> {
    const reply = await this.request(words)
    return reply instanceof Declined ? reply.text : String(reply)
  }

  async info(...sections: string[]): Promise<Info> {
    return readInfo(String(await this.ask('INFO', ...sections)))
  }

  /** It tells nothing if the reply is an error. */
  async infoIfAllowed(...sections: string[]): Promise<Info> {
    return readInfo(await this.textOf('INFO', ...sections))
  }
}
