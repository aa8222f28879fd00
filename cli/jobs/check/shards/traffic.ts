/**
 * The connections of a watched server, and what would be refused of each. MONITOR names only an address. Who
 * is behind it may be learned later, so a connection's objections are added to the totals when it has ended.
 */
import { NODE_USER } from '../../../../shared/acl/node-user.ts'
import type { CommandEntry } from '../../../../shared/command/entry.ts'
import type { CommandTable } from '../../../../shared/command/table.ts'
import { utf8 } from '../../../../shared/config/split-args.ts'
import { excerpt } from '../../../../shared/health/words.ts'
import { Args } from '../../../../shared/resp/args.ts'
import { Judge, type Objection } from './judge.ts'
import type { MonitorLine } from './monitor-lines.ts'
import { Pipelines } from './pipelines.ts'

const CLIENTS_NAMED = 5

export class Tally {
  count = 0
  readonly clients = new Set<string>()

  add(count: number, client: string): void {
    this.count += count
    this.clients.add(this.clients.size < CLIENTS_NAMED || this.clients.has(client) ? client : 'and others')
  }
}

class Connection {
  /** As in CLIENT LIST. */
  readonly fields: Record<string, string | undefined>
  readonly objections = new Map<string, { readonly example: Objection; count: number }>()
  /** The number of its requests in each database but 0. */
  readonly requests = new Map<number, number>()
  readonly judge: Judge
  readonly pipelines: Pipelines = new Pipelines(objection => this.object(objection))
  /** The number of the last list that had it, or during which it was heard. */
  seenAt = 0

  constructor(addr: string) {
    this.fields = { addr }
    this.judge = new Judge(objection => this.object(objection))
  }

  /** A sentinel, a server or a tool of the deployment. */
  get isOwn(): boolean {
    const { flags = '', name = '', user } = this.fields
    return user === NODE_USER || /[SM]/.test(flags) || /^sentinel-[0-9a-f]{8}-/.test(name)
  }

  /** Without the port, so that the connections of a pool are one client. */
  get label(): string {
    const { fields } = this
    const told = ['name', 'user', 'lib-name'].filter(name => fields[name] && fields[name] !== 'default')
    const details = told.map(name => `${name}=${excerpt(utf8(fields[name]!))}`)
    return [fields.addr!.replace(/:\d+$/, ''), ...details].join(' ')
  }

  private object(example: Objection): void {
    this.objections.getOrInsert(`${example.reason} ${example.subject}`, { example, count: 0 }).count++
  }

  /** A short connection is in no list. */
  learnFrom({ name }: CommandEntry, args: Args): void {
    if (name === 'client|setname') this.fields.name = args.text(2)
    else if (name === 'client|setinfo' && args.is(2, 'LIB-NAME')) this.fields['lib-name'] = args.text(3)
    else if (name === 'hello' && args.argc > 3 && args.is(args.argc - 2, 'SETNAME'))
      this.fields.name = args.text(args.argc - 1)
  }
}

export class Traffic {
  /** These two are complete after `end`. */
  readonly refused = new Map<string, { readonly example: Objection; readonly tally: Tally }>()
  readonly databases = new Map<number, Tally>()
  readonly commandsSeen = new Set<CommandEntry>()
  withKeys = 0
  /** Requests whose command is not in the table. */
  unknown = 0
  /** MONITOR does not tell the clients of a unix socket apart. */
  hasUnixTransactions = false
  private readonly commands: CommandTable
  private readonly connections = new Map<string, Connection>()
  /** Who has sent the last request that runs a script. */
  private caller: Connection | null = null
  private lists = 0

  constructor(commands: CommandTable) {
    this.commands = commands
  }

  hear({ atUs, db, from, words }: MonitorLine): void {
    const args = Args.ofList(words)
    const command = this.commands.find(args)
    const entry = command?.resolve(args)
    if (!entry?.takes(args.argc)) return void this.unknown++
    this.commandsSeen.add(entry)
    if (from === 'lua') return this.caller?.judge.call(entry, args)
    const connection = this.at(from)
    if (/^(eval|fcall)/.test(entry.name)) this.caller = connection
    if (connection.fields.flags?.includes('M')) return
    if (entry.keys.any) this.withKeys++
    if (db !== 0) connection.requests.set(db, (connection.requests.get(db) ?? 0) + 1)
    connection.learnFrom(entry, args)
    if (entry.route === 'transaction' && from.startsWith('unix:')) this.hasUnixTransactions = true
    else connection.judge.request(entry, args, db)
    connection.pipelines.request(entry, args, db, atUs)
  }

  /** Takes the reply to CLIENT LIST, which also shows what a connection has set before the watch. */
  list(text: string): void {
    this.lists++
    for (const [row] of text.matchAll(/^id=.*$/gm)) {
      // Empty fields are left out, because the list may be older than a name that MONITOR has shown.
      const fields = Object.fromEntries(row.matchAll(/([^ =]+)=([^ ]+)/g).map(([, name, is]) => [name, is]))
      const connection = this.at(fields.addr)
      Object.assign(connection.fields, fields)
      if (fields.db !== '0') connection.requests.getOrInsert(Number(fields.db), 0)
    }
    // Its last lines may still be on their way.
    for (const [from, { seenAt }] of this.connections) if (seenAt < this.lists - 2) this.retire(from)
  }

  end(): void {
    for (const from of this.connections.keys()) this.retire(from)
  }

  private at(from: string): Connection {
    const connection = this.connections.getOrInsertComputed(from, () => new Connection(from))
    connection.seenAt = this.lists
    return connection
  }

  /** The members use no keys. An operator's tool may, with their login. */
  private retire(from: string): void {
    const { isOwn, label, objections, requests } = this.connections.get(from)!
    this.connections.delete(from)
    for (const [id, { count, example }] of objections) {
      if (isOwn && example.keys.length === 0) continue
      this.refused.getOrInsert(id, { example, tally: new Tally() }).tally.add(count, label)
    }
    for (const [db, count] of isOwn ? [] : requests)
      this.databases.getOrInsert(db, new Tally()).add(count, label)
  }
}
