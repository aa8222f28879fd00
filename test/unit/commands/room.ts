/**
 * Runs shared commands without a server: some connections, a command table, and a host that only records what
 * it was asked. Replies are the bytes sent, one character each.
 */
import { Users } from '../../../shared/acl/users.ts'
import { type Client, clientState } from '../../../shared/client/client.ts'
import { Clients } from '../../../shared/client/clients.ts'
import type { CommandContext, CommandHost } from '../../../shared/command/context.ts'
import { CommandTable } from '../../../shared/command/table.ts'
import { serverOnlyCommands, sharedCommands } from '../../../shared/commands/list.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import { PubSub } from '../../../shared/pubsub/pubsub.ts'
import { Args } from '../../../shared/resp/args.ts'
import { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { Tracking } from '../../../shared/tracking/tracking.ts'

/** Keeps sent bytes until the test reads them. */
class Wire implements Transport {
  sent = ''
  ended = false

  send(buf: Uint8Array, start: number, end: number): boolean {
    this.sent += Buffer.from(buf.subarray(start, end)).latin1Slice()
    return true
  }

  pending(): number {
    return 0
  }

  drained(): void {}

  end(): void {
    this.ended = true
  }

  destroy(): void {
    this.ended = true
  }

  pause(): void {}
}

export class Room {
  now = 1_000_000
  role = 'master'
  /** The calls that the host received. */
  readonly asked: string[] = []
  readonly commands = new CommandTable([...sharedCommands, ...serverOnlyCommands])
  readonly users = new Users(this.commands)
  private readonly reply = new ReplyWriter({
    piece: () => {},
    flush: (buf, start, end) => this.flush(buf, start, end),
  })
  readonly clients = new Clients(this.reply)
  readonly pubsub = new PubSub(this.clients)

  connect(): Client {
    const port = 5000 + this.clients.byId.size
    return this.clients.add(new Wire(), `127.0.0.1:${port}`, '127.0.0.1:6379', false, this.now)
  }

  /** Runs one command, given as words, and returns what its connection received. */
  say(client: Client, ...words: string[]): string {
    const args = Args.of(...words)
    let entry = this.commands.find(args)!
    if (entry.subcommands !== null && args.argc > 1) entry = entry.subcommands.get(words[1]!.toLowerCase())!
    this.clients.current = client
    this.reply.resp3 = client.resp3
    client.lastCommand = entry
    entry.run!(this.context(client), args)
    this.clients.settle()
    this.reply.spill()
    this.clients.current = null
    this.clients.drain(() => {})
    return this.heard(client)
  }

  /** Like `say`, for a line of unquoted words. */
  tell(client: Client, line: string): string {
    return this.say(client, ...line.split(' '))
  }

  /** What a connection has received since the last call. */
  heard(client: Client): string {
    const wire = client.transport as Wire
    const { sent } = wire
    wire.sent = ''
    return sent
  }

  private flush(buf: Uint8Array, start: number, end: number): Uint8Array {
    this.clients.current?.transport.send(buf, start, end)
    return buf
  }

  private context(client: Client): CommandContext {
    const { now, reply, clients, pubsub, commands } = this
    const random = { below: () => 0, hex: (count: number) => '0'.repeat(count) }
    return { client, reply, now, clients, commands, pubsub, random, host: this.host }
  }

  private readonly host: CommandHost = {
    mode: 'standalone',
    databases: 16,
    role: () => this.role,
    users: this.users,
    tracking: new Tracking(this.clients),
    userFile: () => null,
    close: (client, now) => {
      this.asked.push(`close ${client.id} ${now ? 'now' : 'later'}`)
      if (now) this.clients.remove(client)
      else client.set(clientState.closeAfterReply)
    },
    pause: (until, all) => this.asked.push(`pause ${until - this.now} ${all ? 'all' : 'writes'}`),
    unpause: () => this.asked.push('unpause'),
    unblock: (client, withError) => {
      this.asked.push(`unblock ${client.id} ${withError ? 'error' : 'timeout'}`)
      return true
    },
    reset: client => this.asked.push(`reset ${client.id}`),
    replicate() {},
    passMessage: args => this.asked.push(`replicate ${args.text(0)} ${args.text(1)} ${args.text(2)}`),
  }
}
