// One case on one server: its fixtures and copies, and the CPU time of its batches.
import { connect, type Socket } from 'node:net'
import { plain } from '../../support/reply.ts'
import { restingCpuUs } from '../process-usage.ts'
import { ReplyCounter } from '../reply-counter.ts'
import { encode } from '../row.ts'
import { allWordsOf, type Case, compile, fixturesOf, type Suite, sizes, type Template } from './case.ts'
import { patienceMs, type Runner, untilFreed } from './runner.ts'

const buffer = Buffer.allocUnsafe(1 << 20)
const firstTurn = { copy: 0, i: 0, serial: 0 }

export class ErrorReply extends Error {}

/** A connection that only counts replies. */
class Pipe {
  private readonly socket: Socket
  private counter = new ReplyCounter()
  private expected = 0
  private done: PromiseWithResolvers<void> | undefined

  constructor(port: number) {
    const callback = (length: number) => {
      this.counter.feed(buffer, length)
      if (this.counter.replies >= this.expected) this.done?.resolve()
      return true
    }
    this.socket = connect({ port, host: '127.0.0.1', noDelay: true, onread: { buffer, callback } })
    this.socket.setTimeout(patienceMs, () => this.done?.reject(new Error('no reply')))
    this.socket.on('error', error => this.done?.reject(error))
    this.socket.on('close', () => this.done?.reject(new Error('the connection was closed')))
  }

  async send(requests: readonly string[], repliesEach = 1): Promise<void> {
    if (requests.length === 0) return
    this.counter = new ReplyCounter()
    this.expected = requests.length * repliesEach
    const done = Promise.withResolvers<void>()
    this.done = done
    this.socket.write(requests.join(''), 'latin1', error => error && done.reject(error))
    await done.promise
    if (this.counter.error !== undefined) throw new ErrorReply(this.counter.error)
  }

  close(): void {
    this.socket.destroy()
  }
}

export class Trial {
  readonly runner: Runner
  /** The most requests in a batch. */
  readonly most: number
  /** When its measured batches began and ended, in microseconds of the monotonic clock. */
  readonly spans: [number, number][] = []
  /** What its first request took. */
  firstUs = 0
  private readonly each: Case
  private readonly suite: Suite
  private readonly n: number
  private readonly pipe: Pipe
  /** The words that end in @ or ~. */
  private readonly scratch: string[]
  private readonly sharesCopy: boolean
  private readonly hasCopies: boolean
  private listener: Pipe | undefined
  private line: Template | undefined
  private before: Template | undefined
  private copies = 0
  /** The requests that the shared copy has had. */
  private used = 0
  private serial = 0

  constructor(runner: Runner, each: Case, suite: Suite, n: number) {
    this.runner = runner
    this.each = each
    this.suite = suite
    this.n = n
    this.pipe = new Pipe(runner.server.port)
    this.scratch = allWordsOf(each).filter(word => /\w[@~]$/.test(word))
    this.sharesCopy = n > sizes.small && this.scratch.some(word => word.endsWith('~'))
    this.hasCopies = this.scratch.some(word => word.slice(0, -1) in suite.fixtures)
    const isCostly = n > sizes.small && this.hasCopies && !this.sharesCopy
    this.most = each.batch ?? (each.flushes || each.usesUp || isCostly ? 1 : this.hasCopies ? 1000 : 2000)
  }

  /** Runs a batch without measuring it. */
  async run(count: number): Promise<void> {
    await this.pipe.send(await this.prepare(count), this.line!.replies)
  }

  /** The server's CPU time for a batch, in microseconds. */
  async measure(count: number): Promise<number> {
    const { pid } = this.runner.server
    const now = () => Number(process.hrtime.bigint() / 1000n)
    const requests = await this.prepare(count)
    await untilFreed(this.runner)
    const start = await restingCpuUs(pid)
    const began = now()
    await this.pipe.send(requests, this.line!.replies)
    let end = await restingCpuUs(pid)
    if (await untilFreed(this.runner)) end = await restingCpuUs(pid)
    this.spans.push([began, now()])
    return end - start
  }

  /** The next batch gets a new shared copy, so that a longer warm-up leaves no other value. */
  renew(): void {
    this.used = this.n
  }

  /** A server that has refused the case may refuse its `after` too. */
  async end(hasRefused = false): Promise<void> {
    this.pipe.close()
    this.listener?.close()
    await this.runner.admin.send('DEL', 'out', ...this.scratchKeys())
    if (!this.each.after || !this.line) return
    await this.ask(this.each.after).catch(error => {
      if (!hasRefused || !(error instanceof ErrorReply)) throw error
    })
  }

  private async ask(line: string): Promise<string> {
    const { admin } = this.runner
    const { fill, replies } = compile(line, this.n)
    admin.write(fill(firstTurn))
    const all = await Promise.all(Array.from({ length: replies }, () => admin.next().then(plain)))
    const error = all.find(reply => reply instanceof Error)
    if (error) throw new ErrorReply(error.message)
    return String(all.flat().at(-1))
  }

  private async prepare(count: number): Promise<string[]> {
    const { each, n, sharesCopy, hasCopies } = this
    for (const name of fixturesOf(each, this.suite)) await this.build(name)
    if (each.flushes) this.runner.built.clear()
    if (each.listener && !this.listener) {
      this.listener = new Pipe(this.runner.server.port)
      await this.listener.send([compile(each.listener, n).fill(firstTurn)])
    }
    if (this.line === undefined || each.usesUp) {
      const reply = each.once && (await this.ask(each.once))
      this.line = compile(each.line, n, reply)
      if (each.before) this.before = compile(each.before, n, reply)
    }
    if (!sharesCopy) await this.copy(count)
    else if (this.copies === 0 || this.used + count > n / 3) await this.copy(1)
    const turns = Array.from({ length: count }, (_, at) => ({
      copy: sharesCopy ? 0 : at,
      i: sharesCopy ? this.used++ : hasCopies ? 0 : at,
      serial: this.serial++,
    }))
    if (this.before) await this.pipe.send(turns.map(this.before.fill), this.before.replies)
    return turns.map(this.line.fill)
  }

  private async build(name: string): Promise<void> {
    if (this.runner.built.has(name)) return
    const requests: string[] = []
    let words = 0
    for (const request of this.suite.fixtures[name]!(name, this.n)) {
      requests.push(encode(request))
      words += request.length
      if (words < 20_000) continue
      await this.pipe.send(requests.splice(0))
      words = 0
    }
    await this.pipe.send(requests)
    this.runner.built.add(name)
  }

  private scratchKeys(): string[] {
    return this.scratch.flatMap(word => Array.from({ length: this.copies }, (_, copy) => word + copy))
  }

  private async copy(copies: number): Promise<void> {
    const old = this.scratchKeys()
    const requests = old.length > 0 ? [['DEL', ...old]] : []
    this.copies = copies
    this.used = 0
    for (const key of this.scratchKeys()) {
      const fixture = key.replace(/[@~]\d+$/, '')
      if (fixture in this.suite.fixtures) requests.push(['COPY', fixture, key])
    }
    await this.pipe.send(requests.map(encode))
  }
}
