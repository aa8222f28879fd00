/**
 * Connections that receive every request (MONITOR). While there is one, all requests take the long path, so
 * the short path pays nothing for them.
 */
import { writeLatin1 } from '../../shared/bytes/text.ts'
import { type Client, SILENCED } from '../../shared/client/client.ts'
import type { Clients } from '../../shared/client/clients.ts'
import { isPeer } from '../../shared/client/peers.ts'
import { type CommandEntry, flagBit } from '../../shared/command/entry.ts'
import type { Clock } from '../../shared/ports/clock.ts'
import type { Args } from '../../shared/resp/args.ts'
import { visibleArg } from './redact.ts'

const HIDDEN = flagBit.skip_monitor | flagBit.admin

export class Monitors {
  /** Called when one has come or gone; set by the gates. */
  changed: () => void = () => {}
  private readonly clients: Clients
  private readonly clock: Clock
  private readonly watching = new Set<Client>()

  constructor(clients: Clients, clock: Clock) {
    this.clients = clients
    this.clock = clock
  }

  get size(): number {
    return this.watching.size
  }

  add(client: Client): void {
    this.watching.add(client)
    this.changed()
  }

  remove(client: Client): void {
    if (this.watching.delete(client)) this.changed()
  }

  /** Sends a request that ran to the monitors. */
  feed(client: Client, entry: CommandEntry, args: Args): void {
    if ((entry.flags & HIDDEN) === 0) this.show(client, entry, args, false)
  }

  /** Sends a command that a script called. */
  feedCall(client: Client, entry: CommandEntry, args: Args): void {
    if ((entry.flags & HIDDEN) === 0) this.show(client, entry, args, true)
  }

  /** Sends a request that `feed` hides: the one that runs a script is shown before the script's calls. */
  show(client: Client, entry: CommandEntry, args: Args, fromScript = false): void {
    const us = this.clock.wallUs()
    const seconds = `${Math.floor(us / 1e6)}.${String(us % 1e6).padStart(6, '0')}`
    const source = fromScript ? 'lua' : client.unixSocket ? `unix:${client.addr.slice(0, -2)}` : client.addr
    const words = Array.from({ length: args.argc }, (_, i) => visibleArg(entry, args, i))
    const line = lineOf(`+${seconds} [${client.db} ${source}]`, words)
    // A monitor's line is a reply, not a push: a client that turned replies off gets none.
    const isForAll = fromScript || isOfApplication(client, entry)
    for (const monitor of this.watching)
      if (!monitor.has(SILENCED) && (isForAll || monitor.link === null)) this.clients.queue(monitor, line)
  }
}

/**
 * A monitor at the URL sees only such requests. Supervisors and probes have no name, but they bypass the
 * proxy and ask only about the server and their connection.
 */
function isOfApplication(client: Client, { definition, flags }: CommandEntry): boolean {
  if (client.link !== null) return client.link.isStarted
  const isAboutData = definition.group !== 'connection' && definition.group !== 'server'
  return !isPeer(client) && (isAboutData || (flags & flagBit.write) !== 0)
}

const ESCAPES: Record<string, string> = {
  '\\': '\\\\',
  '"': '\\"',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\x07': '\\a',
  '\b': '\\b',
}

/** How each byte is shown: everything that is not printable ASCII is escaped. */
const SHOWN = Array.from({ length: 256 }, (_, byte) => {
  const c = String.fromCharCode(byte)
  return ESCAPES[c] ?? (byte >= 0x20 && byte < 0x7f ? c : `\\x${byte.toString(16).padStart(2, '0')}`)
})

const ESCAPED = /[^ !#-[\]-~]/

/** `head` and the words in double quotes, as bytes: the line may be longer than a string can be. */
function lineOf(head: string, words: readonly string[]): Uint8Array {
  let size = head.length + 3 * words.length + 2
  for (const word of words) {
    if (!ESCAPED.test(word)) size += word.length
    else for (let i = 0; i < word.length; i++) size += SHOWN[word.charCodeAt(i)]!.length
  }
  const line = new Uint8Array(size)
  let at = writeLatin1(line, 0, head)
  for (const word of words) {
    at = writeLatin1(line, at, ' "')
    if (!ESCAPED.test(word)) at = writeLatin1(line, at, word)
    else for (let i = 0; i < word.length; i++) at = writeLatin1(line, at, SHOWN[word.charCodeAt(i)]!)
    at = writeLatin1(line, at, '"')
  }
  writeLatin1(line, at, '\r\n')
  return line
}
