/*
 * Workers of one application that close their connection at a timeout. Some send the request again, and some
 * go on with their next, which may have the same bytes. Each new connection goes to any proxy.
 */
import { latin1 } from '../../../shared/bytes/text.ts'
import type { Excuse } from '../checkers/excuses.ts'
import { endOfReply, requests } from '../world/client.ts'
import { Life } from '../world/life.ts'
import type { Socket } from '../world/network.ts'
import type { ProxyMachine } from '../world/proxy-machine.ts'
import type { World } from '../world/world.ts'
import { REFUSAL } from './application.ts'

const HOST = '10.0.4.10'
const [COUNTER, JOBS, EMPTIED] = ['{impatient}n', '{impatient}jobs', '{impatient}emptied']
const PUSH = `RPUSH ${EMPTIED} x`
/** A server keeps a reply for ten seconds. */
const RESEND_MAX_MS = 8000

/** One time that a request was sent. */
interface Attempt {
  readonly proxy: ProxyMachine
  readonly socket: Socket
  readonly at: number
}

/** A request or a pipeline of the application, however often it is sent. */
interface Call {
  readonly lines: readonly string[]
  readonly attempts: Attempt[]
  /** The last reply, if it is no error. */
  reply: string | null
}

export class Impatient {
  isStopping = false
  private readonly calls: Call[] = []
  private readonly world: World
  private readonly life: Life
  private readonly proxies: readonly ProxyMachine[]
  /** The connections on which a proxy has sent something that the worker has not read. */
  private readonly crossed = new Set<Socket>()
  private working = 0
  private final: string[] | null = null
  private lost: string | null = null

  constructor(world: World, proxies: readonly ProxyMachine[]) {
    this.world = world
    this.proxies = proxies
    this.life = new Life(world.time, HOST)
    this.work(1000, true, () => this.mixed())
    this.work(500, true, () => this.mixed())
    this.work(500, false, () => [`INCR ${COUNTER}`])
    this.work(300, false, last => this.afterEmptying(last))
  }

  get isDone(): boolean {
    return this.final !== null
  }

  private mixed(): string[] {
    const push = `RPUSH ${JOBS} ${this.calls.length}`
    return this.world.random.pick([
      [`INCR ${COUNTER}`],
      [push],
      ['MULTI', `SADD ${JOBS}:set a`, push, 'EXEC'],
    ])
  }

  /** A push that is confirmed after the list was deleted is in the list, whatever became of an equal one. */
  private afterEmptying(last: Call | undefined): string[] {
    if (last?.reply === ':0' && last.lines[0].startsWith('LLEN'))
      this.lost = `a confirmed push is not in its list: ${this.lastEmptyings()}`
    if (last?.lines[0] === PUSH) return [last.reply === null ? `DEL ${EMPTIED}` : `LLEN ${EMPTIED}`]
    return last?.reply === null ? [`DEL ${EMPTIED}`] : [PUSH]
  }

  private lastEmptyings(): string {
    const calls = this.calls.filter(({ lines }) => lines[0].includes(EMPTIED)).slice(-8)
    return calls.map(call => `${call.lines[0].split(' ')[0]} ${timesOf(call)} gets ${call.reply}`).join('; ')
  }

  private work(timeoutMs: number, resends: boolean, plan: (last: Call | undefined) => string[]): void {
    const { random, time } = this.world
    const connection = new Connection(this.world, this.life, this.proxies, timeoutMs, this.crossed)
    const next = (last?: Call): void => {
      if (this.isStopping) return void (--this.working === 0 && this.readAll(connection))
      const call: Call = { lines: plan(last), attempts: [], reply: null }
      this.calls.push(call)
      // Its next request, which may equal one that it gave up on, is then the first of a connection.
      if (call.lines[0] === PUSH && last?.lines[0].startsWith('DEL')) connection.close()
      attempt(call)
    }
    const attempt = (call: Call): void =>
      connection.ask(
        call.lines,
        sent => call.attempts.push(sent),
        replies => {
          const reply = replies?.at(-1) ?? null
          if (
            reply === null &&
            resends &&
            time.now - (call.attempts[0]?.at ?? time.now) < RESEND_MAX_MS &&
            !this.isStopping
          )
            return attempt(call)
          call.reply = reply === null || reply.startsWith('-') ? null : reply
          if (reply?.startsWith('-') && !REFUSAL.test(reply) && !/not run again|may have hung/.test(reply))
            this.lost = `${call.lines.at(-1)} gets ${reply}`
          this.life.after(random.pick([1, 5, 40]), () => next(call))
        },
      )
    this.working++
    next()
  }

  private readAll(connection: Connection): void {
    connection.ask(
      [`GET ${COUNTER}`, `LRANGE ${JOBS} 0 -1`],
      () => {},
      replies => {
        if (replies === null) this.readAll(connection)
        else this.final = replies
      },
    )
  }

  private mostRuns({ attempts }: Call): number {
    return 1 + attempts.slice(0, -1).filter(({ socket }) => this.crossed.has(socket)).length
  }

  /** After `isDone`: what is wrong, or null. Each excuse that was needed goes to `use`. */
  judge(use: (excuse: Excuse) => void): string | null {
    const { calls, final } = this
    if (this.lost !== null || final === null) return this.lost ?? 'the last reads get no reply'
    const copies = Map.groupBy(
      final[1].split('\r\n').filter(line => /^\d/.test(line)),
      job => job,
    )
    for (const [job, { lines, reply }] of calls.entries()) {
      const n = copies.get(`${job}`)?.length ?? 0
      if (!lines.includes(`RPUSH ${JOBS} ${job}`)) continue
      if (n === 0 && reply !== null) return `job ${job} was confirmed, and is missing`
      if (n > this.mostRuns(calls[job])) return `job ${job} was pushed ${n} times: ${timesOf(calls[job])}`
      if (n > 1) use('crossed close')
    }
    const increments = calls.filter(({ lines }) => lines[0].startsWith('INCR'))
    const values = increments.flatMap(({ reply }) => (reply === null ? [] : Number(reply.slice(1))))
    const most = increments.reduce((sum, call) => sum + this.mostRuns(call), 0)
    const counter = Number(final[0].split('\r\n')[1] ?? 0)
    if (new Set(values).size < values.length) return 'two increments have got the same reply'
    if (values.some(value => value > counter)) return `a confirmed increment is beyond ${counter}`
    return counter > most ? `${most} increments have counted to ${counter}` : null
  }
}

function timesOf({ attempts }: Call): string {
  return attempts.map(({ at, proxy }) => `at ${Math.round(at)} to ${proxy.host}`).join(', ')
}

/** As in a library: it is opened with a handshake when it is needed, and closed at a timeout. */
class Connection {
  private open: Omit<Attempt, 'at'> | null = null
  private take: (reply: string | null) => void = () => {}
  private readonly world: World
  private readonly life: Life
  private readonly proxies: readonly ProxyMachine[]
  private readonly timeoutMs: number
  private readonly crossed: Set<Socket>

  constructor(
    world: World,
    life: Life,
    proxies: readonly ProxyMachine[],
    timeoutMs: number,
    crossed: Set<Socket>,
  ) {
    this.world = world
    this.life = life
    this.proxies = proxies
    this.timeoutMs = timeoutMs
    this.crossed = crossed
  }

  /** `done` gets null after a timeout, or if the connection has closed. */
  ask(
    lines: readonly string[],
    sent: (attempt: Attempt) => void,
    done: (replies: string[] | null) => void,
  ): void {
    if (this.open === null) {
      this.dial()
      return this.await(1, replies =>
        replies?.[0] === '+OK' ? this.ask(lines, sent, done) : this.fail(done),
      )
    }
    const bytes = requests(lines)
    sent({ ...this.open, at: this.world.time.now })
    this.open.socket.send(bytes, 0, bytes.length)
    this.await(lines.length, replies => (replies === null ? this.fail(done) : done(replies)))
  }

  private fail(done: (replies: null) => void): void {
    this.close()
    this.life.after(5, () => done(null))
  }

  private await(count: number, done: (replies: string[] | null) => void): void {
    const replies: string[] = []
    const timer = this.life.after(this.timeoutMs, () => this.take(null))
    this.take = reply => {
      if (reply !== null && replies.push(reply) < count) return
      timer.cancel()
      this.take = () => {}
      done(reply === null ? null : replies)
    }
  }

  private dial(): void {
    const proxy = this.world.random.pick(this.proxies)
    let received = ''
    const socket = this.world.network.dial(this.life, proxy.host, 6379, {
      opened: () => {
        const bytes = requests(['SELECT 1'])
        socket.send(bytes, 0, bytes.length)
      },
      data: (chunk, n) => {
        received += latin1(chunk, 0, n)
        for (let end = endOfReply(received, 0); end > 0; end = endOfReply(received, 0)) {
          const reply = received.slice(0, end - 2)
          received = received.slice(end)
          this.take(reply)
        }
      },
      closed: () => {
        if (this.open?.socket !== socket) return
        // The proxy cannot tell a reset from a client that wanted no reply.
        if (socket.failure !== null) this.crossed.add(socket)
        this.open = null
        this.take(null)
      },
    })
    this.open = { proxy, socket }
  }

  close(): void {
    const socket = this.open?.socket
    this.open = null
    if (socket === undefined) return
    const { peer } = socket
    if (peer?.underWay) this.crossed.add(socket)
    if (peer) {
      const write = peer.write.bind(peer)
      peer.write = (...bytes) => this.crossed.add(socket) && write(...bytes)
    }
    socket.destroy()
  }
}
