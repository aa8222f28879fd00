/**
 * The argument of every command of a sentinel. One object serves all calls; its fields are set before each.
 */
import type { Client } from '../../shared/client/client.ts'
import type { Clients } from '../../shared/client/clients.ts'
import type { CommandContext } from '../../shared/command/context.ts'
import type { CommandTable } from '../../shared/command/table.ts'
import type { Random } from '../../shared/ports/random.ts'
import type { PubSub } from '../../shared/pubsub/pubsub.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { ReplyWriter } from '../../shared/resp/reply-writer.ts'
import type { Answer, CoreCommand } from '../core/events.ts'
import { replyAnswer } from './answer.ts'
import type { SentinelHost } from './host.ts'
import type { Sentinel } from './sentinel.ts'

export class SentinelContext implements CommandContext {
  client!: Client
  now: number
  readonly sentinel: Sentinel
  readonly reply: ReplyWriter
  readonly clients: Clients
  readonly commands: CommandTable
  readonly pubsub: PubSub
  readonly random: Random
  readonly host: SentinelHost

  constructor(sentinel: Sentinel, commands: CommandTable, host: SentinelHost) {
    this.now = 0
    this.sentinel = sentinel
    this.reply = sentinel.reply
    this.clients = sentinel.clients
    this.commands = commands
    this.pubsub = sentinel.pubsub
    this.random = sentinel.random
    this.host = host
  }

  /** Replies with the result of one of the core's queries. */
  answer(answer: Answer): void {
    replyAnswer(this.reply, answer)
  }

  /** Passes the command to the core, which will reply; its arguments are `args` from the i-th on. */
  ask(name: CoreCommand, args: Args, i: number): void {
    this.sentinel.ask(this.client, name, textsFrom(args, i))
  }
}

/** The arguments from the i-th on, as text. */
export function textsFrom(args: Args, i: number): string[] {
  const texts: string[] = []
  for (let at = i; at < args.argc; at++) texts.push(args.text(at))
  return texts
}
