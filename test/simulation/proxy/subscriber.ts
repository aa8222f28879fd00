/*
 * A subscriber behind a proxy, and the only publisher of its channels: behind any proxy, or on the same
 * connection. Messages are numbered, so one that is missing, repeated or out of order is seen. One channel is
 * subscribed and unsubscribed all the time.
 */
import { latin1 } from '../../../shared/bytes/text.ts'
import { endOfReply, requests } from '../world/client.ts'
import { Life } from '../world/life.ts'
import type { World } from '../world/world.ts'
import type { Complaint } from './application.ts'

const PUBLISH = "return(redis.call('PUBLISH',ARGV[1],ARGV[2]))"
const REFUSAL = /^-(OOM|MISCONF|EXECABORT|NOREPLICAS Not enough)/
const IN_FLIGHT_MAX = 12
const MARK_MS = 100
/** The subscriptions through which a message on each channel arrives. */
const WAYS: Record<string, string[]> = { a: ['a', 'a*'], ab: ['a*', '*b'], s: ['s'], t: [], other: [] }

/** How it differs before shards. */
export interface Manner {
  /** The hash tags of its shard channel, and of the key of its scripts and transactions. */
  readonly channelTag: string
  readonly keyTag: string
  /** Those of `WAYS` on which it publishes. */
  readonly channels: readonly string[]
  /** False if messages may overtake each other. Then it is judged only at the end whether all have come. */
  readonly isOrdered: boolean
  /** A pattern that it subscribes to, and that matches none of its messages. */
  readonly idlePattern?: string | undefined
}

const USUAL: Manner = { channelTag: '', keyTag: '', channels: Object.keys(WAYS), isOrdered: true }

interface Connection {
  send(lines: readonly string[], then?: (reply: string) => void): void
  readonly inFlight: { readonly at: number; readonly then?: (reply: string) => void }[]
}

interface Published {
  readonly owed: Set<string>
  readonly got: Set<string>
  readonly sentAt: number
  isAnswered: boolean
}

export class Subscriber {
  answered = 0
  isStopping = false
  pausesMs = [0, 1, 2, 30]
  private readonly published: Published[] = []
  /** The number of the last message that has arrived, and of the first that is not judged yet. */
  private latest = 0
  private judged = 0
  /** The proxy's last mark is not older. Without one, any start of a server may close it. */
  private markedAt = -1
  private toggled: 'off' | 'changing' | 'on' = 'off'
  private listening!: Connection
  private publishing: Connection | null = null
  private readonly manner: Manner
  private readonly world: World
  private readonly name: string
  private readonly life: Life
  private readonly onComplaint: (complaint: Complaint) => void

  constructor(
    world: World,
    proxies: string[],
    name: string,
    onComplaint: (complaint: Complaint) => void,
    manner = USUAL,
  ) {
    const { random, time } = world
    this.manner = manner
    this.world = world
    this.name = name
    this.life = new Life(time, `10.0.4.${random.between(1, 9)}`)
    this.onComplaint = onComplaint
    const kind = random.pick(['RESP2', 'RESP3', 'one connection'])
    const lines = ['SUBSCRIBE @a', 'PSUBSCRIBE @a*', 'PSUBSCRIBE @*b', `SSUBSCRIBE ${manner.channelTag}@s`]
    if (manner.idlePattern !== undefined) lines.push(`PSUBSCRIBE ${manner.idlePattern}`)
    const begin = (publishing: Connection): void => {
      this.publishing = publishing
      this.markedAt = time.now - MARK_MS
      this.act()
    }
    this.connect(proxies[0]!, listening => {
      this.listening = listening
      listening.send(kind === 'RESP2' ? lines : ['HELLO 3', ...lines], () =>
        kind === 'one connection' ? begin(listening) : this.connect(random.pick(proxies), begin),
      )
    })
  }

  get isDone(): boolean {
    const isServed = ({ isAnswered, owed, got }: Published): boolean => isAnswered && owed.isSubsetOf(got)
    return (
      !this.life.alive || (this.toggled !== 'changing' && this.published.slice(this.judged).every(isServed))
    )
  }

  stop(): void {
    this.isStopping = true
  }

  private connect(proxy: string, begin: (connection: Connection) => void): void {
    const { network, time } = this.world
    const inFlight: Connection['inFlight'] = []
    let [received, addr] = ['', '']
    const send: Connection['send'] = (lines, then) => {
      const bytes = requests(lines.map(line => line.replaceAll('@', `${this.name}:`)))
      inFlight.push(...lines.slice(1).map(() => ({ at: time.now })), { at: time.now, then })
      socket.send(bytes, 0, bytes.length)
    }
    const socket = network.dial(this.life, proxy, 6379, {
      opened: (_socket, _addr, laddr) => {
        addr = laddr
        begin({ send, inFlight })
      },
      data: (chunk, n) => {
        received = asResp2(received + latin1(chunk, 0, n))
        for (let end = endOfReply(received, 0); end > 0; end = endOfReply(received, 0)) {
          const reply = received.slice(0, end - 2)
          const words = reply.split('\r\n')
          received = received.slice(end)
          if (words[2]?.endsWith('message')) this.hear(words[4]!.split(':')[1]!, Number(words.at(-1)))
          else if (inFlight.length === 0 || (/^[-@]/.test(reply) && !REFUSAL.test(reply)))
            this.complain(`gets ${reply}`)
          else inFlight.shift()!.then?.(reply)
        }
      },
      closed: reason =>
        this.complain(reason ?? 'closed', addr, Math.min(this.markedAt, inFlight[0]?.at ?? time.now)),
    })
  }

  private act(): void {
    const { random } = this.world
    if (this.isStopping) return
    if (this.toggled !== 'changing' && random.below(8) === 0) this.toggle()
    else if (this.publishing!.inFlight.length < IN_FLIGHT_MAX) this.publish()
    this.life.after(random.pick(this.pausesMs), () => this.act())
  }

  private toggle(): void {
    const next = this.toggled === 'on' ? 'off' : 'on'
    this.toggled = 'changing'
    for (const { isAnswered, owed } of this.published.slice(this.judged)) if (!isAnswered) owed.delete('t')
    this.listening.send([next === 'on' ? 'SUBSCRIBE @t' : 'UNSUBSCRIBE @t'], () => (this.toggled = next))
  }

  private publish(): void {
    const { random } = this.world
    const { channels, channelTag, isOrdered, keyTag } = this.manner
    const channel = random.pick(channels)
    const keys = keyTag === '' ? '0' : `1 ${keyTag}`
    const owed = new Set(channel === 't' && this.toggled === 'on' && isOrdered ? ['t'] : WAYS[channel])
    const message: Published = { owed, got: new Set(), sentAt: this.world.time.now, isAnswered: false }
    const words = `@${channel} ${this.published.push(message) - 1}`
    const lines = random.pick([
      [`PUBLISH ${words}`],
      ['MULTI', `INCR ${keyTag}@n`, `PUBLISH ${words}`, 'EXEC'],
      [`EVAL ${PUBLISH} ${keys} ${words}`],
      [`EVAL redis.set_repl(redis.REPL_NONE);${PUBLISH} ${keys} ${words}`],
    ])
    this.publishing!.send(channel === 's' ? [`SPUBLISH ${channelTag}${words}`] : lines, reply => {
      if (REFUSAL.test(reply)) owed.clear()
      message.isAnswered = true
      this.answered++
      this.judge()
    })
  }

  private hear(way: string, number: number): void {
    const got = this.published[number]?.got
    if (got === undefined || got.has(way)) return this.complain(`message ${number} arrives again by ${way}`)
    if (number < this.latest) return this.complain(`message ${number} arrives after ${this.latest}`)
    got.add(way)
    if (!this.manner.isOrdered) return
    this.latest = number
    this.markedAt = this.published[number]!.sentAt - MARK_MS
    this.judge()
  }

  private judge(): void {
    for (; this.judged < this.latest && this.published[this.judged]!.isAnswered; this.judged++) {
      const { got, owed } = this.published[this.judged]!
      if (!owed.isSubsetOf(got))
        this.complain(`message ${this.judged} is missed by ${[...owed.difference(got)]}`)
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

/** Makes arrays of pushes and maps. No string may have a line that looks like one. */
export function asResp2(text: string): string {
  return text.replace(/^>/gm, '*').replace(/^%(\d+)\r/gm, (_, pairs) => `*${2 * pairs}\r`)
}
