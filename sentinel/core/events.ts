/*
 * The interface between the sentinel's pure core and its shell.
 *
 *     step(state, event, now) -> Action[]          (sentinel/core/step.ts)
 *
 * The core decides and the shell acts: it opens sockets, writes the file, runs scripts, replies to clients,
 * and reports what happened to the core as events. `now` is monotonic milliseconds (with any zero); the core
 * never sees a wall clock. `step` changes `state` in place and is deterministic: equal states and equal
 * events lead to equal actions.
 *
 * What the shell must guarantee:
 * - Actions are performed in the given order. `step` is never called from inside an action: events that an
 *   action causes at once are queued.
 * - `tick` is sent every TICK_PERIOD_MS. The core itself notices late ticks and becomes cautious (TILT).
 * - A link (see OpenLink) is one connection attempt and the resulting connection: the shell never reconnects
 *   by itself. Exactly one linkDown ends it, also when the attempt fails. After closeLink no further events
 *   are needed (they are ignored).
 * - Whatever reveals an unsaved vote, epoch or configuration is returned only by the `persisted` event, so
 *   the shell needs no rule about order except "fsync before persisted".
 */
import type { ErrorReply, Reply } from '../../shared/resp/reply.ts'

/** How often the shell should send `tick`, ms. Detection is accurate to one tick. */
export const TICK_PERIOD_MS = 25

export type LogLevel = 'debug' | 'verbose' | 'notice' | 'warning'

/** Identifies one connection attempt and the resulting connection; never reused within a process. */
export type LinkId = number
/** Identifies one `send`; never reused within a process. */
export type RequestId = number
/** Identifies one request of a client; assigned by the shell, repeated in `answer`. */
export type ClientRequestId = number

export type LinkKind = 'command' | 'pubsub'

// ---- plain replies

/**
 * A reply for a client: string = bulk string, null = null array (RESP3: null), number = integer, {status} =
 * simple string, {error} = error (text without the leading `-`), {fields} = a flat list name, value, ...,
 * which is an array in RESP2 and a map in RESP3.
 */
export type Answer =
  | string
  | number
  | null
  | { readonly status: string }
  | ErrorReply
  | { readonly fields: readonly string[] }
  | readonly Answer[]

// ---- events

export type Event =
  /** Once, after the configuration is loaded and our port listens. */
  | { readonly type: 'started' }
  /** skippedMs: by how much a sentinel at rest has made this period longer (pace.ts). */
  | { readonly type: 'tick'; readonly skippedMs?: number }
  /**
   * Connected, authenticated and named (pubsub: also subscribed). localAddress: our end of the socket, for
   * hellos.
   */
  | { readonly type: 'linkUp'; readonly link: LinkId; readonly localAddress: string }
  /**
   * The link has ended or could not be opened. reason is for the log ("Connection refused"). refused: true
   * only when the peer's host replied that no program listens there (ECONNREFUSED), which is evidence and not
   * mere silence.
   */
  | { readonly type: 'linkDown'; readonly link: LinkId; readonly reason: string; readonly refused: boolean }
  /** The reply to the last command of a `send`. Requests on a link that went down get no reply event. */
  | { readonly type: 'reply'; readonly request: RequestId; readonly reply: Reply }
  /**
   * A message on HELLO_CHANNEL: from a pubsub link, or (link null) from a client's PUBLISH to us. anonymous:
   * that client's user needs no password.
   */
  | {
      readonly type: 'hello'
      readonly link: LinkId | null
      readonly text: string
      readonly anonymous?: boolean
      /** That client must not decide where our passwords go (engine/strangers.ts). */
      readonly ofStranger?: boolean
    }
  /**
   * A client's `SENTINEL <name> <args...>` that changes state or votes. name is in lower case, one of
   * CoreCommand. The shell's command table checks the arity, the core everything else. Exactly one `answer`
   * follows, maybe later.
   */
  | {
      readonly type: 'command'
      readonly client: ClientRequestId
      readonly name: CoreCommand
      readonly args: readonly string[]
    }
  /** The state at the time of that Persist action (or a later one) is on disk. Covers all smaller tokens. */
  | { readonly type: 'persisted'; readonly token: number }
  /**
   * The state could not be written anywhere. The core continues from memory (saving.ts has the rule) and
   * retries later.
   */
  | { readonly type: 'persistFailed'; readonly token: number; readonly reason: string }
  /** The process was started. pid is for the log. */
  | { readonly type: 'scriptStarted'; readonly job: number; readonly pid: number }
  /**
   * The script has ended. exitCode 0: success; 1: retry later; more: an error. signal: 0 when it exited by
   * itself. A script that could not be started has exitCode 127 and signal 0, without scriptStarted.
   */
  | {
      readonly type: 'scriptExited'
      readonly job: number
      readonly exitCode: number
      readonly signal: number
    }

/** The SENTINEL subcommands that the core handles; the others are answered from queries.ts. */
export type CoreCommand =
  | 'config-set' // args: name value [name value ...] of SENTINEL CONFIG SET
  | 'debug' // args: parameter value [...] (without any, the shell answers from queries.debugParameters)
  | 'failover' // args: master [COORDINATED | TO host port]
  | 'flushconfig'
  | 'is-master-down-by-addr' // args: ip port current-epoch runid|*
  | 'monitor' // args: name ip port quorum
  | 'relocate' // args: name ip port [FORGET]
  | 'remove' // args: name
  | 'reset' // args: pattern
  | 'set' // args: name option value [option value ...]
  | 'simulate-failure' // args: crash-after-election | crash-after-promotion | help ...

// ---- actions

export type Action =
  | OpenLink
  /** Close the connection and forget its pending requests. */
  | { readonly type: 'closeLink'; readonly link: LinkId }
  | Send
  | PublishEvent
  /**
   * Write configLines(state) (config-lines.ts) durably: temporary file, fsync, rename, fsync of the
   * directory; then send the `persisted` event. During a write, later Persist actions may be merged into one
   * further write.
   */
  | { readonly type: 'persist'; readonly token: number }
  | { readonly type: 'answer'; readonly client: ClientRequestId; readonly reply: Answer }
  | RunScript
  /** The script has run for too long: send SIGKILL. scriptExited must still follow. */
  | { readonly type: 'killScript'; readonly job: number }
  /** SENTINEL CONFIG SET loglevel. */
  | { readonly type: 'setLogLevel'; readonly level: LogLevel | 'nothing' }
  /** A plain log line, not an event. */
  | { readonly type: 'log'; readonly level: LogLevel; readonly text: string }
  /** The crash point of SIMULATE-FAILURE: end the process now (99) without performing further actions. */
  | { readonly type: 'exit'; readonly code: number }

/**
 * Connect to host:port once. Then, before linkUp: AUTH with `user`/`pass` (if pass is not null), CLIENT
 * SETNAME `clientName` (errors are ignored), and for pubsub SUBSCRIBE HELLO_CHANNEL. Give up (linkDown) after
 * timeoutMs. `authCommand`, `clientCommand`: names of AUTH and CLIENT after rename-command.
 */
export interface OpenLink {
  readonly type: 'openLink'
  readonly link: LinkId
  readonly kind: LinkKind
  readonly host: string
  readonly port: number
  readonly user: string | null
  readonly pass: string | null
  /** For a link to a sentinel: our login at the servers. */
  readonly atServers?: Pick<OpenLink, 'user' | 'pass'> | null
  readonly clientName: string
  readonly authCommand: string
  readonly clientCommand: string
  readonly timeoutMs: number
}

/** Send `commands` in order without waiting; report the reply to the LAST one as a `reply` event. */
export interface Send {
  readonly type: 'send'
  readonly link: LinkId
  readonly request: RequestId
  readonly commands: readonly (readonly string[])[]
}

/**
 * An event such as +sdown: log it at `level` as `<name> <payload>` and, unless level is debug, PUBLISH the
 * payload to our own clients that are subscribed to the channel `name` (or a matching pattern).
 */
export interface PublishEvent {
  readonly type: 'publish'
  readonly level: LogLevel
  readonly name: string
  readonly payload: string
}

/** Run path with args (no shell, inherited environment, no stdin). */
export interface RunScript {
  readonly type: 'runScript'
  readonly job: number
  readonly path: string
  readonly args: readonly string[]
}
