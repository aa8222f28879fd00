/**
 * The tools' connection to one server or sentinel. It never reconnects: a tool wants to know whether this
 * process answered, and if not, why. It reads only when asked, so a slow consumer slows the server down
 * instead of filling memory.
 *
 * A client library would hide the type of each reply (`cli`) and the payload after SYNC (`backup`), and takes
 * no requests that are encoded already (`restore`, `import`). Questions, calls and exchanges may overlap with
 * each other, but not with the methods that only read.
 */
import { encodeRequest } from '../../../shared/resp/request.ts'
import { Mistake } from '../errors/mistake.ts'
import { type Address, addressText } from '../io/address.ts'
import type { Stream } from '../io/ports.ts'
import { deadline, nowMs } from '../io/ports.ts'
import { lost, notResp, silent } from '../io/socket.ts'
import { connectTo } from './encryption.ts'
import { type Kind, logIn } from './log-in.ts'
import { Declined, Questioner } from './questioner.ts'
import type { Target } from './target.ts'
import { type Pipeline, type Value, ValueParser } from './values.ts'

const SCALARS = {
  '+': 'status',
  '-': 'error',
  ':': 'integer',
  ',': 'double',
  '(': 'big',
  '#': 'boolean',
  _: 'null',
} as const
const STRINGS = { $: 'bulk', '=': 'verbatim', '!': 'error' } as const
const AGGREGATES = { '*': 'array', '~': 'set', '%': 'map', '>': 'push', '|': 'attribute' } as const

type ValueOf<T> = T[keyof T]

export type Reply =
  | { readonly kind: ValueOf<typeof SCALARS> | ValueOf<typeof STRINGS>; readonly bytes: Buffer }
  /** The items of a map are key, value, key, value. */
  | { readonly kind: ValueOf<typeof AGGREGATES>; readonly items: Reply[] }

const NOTHING: Buffer = Buffer.alloc(0)
const MAX_LINE = 16 * 1024 * 1024
const MAX_DEPTH = 1024
/** The least `timeout` of a server is a second. */
export const IDLE_MS_MAX = 900

/** The text of a reply that is no aggregate, one character per byte. */
export function textOf(reply: Reply | undefined): string {
  return reply !== undefined && 'bytes' in reply ? reply.bytes.latin1Slice() : ''
}

/** A reply in RESP2, as `request` returns it. */
function decode(reply: Reply, binary: boolean): unknown {
  if ('items' in reply) return reply.items.map(item => decode(item, binary))
  if (reply.kind === 'null') return null
  if (reply.kind === 'integer') return Number(textOf(reply))
  if (reply.kind === 'error') return new Declined(reply.bytes.toString())
  return binary ? reply.bytes : reply.bytes.toString()
}

export class Session extends Questioner {
  readonly address: Address
  readonly where: string
  /** How long to wait for the next bytes; Infinity for no limit. */
  patienceMs: number
  receivedBytes = 0
  private readonly socket: Stream
  private unread = NOTHING
  private answered = false
  private failure: Mistake | null = null
  private wake = () => {}
  /** The timeout that the request being read has named, which may exceed the patience. */
  private grantedMs = 0
  private lastTurn: Promise<unknown> = Promise.resolve()
  private turns = 0
  private lastTurnMs = 0
  private cancelPing = () => {}

  private constructor(address: Address, socket: Stream, patienceMs: number) {
    super()
    this.address = address
    this.where = addressText(address)
    this.socket = socket
    this.patienceMs = patienceMs
    const end = (error: Error | null) => {
      this.failure ??= lost(this.where, 'encrypted' in socket, this.answered, error)
      this.wake()
    }
    socket.on('error', end).on('close', () => end(null))
    socket.on('readable', () => this.wake())
  }

  /** The caller logs in. */
  static async connect(address: Address, target: Target): Promise<Session> {
    target.appliance?.expectNode(address)
    return new Session(address, await connectTo(address, target), target.timeoutMs)
  }

  static async open(address: Address, kind: Kind, target: Target): Promise<Session> {
    const session = await Session.connect(address, target)
    try {
      await logIn(session, address, kind, target)
      return session
    } catch (error) {
      session.close()
      throw error
    }
  }

  /** Opens a session for the time of `use`. */
  static async with<T>(
    address: Address,
    kind: Kind,
    target: Target,
    use: (session: Session) => Promise<T>,
  ): Promise<T> {
    const session = await Session.open(address, kind, target)
    try {
      return await use(session)
    } finally {
      session.close()
    }
  }

  get isOpen(): boolean {
    return this.failure === null
  }

  get remoteIp(): string {
    return this.socket.remoteAddress ?? ''
  }

  write(bytes: Uint8Array): void {
    this.socket.write(bytes)
  }

  /** Resolves when the bytes have left, or the connection has ended. */
  writeAll(bytes: Uint8Array): Promise<void> {
    return new Promise(resolve => this.socket.write(bytes, () => resolve()))
  }

  /** Sends PING when it is idle, which counts as a question. A server with a `timeout` would close it. */
  keepAlive(): void {
    this.letIdle()
    if (!this.isOpen) return
    const leftMs = this.turns > 0 ? IDLE_MS_MAX : this.lastTurnMs + IDLE_MS_MAX - nowMs()
    if (leftMs <= 0) this.request(['PING']).catch(() => {})
    this.cancelPing = deadline(leftMs > 0 ? leftMs : IDLE_MS_MAX, () => this.keepAlive())
  }

  /** Ends `keepAlive`. The reply to the next question comes after those to all its PINGs. */
  letIdle(): void {
    this.cancelPing()
  }

  /** Also for a wait that has begun. */
  limitPatience(ms: number): void {
    this.patienceMs = ms
    this.wake()
  }

  send(words: readonly (string | Buffer)[]): void {
    this.write(encodeRequest(words.map(word => (typeof word === 'string' ? Buffer.from(word) : word))))
  }

  /** The reply to a request, with its type. */
  call(...words: (string | Buffer)[]): Promise<Reply> {
    this.send(words)
    return this.inTurn(() => this.reply())
  }

  async request<T>(
    words: readonly (string | Buffer)[],
    binary = false,
    timeoutMs?: number,
  ): Promise<T | Declined> {
    if (this.failure !== null) throw this.failure
    this.send(words)
    const ms = timeoutMs ?? this.patienceMs
    const cancel = deadline(ms, () => this.fail(silent(this.where, ms)))
    return this.inTurn(async () => {
      this.grantedMs = timeoutMs ?? 0
      const reply = await this.reply()
      this.grantedMs = 0
      return decode(reply, binary) as T | Declined
    }).finally(cancel)
  }

  /** Sends what `ask` requests in a single write. */
  together<T>(ask: () => T): T {
    this.socket.cork()
    try {
      return ask()
    } finally {
      this.socket.uncork()
    }
  }

  /** The next reply, in RESP2 or RESP3; attributes are skipped. */
  async reply(depth = 0): Promise<Reply> {
    if (this.unread.length === 0) this.unread = await this.receive()
    const mark = String.fromCharCode(this.unread[0]!)
    if (!(mark in SCALARS || mark in STRINGS || mark in AGGREGATES) || depth > MAX_DEPTH) this.garbled()
    this.answered = true
    const rest = (await this.line()).subarray(1)
    if (mark in SCALARS) return { kind: SCALARS[mark as keyof typeof SCALARS], bytes: rest }
    if (!/^(-1|\d{1,10})$/.test(rest.latin1Slice())) this.garbled()
    const length = Number(rest.latin1Slice())
    if (length < 0) return { kind: 'null', bytes: NOTHING }
    if (mark in STRINGS) {
      const bytes = (await this.exactly(length + 2)).subarray(mark === '=' ? 'txt:'.length : 0, length)
      return { kind: STRINGS[mark as keyof typeof STRINGS], bytes }
    }
    const kind = AGGREGATES[mark as keyof typeof AGGREGATES]
    const items: Reply[] = []
    const total = kind === 'map' || kind === 'attribute' ? 2 * length : length
    while (items.length < total) items.push(await this.reply(depth + 1))
    return kind === 'attribute' ? this.reply(depth + 1) : { kind, items }
  }

  /** Sends encoded requests at once, and returns their replies. */
  exchange({ bytes, count }: Pipeline, room = Infinity): Promise<Value[]> {
    this.socket.write(bytes)
    return this.inTurn(() => this.values(count, room))
  }

  /** So many replies; without a count those that have arrived, and at least one. */
  async values(count?: number, room = Infinity): Promise<Value[]> {
    const parser = new ValueParser(count ?? Infinity, room)
    for (;;) {
      const used = parser.feed(this.unread.latin1Slice())
      if (used < 0) this.garbled()
      this.unread = this.unread.subarray(used)
      if (parser.values.length >= (count ?? 1) && !parser.isWithinValue) return parser.values
      // A steady stream may never pause between two values.
      if (count === undefined) parser.most = parser.values.length + 1
      const more = await this.receive()
      this.unread = this.unread.length === 0 ? more : Buffer.concat([this.unread, more])
    }
  }

  /** Makes the last bytes that were read the next ones. */
  putBack(bytes: Buffer): void {
    this.unread = Buffer.concat([bytes, this.unread])
  }

  /** The next line, without its end. */
  async line(): Promise<Buffer> {
    let end = this.unread.indexOf(10)
    while (end < 0) {
      if (this.unread.length > MAX_LINE) this.garbled()
      this.unread = Buffer.concat([this.unread, await this.receive()])
      end = this.unread.indexOf(10)
    }
    const line = this.unread.subarray(0, this.unread[end - 1] === 13 ? end - 1 : end)
    this.unread = this.unread.subarray(end + 1)
    return line
  }

  /** The next bytes: at least one, at most `limit`. */
  async some(limit = Infinity): Promise<Buffer> {
    const bytes = this.unread.length > 0 ? this.unread : await this.receive()
    this.unread = bytes.subarray(limit)
    return bytes.subarray(0, limit)
  }

  close(): void {
    this.fail(new Mistake(`The connection to ${this.where} was closed.`))
  }

  /** Replies come in the order of their requests. A failure is that of all later turns too. */
  private inTurn<T>(read: () => Promise<T>): Promise<T> {
    this.turns++
    this.lastTurnMs = nowMs()
    const turn = this.lastTurn.then(read).finally(() => this.turns--)
    this.lastTurn = turn
    return turn
  }

  private async exactly(length: number): Promise<Buffer> {
    const pieces: Buffer[] = []
    for (let left = length; left > 0; left -= pieces.at(-1)!.length) pieces.push(await this.some(left))
    return pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces)
  }

  private async receive(): Promise<Buffer> {
    for (;;) {
      const bytes: Buffer | null = this.socket.read()
      this.receivedBytes += bytes?.length ?? 0
      if (bytes !== null) return bytes
      if (this.failure !== null) throw this.failure
      const ms = Math.max(this.patienceMs, this.grantedMs)
      const cancel = deadline(ms, () => this.fail(silent(this.where, ms)))
      await new Promise<void>(resolve => {
        this.wake = resolve
      })
      cancel()
    }
  }

  private garbled(): never {
    this.fail(notResp(this.where))
    throw notResp(this.where)
  }

  private fail(failure: Mistake): void {
    this.failure ??= failure
    this.letIdle()
    this.socket.destroy()
  }
}
