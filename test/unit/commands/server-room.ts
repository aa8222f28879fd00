/**
 * A node without sockets or timers, with the families of commands for data, and connections that keep
 * what they were sent. Time does not pass until a test advances it. Replies are also available in a short
 * form: `+OK`, `:1`, `"text"`, `(nil)`, `[1 2]`.
 */

import { Routing } from '../../../server/cluster/routing/routing.ts'
import { allCommands } from '../../../server/commands/all.ts'
import { connectionCommands } from '../../../server/commands/connection/index.ts'
import { hashCommands } from '../../../server/commands/hash/index.ts'
import { keysCommands } from '../../../server/commands/keys/index.ts'
import { listCommands } from '../../../server/commands/list/index.ts'
import { setCommands } from '../../../server/commands/set/index.ts'
import { sortedSetCommands } from '../../../server/commands/sorted-set/index.ts'
import { streamCommands } from '../../../server/commands/stream/index.ts'
import { stringCommands } from '../../../server/commands/string/index.ts'
import { transactionCommands } from '../../../server/commands/transactions/index.ts'
import type { Gates } from '../../../server/engine/admission/gates.ts'
import type { Engine } from '../../../server/engine/engine.ts'
import type { Server } from '../../../server/engine/server.ts'
import { offlineParts } from '../../../server/io/offline-parts.ts'
import { defaultConfig } from '../../../server/node/config.ts'
import { createNode, type Node } from '../../../server/node/create-node.ts'
import { offlinePorts } from '../../../server/node/offline-node.ts'
import type { NodeContext, Subsystems } from '../../../server/subsystems.ts'
import type { Client } from '../../../shared/client/client.ts'
import { NullTransport } from '../../../shared/client/null-transport.ts'
import type { Command } from '../../../shared/command/command.ts'
import { sharedCommands } from '../../../shared/commands/list.ts'
import type { Files } from '../../../shared/ports/files.ts'
import type { Transport } from '../../../shared/ports/transport.ts'

class Wire extends NullTransport {
  sent = ''

  override send(buf: Uint8Array, start: number, end: number): boolean {
    this.sent += Buffer.from(buf.subarray(start, end)).latin1Slice()
    return true
  }
}

const SYSTEM = offlineParts()

export class ServerRoom {
  now = 1_700_000_000_000
  /** The options of `makeRoom`; see AdmissionState. */
  makeRoom: () => boolean = () => true
  /** Why writes are refused, or null. */
  diskError: () => string | null = () => null
  /** How far the fine clock advances at every reading, so that work in slices has slices. */
  usPerLook = 0
  private looks = 0
  readonly node: Node
  readonly server: Server
  readonly engine: Engine<Subsystems>
  /** The next steps of a suspended script, which run when the test calls them. */
  readonly scriptSteps: (() => void)[] = []
  readonly gates: Gates
  /** The number of evicted keys that were reported to the metrics. */
  readonly evicted: [policy: string, keys: number][] = []
  private readonly first: Client
  private readAt = 0
  private seed = 1

  /** `more` are additional commands, or null for the whole table; without `files` it has no disk. */
  constructor(
    options: Record<string, string> = {},
    more: readonly Command<NodeContext>[] | null = [],
    files?: Files,
  ) {
    const families = [
      ...sharedCommands,
      ...connectionCommands,
      ...transactionCommands,
      ...keysCommands,
      ...stringCommands,
      ...listCommands,
      ...hashCommands,
      ...setCommands,
      ...sortedSetCommands,
      ...streamCommands,
    ]
    const commands = more === null ? allCommands : [...families, ...more]
    const config = defaultConfig(commands)
    for (const [name, value] of Object.entries(options)) {
      if (name === 'cluster-enabled') config.store.put(name, [value])
      else config.store.set([[name, value]])
    }
    config.users.requirePassword(config.store.text('requirepass'))
    const ports = offlinePorts({
      ...SYSTEM,
      clock: {
        wallMs: () => this.now,
        wallUs: () => this.now * 1000,
        monotonicUs: () => this.microseconds(),
      },
      random: { below: bound => this.below(bound), hex: count => '0'.repeat(count) },
    })
    ports.observe.evicted = (policy, keys) => this.evicted.push([policy, keys])
    this.node = createNode({ ...config, clusterCode: { Routing } }, { ...ports, files: files ?? ports.files })
    this.node.turns.soon = step => this.scriptSteps.push(step)
    this.server = this.node.server
    this.engine = this.node.engine
    this.gates = this.node.gates
    Object.assign(this.gates.admission, {
      primary: () => 'primary:6379',
      linkUp: () => true,
      makeRoom: () => this.makeRoom(),
      diskError: () => this.diskError(),
    })
    this.server.replicationLog.mode({ backlog: true })
    this.first = this.connect()
    this.pass(0)
  }

  private microseconds(): number {
    this.looks += this.usPerLook
    return this.now * 1000 + this.looks
  }

  /** Advances the time by `ms`. */
  pass(ms: number): void {
    this.now += ms
    this.engine.turn(this.now)
  }

  connect(transport: Transport = new Wire()): Client {
    return this.server.clients.add(transport, '127.0.0.1:5000', '127.0.0.1:6379', false, this.now)
  }

  /** The bytes of the reply to a request given as words, one character per byte. */
  raw(words: readonly string[], client = this.first): string {
    return this.send([words], client)
  }

  /** The short replies to requests that arrive together. */
  pipeline(...lines: string[]): string {
    this.pass(0)
    return short(this.send(lines.map(wordsOf), this.first))
  }

  private send(requests: readonly (readonly string[])[], client: Client): string {
    const bytes = Buffer.concat(requests.map(encoded))
    this.engine.receive(client, bytes, bytes.length)
    this.engine.endTurn()
    return this.heard(client)
  }

  /** What a connection was sent since the last call. */
  heard(client: Client): string {
    const wire = client.transport as Wire
    const { sent } = wire
    wire.sent = ''
    return sent
  }

  /** The short reply to a request, given as a line of words (`''` for an empty one). */
  say(line: string, client = this.first): string {
    return short(this.raw(wordsOf(line), client))
  }

  /**
   * Runs a conversation again. Returns each line `> request` followed by the current reply, then what was
   * logged and which events were published. The result equals the given text if nothing has changed.
   */
  replay(conversation: string): string {
    const lines: string[] = []
    const events = this.listen('KEAmn')
    for (const line of conversation.split('\n').map(line => line.trim())) {
      const pause = /^pass (\d+)$/.exec(line)
      if (pause !== null) this.pass(Number(pause[1]))
      if (pause !== null) lines.push(line)
      if (!line.startsWith('> ')) continue
      lines.push(line, this.say(line.slice(2)))
      lines.push(...this.logged().map(command => `log: ${command}`))
      lines.push(...events().map(event => `event: ${event}`))
    }
    return lines.join('\n')
  }

  /** The commands logged since the last call, one per line, without SELECTs. */
  logged(): string[] {
    const { replicationLog } = this.server
    let text = ''
    while (this.readAt < replicationLog.end) {
      const piece = replicationLog.read(this.readAt, 65536)
      this.readAt += piece.length
      text += Buffer.from(piece).latin1Slice()
    }
    const lines: string[] = []
    for (const reader = new Reader(text); !reader.done();) {
      const words = reader.value() as unknown[]
      const line = words.map(word => String(word).slice(1, -1) || "''").join(' ')
      if (!line.startsWith('SELECT')) lines.push(line)
    }
    return lines
  }

  /** A connection that receives every keyspace event; `events()` returns those since the last call. */
  listen(classes = 'KEA'): () => string[] {
    this.server.store.set([['notify-keyspace-events', classes]])
    const client = this.connect()
    this.raw(['PSUBSCRIBE', '__keyevent@*__:*'], client)
    return () => {
      const events: string[] = []
      for (const reader = new Reader(this.heard(client)); !reader.done();) {
        const [, , channel, key] = reader.value() as string[]
        events.push(`${channel!.slice(1, -1).replace(/^__keyevent@(\d+)__:/, '$1 ')} ${key!.slice(1, -1)}`)
      }
      return events
    }
  }

  setReplica(isReplica: boolean): void {
    if (isReplica) this.server.keyspace.state.primariesFollowed++
    this.server.setReplica(isReplica)
  }

  private below(bound: number): number {
    this.seed = (Math.imul(this.seed, 1664525) + 1013904223) >>> 0
    return Math.floor((((this.seed ^ (this.seed >>> 15)) >>> 0) / 4294967296) * bound)
  }
}

function encoded(words: readonly string[]): Buffer {
  return Buffer.from(
    `*${words.length}\r\n${words.map(word => `$${word.length}\r\n${word}\r\n`).join('')}`,
    'latin1',
  )
}

function wordsOf(line: string): string[] {
  return line.split(' ').map(word => (word === "''" ? '' : word))
}

function short(reply: string): string {
  const parts: string[] = []
  for (const reader = new Reader(reply); !reader.done();) parts.push(show(reader.value()))
  return parts.join(' ')
}

function printable(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are the characters to make visible.
  return text.replace(/[\x00-\x1f\x7f-\xff]/g, c => `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`)
}

function show(value: unknown): string {
  return Array.isArray(value) ? `[${value.map(show).join(' ')}]` : String(value)
}

/** Values as texts in the short form, aggregates as arrays. */
class Reader {
  private readonly text: string
  private at = 0

  constructor(text: string) {
    this.text = text
  }

  done(): boolean {
    return this.at >= this.text.length
  }

  value(): unknown {
    const end = this.text.indexOf('\r\n', this.at)
    const type = this.text[this.at]!
    const line = this.text.slice(this.at + 1, end)
    this.at = end + 2
    if (type === '_' || line === '-1') return type === ':' ? ':-1' : '(nil)'
    if (type === '$') {
      const from = this.at
      this.at += Number(line) + 2
      return `"${printable(this.text.slice(from, this.at - 2))}"`
    }
    if (type === '*' || type === '~' || type === '>') return this.values(Number(line))
    return type === '%' ? this.values(2 * Number(line)) : type + line
  }

  private values(count: number): unknown[] {
    return Array.from({ length: count }, () => this.value())
  }
}
