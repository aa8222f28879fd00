/*
 * The context of one step: the state, the time, and the collected actions. It also ensures the order that
 * safety requires: after a vote, an epoch or a configuration has changed, nothing that reveals the change is
 * sent before it is on disk, or the disk has refused it (saving.ts). Such actions are "guarded": they wait in
 * `state.held` for the newest persist token.
 *
 * Redis writes its file synchronously during the event; here the shell writes it, and detection (PING, INFO)
 * continues meanwhile.
 */
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { HELLO_CHANNEL } from '../../shared/replication/hello.ts'
import type { Action, Answer, ClientRequestId, LogLevel } from './events.ts'
import { queueScript } from './script-queue.ts'
import { announced, nameOf } from './state.ts'
import type { Instance, Master, RequestKind, SentinelState } from './types.ts'

/** Redis's limit for pending requests per link. */
const PENDING_MAX = 100
const WARN_AGAIN_MS = 60_000

/** The description of a peer in event payloads: `<type> <name> <ip> <port>[ @ <master> <ip> <port>]`. */
export function describe(state: SentinelState, master: Master, inst: Instance): string {
  const own = `${inst.kind} ${nameOf(state, inst)} ${announced(state, inst.host)} ${inst.port}`
  if (inst.kind === 'master') return own
  return `${own} @ ${master.name} ${announced(state, master.primary.host)} ${master.primary.port}`
}

export class Step {
  readonly state: SentinelState
  readonly now: number
  readonly actions: Action[] = []
  private dirty = false

  constructor(state: SentinelState, now: number) {
    this.state = state
    this.now = now
  }

  do(action: Action): void {
    this.actions.push(action)
  }

  /** Requests that the state be written to disk; all guarded actions from now on wait for it. */
  persist(): void {
    if (this.dirty) return
    this.dirty = true
    const { saving } = this.state
    if (saving.asked === saving.settled) saving.askedAt = this.now
    this.do({ type: 'persist', token: ++saving.asked })
  }

  /** Whether every change so far is on disk or was refused by it. */
  get settled(): boolean {
    return this.state.saving.settled === this.state.saving.asked
  }

  guarded(action: Action, unsaved?: Answer, abstained?: Answer): void {
    if (this.settled) this.do(action)
    else this.state.held.push({ token: this.state.saving.asked, action, unsaved, abstained })
  }

  /**
   * Reports an event of a master about one of its peers; `text` follows the description of the peer. With
   * inst null the payload is only the text; with master null it is an event of the sentinel itself, for which
   * no script runs.
   */
  event(level: LogLevel, name: string, master: Master | null, inst: Instance | null, text = ''): void {
    const head = master !== null && inst !== null ? describe(this.state, master, inst) : ''
    const payload = head === '' || text === '' ? head + text : `${head} ${text}`
    this.guarded({ type: 'publish', level, name, payload })
    const script = master?.notificationScript
    if (level === 'warning' && script) queueScript(this.state, this.now, script, [name, payload])
  }

  log(level: LogLevel, text: string): void {
    this.do({ type: 'log', level, text })
  }

  /** Logs a warning that others can cause at will: once a minute for each of a few fixed topics. */
  warnRarely(topic: string, text: string): void {
    const last = this.state.warnedAt.get(topic)
    if (last !== undefined && this.now - last < WARN_AGAIN_MS) return
    this.state.warnedAt.set(topic, this.now)
    this.log('warning', text)
  }

  /** `unsaved`, `abstained`: alternative replies; see Held. */
  answer(client: ClientRequestId, reply: Answer, unsaved?: Answer, abstained?: Answer): void {
    this.guarded({ type: 'answer', client, reply }, unsaved, abstained)
  }

  /**
   * Sends a command on the peer's command link. Returns whether that was possible: not without a connection,
   * or when too many requests are pending. Pure observation is sent at once; anything that contains epochs or
   * changes a role waits for the disk, except an `intent`, which binds no sentinel.
   */
  send(inst: Instance, kind: RequestKind, commands: string[][], epoch = 0): boolean {
    if (inst.isRemote && kind !== 'ping' && kind !== 'info') return false
    const link = inst.command.id
    if (link === null || !inst.command.connected || inst.pending >= PENDING_MAX) return false
    const request = this.state.nextRequest++
    this.state.requests.set(request, { kind, link, sentAt: this.now, epoch })
    inst.pending++
    const action: Action = { type: 'send', link, request, commands }
    if (kind === 'ping' || kind === 'info' || kind === 'scriptKill' || kind === 'intent') this.do(action)
    else this.guarded(action)
    return true
  }
}

/** The name of a command on this master's servers, after rename-command. */
export function commandName(master: Master, inst: Instance, name: string): string {
  if (inst.kind === 'sentinel') return name
  return master.renamedCommands.get(lowerCase(name)) ?? name
}

/** The transaction that changes a server's role; host null: SLAVEOF NO ONE. */
export function slaveofTransaction(
  state: SentinelState,
  master: Master,
  inst: Instance,
  host: string | null,
  port: number,
): string[][] {
  const named = (name: string) => commandName(master, inst, name)
  const target = host === null ? ['NO', 'ONE'] : [announced(state, host), String(port)]
  return [
    [named('MULTI')],
    [named('SLAVEOF'), ...target],
    [named('CONFIG'), 'REWRITE'],
    [named('CLIENT'), 'KILL', 'TYPE', 'normal'],
    [named('CLIENT'), 'KILL', 'TYPE', 'pubsub'],
    [named('EXEC')],
  ]
}

/** The command that sends a hello to a peer. */
export function helloCommand(master: Master, inst: Instance, text: string): string[] {
  return [commandName(master, inst, 'PUBLISH'), HELLO_CHANNEL, text]
}
