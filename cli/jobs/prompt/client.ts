/**
 * Runs the commands of `holdfast cli` and prints their replies. It follows what they change about the
 * connection (database, user, protocol, transaction), to show it in the prompt and to restore it after a
 * reconnection.
 */
import { randomUUID } from 'node:crypto'
import { lowerCase, upperCase } from '../../../shared/bytes/ascii.ts'
import { slotOfDatabase } from '../../../shared/bytes/key-slot.ts'
import { printable } from '../../../shared/bytes/printable.ts'
import { logIn, NoPassword } from '../../core/connect/log-in.ts'
import { type Reply, Session, textOf } from '../../core/connect/session.ts'
import { isGuess, noTarget, type Target } from '../../core/connect/target.ts'
import { locate } from '../../core/deployment/locate.ts'
import { attempt, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { type Address, parsePort } from '../../core/io/address.ts'
import { shell } from '../../core/io/ports.ts'
import { print, warn, writeOut } from '../../core/output/output.ts'
import { primariesWith } from '../cluster/primaries.ts'
import { formatted, raw } from './format.ts'
import { ABOUT_ALL_KEYS, isClusterNode } from './shards.ts'

interface ClientOptions {
  readonly format: (reply: Reply) => string
  readonly resp3: boolean
  readonly followsRedirects: boolean
  /** The user sees the server's address before each command. */
  readonly hasPrompt: boolean
  /** The longest wait for a reply; Infinity for no limit. */
  readonly patienceMs: number
}

/** Commands whose reply is a page of text. */
const PROSE = /^(info|lolwut|client (list|info)|memory (doctor|malloc-stats)|latency (doctor|graph))( |$)/
/** Commands after which the server goes on sending. */
const ENDLESS = /^([ps]?subscribe|monitor)( |$)/
const UNSUBSCRIBE = /^[ps]?unsubscribe( |$)/
const FLUSH = /^flush(all|db)( |$)/

const REDIRECT = /^(MOVED|ASK) \d+ (.*):(\d{1,5})$/
const REDIRECTS_MAX = 16

export class Client {
  private readonly target: Target
  private readonly options: ClientOptions
  private session: Session | null = null
  private address: Address | null = null
  private db: number
  /** The last AUTH and HELLO that succeeded. */
  private readonly greetings = new Map<string, Buffer[]>()
  private inTransaction = false
  private repliesAreOff = false
  private skipsReply = false
  /** The notes that the user has got. */
  private readonly noted = new Set<string>()

  constructor(target: Target, options: ClientOptions) {
    this.target = target
    this.options = options
    this.db = target.db
  }

  get prompt(): string {
    if (this.session?.isOpen !== true) return 'not connected> '
    return printable(
      `${this.session.where}${this.db === 0 ? '' : `[${this.db}]`}${this.inTransaction ? '(TX)' : ''}> `,
    )
  }

  /** @param named by a redirect */
  async connect(named?: Address): Promise<Session> {
    const { target, options } = this
    const { address, through } =
      named === undefined ? await locate(target, true) : { address: named, through: null }
    this.address = address
    const session = await Session.connect(address, target)
    this.session = session
    this.repliesAreOff = false
    const setUp = async (...words: (string | Buffer)[]) => {
      const error = await session.errorOf(...words)
      if (error !== null) throw new Mistake(sentence(`${session.where} refused ${words[0]}: ${error}`))
    }
    try {
      // Without a password the user can still send AUTH.
      const failure = await attempt(logIn(session, address, through === null ? 'either' : 'server', target))
      if (failure instanceof Mistake && !(failure instanceof NoPassword)) throw failure
      for (const words of this.greetings.values()) await setUp(...words)
      if (options.resp3 && !this.greetings.has('hello')) await setUp('HELLO', '3')
      const refusal = this.db === 0 ? null : await session.errorOf('SELECT', String(this.db))
      if (refusal?.includes('cluster mode')) await session.errorOf('CLIENT', 'CAPA', 'databases')
      if (refusal !== null) await setUp('SELECT', String(this.db))
    } catch (error) {
      this.close()
      throw error
    }
    session.patienceMs = options.patienceMs
    return session
  }

  /** Returns false after an error reply. A command is sent again only after a redirect. */
  async run(words: Buffer[], redirects = 0): Promise<boolean> {
    const session = this.session?.isOpen ? this.session : await this.reconnect()
    const command = lowerCase(
      words
        .slice(0, 3)
        .map(word => word.subarray(0, 32).latin1Slice())
        .join(' '),
    )
    if (/^p?sync( |$)/.test(command)) throw new Mistake('Use "holdfast backups save" to get a snapshot.')
    if (FLUSH.test(command) && isGuess(this.target) && !this.options.hasPrompt) throw noTarget('server')
    session.send(words)
    if (!this.expectsReply(command)) return true
    const reply = await attempt(this.answer(session, ENDLESS.test(command) || UNSUBSCRIBE.test(command)))
    if (reply instanceof Mistake) {
      if (/^shutdown( |$)/.test(command) && reply.message.includes('was lost')) return true
      throw reply
    }
    if (redirects < REDIRECTS_MAX && (await this.redirect(reply))) return this.run(words, redirects + 1)
    await this.show(reply, PROSE.test(command) && this.options.format === formatted ? raw : undefined)
    const isQueued = this.inTransaction
    this.follow(command, words, reply)
    if (reply.kind === 'error')
      this.explainRedirect(reply, isQueued ? 'a transaction stays on one node' : undefined)
    if (reply.kind === 'error' || isQueued) return reply.kind !== 'error'
    if (ABOUT_ALL_KEYS.test(command)) await this.noteShard(session, command.split(' ')[0]!)
    if (ENDLESS.test(command)) await this.listen(session)
    // Each channel is confirmed by a reply of its own.
    if (UNSUBSCRIBE.test(command))
      for (let n = words.length; n > 2; n--) await this.show(await session.reply())
    return true
  }

  /** `--scan`: prints the keys that match a pattern; of a whole cluster, if redirects are followed. */
  async scan(pattern: string): Promise<boolean> {
    const isCluster = await isClusterNode(this.session!)
    if (!isCluster || !this.options.followsRedirects) {
      if (isCluster) warn(`These are only the keys of the shard of ${this.session!.where}; -c lists all.`)
      return this.scanServer(pattern)
    }
    for (const { address, slots } of await primariesWith(this.address!, this.target)) {
      this.close()
      const session = await this.connect(address)
      // Holdfast keeps such a database on one shard, where Valkey spreads it.
      const mayLack = this.db !== 0 && !slots.includes(slotOfDatabase(this.db))
      if (mayLack && (await session.errorOf('SCAN', '0', 'COUNT', '1'))?.startsWith('MOVED ')) continue
      await this.scanServer(pattern)
    }
    return true
  }

  private async scanServer(pattern: string): Promise<boolean> {
    for (let cursor = '0'; ;) {
      const reply = await this.session!.call('SCAN', cursor, 'MATCH', pattern, 'COUNT', '1000')
      if (!('items' in reply)) throw new Mistake(sentence(`SCAN was refused: ${textOf(reply)}`))
      const [next, keys] = reply.items
      if (keys !== undefined && 'items' in keys) for (const key of keys.items) await this.show(key)
      cursor = textOf(next)
      if (cursor === '0') return true
    }
  }

  /** `--pipe`: sends requests that are encoded already, without waiting for replies, and prints errors. */
  async pipe(input: AsyncIterable<Buffer>): Promise<boolean> {
    const session = this.session!
    const mark = randomUUID()
    const send = async () => {
      for await (const bytes of input) await session.writeAll(bytes)
      // The input's last line may lack its end.
      session.write(Buffer.from('\r\n'))
      session.send(['ECHO', mark])
      session.limitPatience(this.target.patienceMs)
    }
    const counts = { errors: 0, replies: 0 }
    const receive = async () => {
      for (let reply = await session.reply(); textOf(reply) !== mark; reply = await session.reply()) {
        counts.replies++
        if (reply.kind !== 'error') continue
        counts.errors++
        warn(reply.bytes.toString())
        this.explainRedirect(
          reply,
          '--pipe stays on one node; -c follows commands that come as lines on stdin',
        )
      }
    }
    await Promise.all([send(), receive()])
    print(`errors: ${counts.errors}, replies: ${counts.replies}`)
    return counts.errors === 0
  }

  close(): void {
    this.session?.close()
    this.session = null
  }

  /** Connects to the node that a reply names, if it should. A transaction cannot move. */
  private async redirect(reply: Reply): Promise<boolean> {
    const [, kind, named, port] = (reply.kind === 'error' && REDIRECT.exec(textOf(reply))) || []
    if (kind === undefined || !this.options.followsRedirects || this.inTransaction) return false
    // A node that does not know its endpoint leaves it out.
    const host = named || (this.address !== null && 'host' in this.address ? this.address.host : '127.0.0.1')
    this.close()
    const session = await this.connect({ host, port: parsePort(port!) })
    if (kind === 'ASK') await session.call('ASKING')
    return true
  }

  /** @param why it was not followed, if not for lack of -c */
  private explainRedirect(
    reply: Reply,
    why = this.options.followsRedirects ? '' : 'add -c to follow it',
  ): void {
    if (why !== '' && REDIRECT.test(textOf(reply)))
      this.note(`Another node of the cluster has that key; ${why}.`)
  }

  private async noteShard(session: Session, name: string): Promise<void> {
    const more = /^(keys|scan)$/.test(name) ? '-c --scan lists all keys' : 'send it to each primary'
    const note = `${upperCase(name)} covers only the shard of ${session.where}; ${more}.`
    if (this.noted.has(note)) return
    if (await isClusterNode(session)) warn(note)
    this.noted.add(note)
  }

  /** Says it once. */
  private note(line: string): void {
    if (!this.noted.has(line)) warn(line)
    this.noted.add(line)
  }

  private async reconnect(): Promise<Session> {
    if (!this.inTransaction) return this.connect()
    this.inTransaction = false
    throw new Mistake('The connection was lost, and with it the transaction.')
  }

  /** CLIENT REPLY silences the server. */
  private expectsReply(command: string): boolean {
    const isSkipped = this.skipsReply
    this.skipsReply = command === 'client reply skip'
    if (command === 'client reply on' || command === 'reset') this.repliesAreOff = false
    else if (command === 'client reply off') this.repliesAreOff = true
    return command === 'client reply on' || !(this.repliesAreOff || this.skipsReply || isSkipped)
  }

  /** The reply to the last command; what the server pushes before it is printed. */
  private async answer(session: Session, isPushed: boolean): Promise<Reply> {
    for (;;) {
      const reply = await session.reply()
      if (reply.kind !== 'push' || (isPushed && /subscribe$/.test(textOf(reply.items[0])))) return reply
      await this.show(reply)
    }
  }

  private async listen(session: Session): Promise<never> {
    session.patienceMs = Infinity
    if (shell().stdout.isTTY) warn('Reading messages; Ctrl-C ends it.')
    for (;;) await this.show(await session.reply())
  }

  private follow(command: string, words: Buffer[], reply: Reply): void {
    const [name = '', argument] = command.split(' ')
    if (name === 'exec' || name === 'discard') this.inTransaction = false
    if (reply.kind === 'error' || textOf(reply) === 'QUEUED') return
    if (name === 'multi') this.inTransaction = true
    else if (name === 'select') this.db = Number(argument)
    else if (name === 'auth' || (name === 'hello' && argument !== undefined)) this.greetings.set(name, words)
    else if (name === 'reset') {
      this.inTransaction = false
      this.db = 0
      this.greetings.clear()
    }
  }

  /** Only the raw form, on its way to a file or a pipe, may contain control characters. */
  private show(reply: Reply, format = this.options.format): Promise<void> {
    const text = format(reply)
    const isPage = format !== this.options.format && text.endsWith('\n')
    const bytes = Buffer.from(isPage ? text : `${text}\n`, 'latin1')
    const isExact = this.options.format !== formatted && !shell().stdout.isTTY
    return writeOut(isExact ? bytes : printable(bytes.toString().replaceAll('\r\n', '\n'), '\n\t'))
  }
}
