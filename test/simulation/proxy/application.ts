/*
 * An application behind a proxy: one connection that counts and pushes in pipelines, and one that pops what it
 * has pushed. Nobody else has their keys, so each reply is known: one that is lost, repeated, out of order or
 * made again at a later moment is wrong.
 */
import { createHash } from 'node:crypto'
import { latin1 } from '../../../shared/bytes/text.ts'
import { endOfReply, requests } from '../world/client.ts'
import { Life } from '../world/life.ts'
import type { World } from '../world/world.ts'

const SCRIPT = "redis.call('INCR',KEYS[1]);return(redis.call('INCR',KEYS[1]))"
const SHA = createHash('sha1').update(SCRIPT).digest('hex')
/** A direct client gets these too, from a primary without memory, disk or `min-replicas-to-write`. */
export const REFUSAL = /^-(OOM|MISCONF|EXECABORT|NOREPLICAS Not enough)/
const IN_FLIGHT_MAX = 12
/** The lengths of elements and texts. Replies of the last two are not logged as they are. */
const LENGTHS = [1, 1, 1, 1, 300, 700]

/** A request, and its reply if it is not refused. */
export type Step = readonly [line: string, expected: (reply: string) => string]

export interface Complaint {
  readonly text: string
  /** Of a connection that was closed. */
  readonly addr: string | null
  /** When the oldest request without a reply was sent. */
  readonly sentAt: number
}

export class Application {
  answered = 0
  isStopping = false
  /** Between two pipelines it waits for one of these. */
  pausesMs = [1, 1, 2, 30]
  private counter = 0
  private pushes = 0
  private text = '$-1'
  private readonly pushed: string[] = []
  private readonly popped: string[] = []
  private hasScript = false
  private readonly planned: Step[] = []
  private readonly inFlight: [Step, number][] = []
  private popSentAt = 0
  protected readonly world: World
  protected readonly name: string
  protected readonly life: Life
  private readonly onComplaint: (complaint: Complaint) => void

  constructor(world: World, proxy: string, name: string, onComplaint: (complaint: Complaint) => void) {
    this.world = world
    this.name = name
    this.life = new Life(world.time, `10.0.4.${world.random.between(1, 9)}`)
    this.onComplaint = onComplaint
    const select = `SELECT ${this.database()}`
    const pop = `BLPOP ${name}:queue ${world.random.pick([0, 0.1])}`
    this.planned.push([select, () => '+OK'])
    this.connect(
      proxy,
      send => this.produce(send),
      reply => this.check(reply),
      () => this.inFlight[0]?.[1] ?? world.time.now,
    )
    this.connect(
      proxy,
      send => send([select]),
      (reply, send) => {
        if (reply.startsWith('*2')) this.popped.push(reply.split('\r\n')[4]!)
        else if (!/^(\+OK|\*-1)$/.test(reply) && !REFUSAL.test(reply)) this.complain(`${pop} gets ${reply}`)
        this.comparePops()
        this.popSentAt = world.time.now
        this.life.after(reply.startsWith('-') ? 50 : 1, () => send([pop]))
      },
      () => this.popSentAt,
    )
  }

  /** Whether all its requests are answered, and all that it has pushed is popped. */
  get isDone(): boolean {
    return (
      !this.life.alive ||
      [this.planned, this.inFlight, this.pushed, this.popped].every(each => each.length === 0)
    )
  }

  /** Its last request shows the counter. */
  stop(): void {
    this.isStopping = true
    this.planned.push(this.read())
  }

  protected database(): number {
    return this.world.random.below(2) + 1
  }

  protected connect(
    proxy: string,
    begin: (send: Send) => void,
    take: (reply: string, send: Send) => void,
    sentAt: () => number,
  ): void {
    let [received, addr] = ['', '']
    const send: Send = lines => {
      const bytes = requests(lines)
      socket.send(bytes, 0, bytes.length)
    }
    const socket = this.world.network.dial(this.life, proxy, 6379, {
      opened: (_socket, _addr, laddr) => {
        addr = laddr
        begin(send)
      },
      data: (chunk, n) => {
        received += latin1(chunk, 0, n)
        for (let end = endOfReply(received, 0); end > 0; end = endOfReply(received, 0)) {
          take(received.slice(0, end - 2), send)
          received = received.slice(end)
        }
      },
      closed: reason => this.complain(reason ?? 'closed', addr, sentAt()),
    })
  }

  /** Pipelines end anywhere, also inside a transaction. */
  private produce(send: Send): void {
    const { random, time } = this.world
    while (!this.isStopping && this.planned.length < 4) this.planned.push(...this.plan())
    const steps = this.planned.splice(0, Math.min(random.between(1, 4), IN_FLIGHT_MAX - this.inFlight.length))
    for (const step of steps) this.inFlight.push([step, time.now])
    if (steps.length > 0) send(steps.map(([line]) => line))
    this.life.after(random.pick(this.pausesMs), () => this.produce(send))
  }

  private read(): Step {
    return [`GET ${this.name}`, () => (this.counter === 0 ? '$-1' : bulk(`${this.counter}`))]
  }

  protected plan(): Step[] {
    const { name } = this
    const add = (n: number): string => `:${(this.counter += n)}`
    const queued: Step = [`INCR ${name}`, () => '+QUEUED']
    const element = `${this.pushes++}`.padEnd(this.world.random.pick(LENGTHS), '.')
    const replaced = (): string => {
      const old = this.text
      this.text = bulk(element)
      return old
    }
    // No replica can make this reply, so a write waits for it.
    if (this.pushes % 64 === 0)
      return [["EVAL_RO return(string.rep('x',9000)) 0", () => bulk('x'.repeat(9000))]]
    const pushed = (): string => {
      this.pushed.push(element)
      return ':'
    }
    const ran = (): string => {
      this.hasScript = true
      return add(2)
    }
    return this.world.random.pick<Step[]>([
      [[`INCR ${name}`, () => add(1)]],
      [this.read()],
      [
        [`GET ${name}:text`, () => this.text],
        [`GETSET ${name}:text ${element}`, replaced],
      ],
      [[`RPUSH ${name}:queue ${element}`, pushed]],
      [[`${this.hasScript ? `EVALSHA ${SHA}` : `EVAL ${SCRIPT}`} 1 ${name}`, ran]],
      [['MULTI', () => '+OK'], queued, queued, ['EXEC', () => `*2\r\n${add(1)}\r\n${add(1)}`]],
    ])
  }

  private check(reply: string): void {
    const [line, expected] = this.inFlight.shift()?.[0] ?? ['nothing', () => 'nothing']
    if (REFUSAL.test(reply)) return
    const wanted = expected(reply)
    // The length of the queue depends on the other connection.
    if (wanted !== reply && wanted !== reply[0])
      this.complain(`${line} gets ${JSON.stringify(reply)}, not ${JSON.stringify(wanted)}`)
    this.answered++
    this.comparePops()
  }

  private comparePops(): void {
    while (this.pushed.length > 0 && this.popped.length > 0) {
      const [pushed, popped] = [this.pushed.shift(), this.popped.shift()]
      if (pushed !== popped) this.complain(`${popped} is popped instead of ${pushed}`)
    }
  }

  /** It ends with its first complaint. */
  complain(text: string, addr: string | null = null, sentAt = 0): void {
    if (!this.life.alive) return
    this.world.note(this.name, text)
    this.life.close()
    this.onComplaint({ text, addr, sentAt })
  }
}

export const bulk = (text: string): string => `$${text.length}\r\n${text}`

type Send = (lines: readonly string[]) => void
