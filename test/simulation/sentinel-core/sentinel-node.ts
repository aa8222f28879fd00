/*
 * A sentinel process in the simulator: the real core, with virtual links and a virtual disk. When the process
 * is killed, writes that the disk has not finished are lost.
 */

import { configLines } from '../../../sentinel/core/admin/config-lines.ts'
import { loadDirectives } from '../../../sentinel/core/admin/config-load.ts'
import type { Action, CoreCommand, Event } from '../../../sentinel/core/events.ts'
import { Pace } from '../../../sentinel/core/pace.ts'
import { createState } from '../../../sentinel/core/state.ts'
import type { SentinelState } from '../../../sentinel/core/types.ts'
import { sign } from '../../../sentinel/io/signatures.ts'
import { REFUSED } from '../../../shared/ports/dial.ts'
import type { Reply } from '../../../shared/resp/reply.ts'
import type { Socket, VirtualNetwork } from '../world/network.ts'
import type { SeededRandom } from '../world/random.ts'
import { type Commands, type Message, Process } from './process.ts'

export type StepFunction = (state: SentinelState, event: Event, now: number) => Action[]

/** Called before and after the node's steps; the checkers use it. */
export interface Observer {
  stepped(node: SentinelNode, event: Event, actions: readonly Action[]): void
  restarted(node: SentinelNode): void
}

export class SentinelNode extends Process {
  readonly port = 26379
  readonly myid: string
  state: SentinelState
  diskLatencyMin = 1
  diskLatencyMax = 6
  /** Slower than a process's, which makes long runs cheaper. */
  tickMs = 50
  /** From its next start it ticks as a process does, in place of `tickMs`. */
  rests = false
  pace: Pace | null = null
  private timers = 0
  diskBroken = false
  /** The number of writes before the disk fails. */
  diskWritesLeft = Number.POSITIVE_INFINITY
  /** Since its start, the process has sent something that is not on disk. */
  forgetful = false
  /** The process before the restart had sent something that was not on disk. */
  forgot = false
  private refuseOnce = false
  /**
   * Published events (without those that are only logged), as "+sdown payload", with their time; for
   * scenarios.
   */
  readonly published: { at: number; text: string }[] = []
  /** Replies to commands sent by `command`, by their number. */
  readonly answers = new Map<number, unknown>()

  private file: string[]
  private clockOffset = 0
  private diskFreeAt = 0
  private stepping = false
  private queue: Event[] = []
  private nextClient = 1
  private readonly replies = new Map<number, (value: unknown) => void>()
  private readonly links = new Map<number, Socket>()
  private readonly observer: Observer
  private readonly stepFunction: StepFunction

  constructor(
    host: string,
    file: string[],
    network: VirtualNetwork,
    random: SeededRandom,
    observer: Observer,
    stepFunction: StepFunction,
  ) {
    super(host, network, random)
    this.myid = random.hex(40)
    this.file = [`sentinel myid ${this.myid}`, ...file]
    this.observer = observer
    this.stepFunction = stepFunction
    this.state = this.loaded()
  }

  get now(): number {
    return Math.floor(this.clock.now) + this.clockOffset
  }

  private loaded(): SentinelState {
    const state = createState({
      myid: this.myid,
      port: this.port,
      seed: this.random.between(0, 2 ** 31),
      now: this.now,
      environment: {
        canExecute: () => true,
        canResolve: () => true,
        addressOf: (host: string) => host,
        sign,
      },
    })
    state.periods.tiltPeriod = 4000
    const directives = this.file.map((text, i) => ({ args: text.split(' ').slice(1), line: i + 1, text }))
    const error = loadDirectives(state, directives, this.now)
    if (error !== null) throw new Error(`own file not readable: ${error.text}: ${error.reason}`)
    return state
  }

  start(): void {
    if (this.alive) return
    this.beginLife()
    // A disk on which one process could write nothing also fails at the first write of the next process.
    this.forgot = this.forgetful
    this.refuseOnce = this.forgetful
    this.forgetful = false
    this.state = this.loaded()
    this.pace = this.rests ? new Pace() : null
    this.observer.restarted(this)
    this.deliver({ type: 'started' })
    this.tick()
  }

  kill(): void {
    if (!this.alive) return
    this.life.close()
    this.queue = []
    this.links.clear()
    this.replies.clear()
  }

  /** Its monotonic clock jumps ahead, as after a suspended machine. */
  jumpClock(ms: number): void {
    this.clockOffset += ms
  }

  private tick(): void {
    this.deliver(this.pace?.tick() ?? { type: 'tick' })
    this.setTimer()
  }

  private setTimer(): void {
    const timer = ++this.timers
    this.life.in(this.pace?.periodMs ?? this.tickMs, () => timer === this.timers && this.tick())
  }

  deliver(event: Event): void {
    if (!this.alive) return
    this.queue.push(event)
    if (this.stepping) return
    this.stepping = true
    while (this.queue.length > 0 && this.alive) {
      const next = this.queue.shift()!
      const actions = this.stepFunction(this.state, next, this.now)
      for (const action of actions) {
        this.perform(action)
        if (!this.alive) break
      }
      this.observer.stepped(this, next, actions)
      if (this.pace?.stepped(this.state, next, actions, this.now)) this.setTimer()
    }
    this.stepping = false
  }

  /** Sends SENTINEL name args like a client. The reply is stored in `answers` under the returned number. */
  command(name: CoreCommand, ...args: string[]): number {
    const client = this.nextClient++
    this.replies.set(client, value => this.answers.set(client, value))
    this.deliver({ type: 'command', client, name, args })
    return client
  }

  protected received(commands: Commands, reply: (value: unknown) => void): void {
    const [name, first, ...rest] = commands.at(-1)! as [string, string, ...string[]]
    if (name === 'PING') {
      reply('PONG')
    } else if (name === 'PUBLISH') {
      this.deliver({ type: 'hello', link: null, text: rest[0]! })
      reply(1)
    } else {
      const client = this.nextClient++
      this.replies.set(client, reply)
      this.deliver({ type: 'command', client, name: first as CoreCommand, args: rest })
    }
  }

  private perform(action: Action): void {
    switch (action.type) {
      case 'openLink':
        this.openLink(action)
        break
      case 'closeLink':
        this.links.get(action.link)?.destroy()
        this.links.delete(action.link)
        break
      case 'send':
        if (!this.links.has(action.link)) throw new Error('send on a link that is not open')
        this.links.get(action.link)!.post([action.request, action.commands])
        break
      case 'persist':
        this.persist(action.token)
        break
      case 'publish':
        if (action.level !== 'debug')
          this.published.push({ at: this.clock.now, text: `${action.name} ${action.payload}` })
        break
      case 'answer': {
        const reply = this.replies.get(action.client)
        this.replies.delete(action.client)
        reply?.(action.reply)
        break
      }
      case 'exit':
        this.kill()
        break
      default:
    }
  }

  private openLink(action: Extract<Action, { type: 'openLink' }>): void {
    const { link, kind, host, port } = action
    const closed = (reason: string | null): void => {
      if (this.links.get(link) !== socket) return
      this.perform({ type: 'closeLink', link })
      this.deliver({
        type: 'linkDown',
        link,
        reason: reason ?? 'Connection closed',
        refused: reason === REFUSED,
      })
    }
    const timeout = this.life.after(action.timeoutMs, () => closed('Connection timed out'))
    const socket = this.network.dial(this.life, host, port, { opened() {}, data() {}, closed })
    socket.onMessage = ([request, reply]: Message<Reply>) => {
      if (request !== null) return this.deliver({ type: 'reply', request, reply })
      if (typeof reply === 'string') return this.deliver({ type: 'hello', link, text: reply })
      timeout.cancel()
      if (kind === 'pubsub') socket.post([null, [['SUBSCRIBE']]])
      this.deliver({ type: 'linkUp', link, localAddress: this.host })
    }
    this.links.set(link, socket)
  }

  private persist(token: number): void {
    const { life } = this
    if (--this.diskWritesLeft < 0) this.diskBroken = true
    const broken = this.diskBroken || this.refuseOnce
    this.refuseOnce = false
    const lines = configLines(this.state)
    // Writes end in the order in which they were requested.
    this.diskFreeAt = Math.max(
      this.diskFreeAt,
      this.clock.now + this.random.between(this.diskLatencyMin, this.diskLatencyMax),
    )
    this.clock.after(this.diskFreeAt - this.clock.now, () => {
      if (!life.alive) return
      if (!broken) this.file = lines
      life.now(() => {
        if (!broken) this.forgetful = false
        if (broken) {
          this.forgetful = true
          this.deliver({ type: 'persistFailed', token, reason: 'No space left on device' })
        } else this.deliver({ type: 'persisted', token })
      })
    })
  }
}
