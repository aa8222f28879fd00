/**
 * Drives the core: passes it one event at a time and performs the resulting actions in order. If an action
 * causes an event, that waits until the current step is finished.
 */
import { latin1Bytes } from '../../shared/bytes/text.ts'
import { utf8 } from '../../shared/config/split-args.ts'
import type { LogLevel } from '../../shared/ports/log.ts'
import type { Timer } from '../../shared/ports/timers.ts'
import { rewriteState } from '../config/rewrite.ts'
import { configLines } from '../core/admin/config-lines.ts'
import type { Action, Event, OpenLink, PublishEvent } from '../core/events.ts'
import { Pace } from '../core/pace.ts'
import { step } from '../core/step.ts'
import type { SentinelState } from '../core/types.ts'
import type { SentinelEngine } from '../engine/engine.ts'
import type { Sentinel } from '../engine/sentinel.ts'
import { Link } from './link.ts'
import type { SentinelPorts } from './ports.ts'

/** The same problem with a peer is logged again after this time. */
const COMPLAINT_MS = 60_000

/** Hears of each step after its actions were performed. */
export interface StepWatch {
  stepped(state: SentinelState, actions: readonly Action[], now: number): void
}

export class Shell {
  private readonly engine: SentinelEngine
  private readonly sentinel: Sentinel
  private readonly ports: SentinelPorts
  private readonly links: Map<number, Link>
  private readonly queue: Event[]
  private readonly complaints: Map<string, number>
  private readonly pace: Pace
  private ticks: Timer | null
  /** Null before the start: events wait for it. */
  private watch: StepWatch | null
  private stepping: boolean
  private stopped: boolean
  /** The newest token to be persisted. */
  private wanted: number
  private writing: boolean
  /** The log level if it was changed at run time, by this process or an earlier one; else null. */
  private loglevelChanged: LogLevel | null

  constructor(engine: SentinelEngine, ports: SentinelPorts, loglevel: LogLevel | null) {
    this.engine = engine
    this.sentinel = engine.sentinel
    this.ports = ports
    this.links = new Map()
    this.queue = []
    this.complaints = new Map()
    this.pace = new Pace()
    this.ticks = null
    this.watch = null
    this.stepping = false
    this.stopped = false
    this.wanted = 0
    this.writing = false
    this.loglevelChanged = loglevel
  }

  start(watch: StepWatch): void {
    const { state, store } = this.sentinel
    state.ownPassword = store.text('requirepass')
    this.watch = watch
    this.queue.unshift({ type: 'started' })
    this.work(watch)
    this.keepPace()
  }

  private keepPace(): void {
    this.ticks?.cancel()
    this.ticks = this.ports.timers.every(this.pace.periodMs, () => this.deliver(this.pace.tick()))
  }

  /** Ends the links; no further events are delivered. */
  stop(): void {
    this.stopped = true
    for (const link of this.links.values()) link.close()
    this.links.clear()
  }

  readonly deliver = (event: Event): void => {
    this.queue.push(event)
    if (this.watch !== null && !this.stepping) this.work(this.watch)
  }

  private work(watch: StepWatch): void {
    this.stepping = true
    for (let next = this.queue.shift(); next !== undefined && !this.stopped; next = this.queue.shift()) {
      const now = this.sentinel.now()
      const actions = step(this.sentinel.state, next, now)
      for (const action of actions) {
        this.perform(action)
        if (this.stopped) break
      }
      watch.stepped(this.sentinel.state, actions, now)
      if (this.ports.rests && this.pace.stepped(this.sentinel.state, next, actions, now)) this.keepPace()
    }
    this.stepping = false
    this.engine.endTurn()
  }

  private perform(action: Action): void {
    switch (action.type) {
      case 'openLink':
        this.openLink(action)
        break
      case 'closeLink':
        this.links.get(action.link)?.close()
        this.links.delete(action.link)
        break
      case 'send':
        this.links.get(action.link)?.send(action)
        break
      case 'publish':
        this.publish(action)
        break
      case 'persist':
        this.wanted = Math.max(this.wanted, action.token)
        if (!this.writing) this.persist()
        break
      case 'answer':
        this.engine.answer(action.client, action.reply)
        break
      case 'runScript':
        this.ports.scripts.run(action, this.deliver)
        break
      case 'killScript':
        this.ports.scripts.kill(action.job)
        break
      case 'setLogLevel':
        this.loglevelChanged = action.level
        this.ports.process.setLogLevel(action.level)
        break
      case 'log':
        this.sentinel.log[action.level](utf8(action.text))
        break
      case 'exit':
        this.stop()
        this.ports.process.exit(action.code)
        break
    }
  }

  private publish({ level, name, payload }: PublishEvent): void {
    this.sentinel.log[level](utf8(`${name} ${payload}`))
    if (level !== 'debug') this.sentinel.pubsub.publish(latin1Bytes(name), latin1Bytes(payload))
  }

  private openLink(open: OpenLink): void {
    const { state, store } = this.sentinel
    const id = open.link
    const link = new Link(
      open,
      {
        up: localAddress => this.deliver({ type: 'linkUp', link: id, localAddress }),
        down: (reason, refused) => {
          this.links.delete(id)
          this.complain(open, reason)
          this.deliver({ type: 'linkDown', link: id, reason, refused })
        },
        reply: (request, reply) => this.deliver({ type: 'reply', request, reply }),
        hello: text => this.deliver({ type: 'hello', link: id, text }),
        authRefused: error => this.tellOnce(open, `refuses our ${open.authCommand}: ${error}`),
      },
      this.ports,
      { sourceAddress: store.path('bind-source-addr'), mayResolve: state.resolveHostnames },
    )
    this.links.set(id, link)
  }

  /** Logs errors in a peer's protocol, name or password; that a peer is down need not be logged here. */
  private complain(open: OpenLink, reason: string): void {
    if (/^(Protocol error|Can't resolve|NO|WRONG)/.test(reason)) this.tellOnce(open, `is left: ${reason}`)
  }

  private tellOnce({ host, port }: OpenLink, what: string): void {
    const text = `${host}:${port} ${what}`
    const now = this.sentinel.now()
    const last = this.complaints.get(text)
    if (last !== undefined && now - last < COMPLAINT_MS) return
    if (this.complaints.size >= 1000) this.complaints.clear()
    this.complaints.set(text, now)
    this.sentinel.log.warning(utf8(text))
  }

  /** Writes until the newest requested token is on disk; all requests during a write share the next one. */
  private persist(): void {
    const { sentinel, engine } = this
    let token = this.wanted
    const change = (old: string): string => {
      token = this.wanted
      const lines = [...configLines(sentinel.state), ...engine.ctx.host.userLines()]
      return rewriteState(old, lines, this.loglevelChanged)
    }
    this.writing = true
    this.ports.stateFile.save(change, problem => {
      if (problem === null) {
        sentinel.log.notice('Sentinel new configuration saved on disk')
        this.deliver({ type: 'persisted', token })
      } else this.deliver({ type: 'persistFailed', token, reason: problem })
      this.writing = false
      if (token < this.wanted && !this.stopped) this.persist()
    })
  }
}
