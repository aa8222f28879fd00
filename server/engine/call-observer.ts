/**
 * Looks more closely at some calls: slow ones, those with a large request or reply (COMMANDLOG), and at every
 * call while HOTKEYS counts. The engine compares two byte counts per call, which it knows anyway; lower
 * limits select more calls.
 */
import { type Client, clientState } from '../../shared/client/client.ts'
import { isPeer } from '../../shared/client/peers.ts'
import { type CommandEntry, flagBit } from '../../shared/command/entry.ts'
import { isHousekeeping } from '../../shared/health/housekeeping.ts'
import type { Args } from '../../shared/resp/args.ts'
import { isKnock } from '../../shared/resp/knock.ts'
import { encodedSize } from '../../shared/resp/sizes.ts'
import type { Settings } from '../config/settings.ts'
import { type CallLog, seenCall } from '../observability/call-log.ts'
import type { CallTimer } from './call-timer.ts'
import type { Server } from './server.ts'

const NEVER = 0x7fffffff
/** These block the server by waiting, so all their time is their own. */
const WAITS = /^(debug|save)$/
/** Housekeeping that blocks the server for as long as the disk takes. */
const WRITES_FILE = /\|(save|rewrite|saveconfig)$/
const OF_MEMBERS = /^(replconf|deployment)/
/** No request of our tools needs this much work, even while its code is compiled. */
const COSTLY_HOUSEKEEPING_USEC = 250_000

export class CallObserver {
  /** Calls that produce more bytes than this are looked at; -1 for every call. */
  madeAtOnce: number
  /** Calls whose request has more bytes than this are looked at. */
  requestAtOnce: number
  private readonly server: Server
  private readonly timer: CallTimer

  constructor(server: Server, timer: CallTimer) {
    this.madeAtOnce = NEVER
    this.requestAtOnce = NEVER
    this.server = server
    this.timer = timer
    server.hotKeys.onSwitched = () => this.arrange()
  }

  /** Applies the directives of the three logs. */
  configure(settings: Settings): void {
    const { slow, largeRequest, largeReply } = this.server.callLogs
    slow.configure(settings.slowlogLogSlowerThanMicros, settings.slowlogMaxLen)
    largeRequest.configure(settings.commandlogRequestLargerThanBytes, settings.commandlogLargeRequestMaxLen)
    largeReply.configure(settings.commandlogReplyLargerThanBytes, settings.commandlogLargeReplyMaxLen)
    this.arrange()
  }

  private arrange(): void {
    const { callLogs, hotKeys } = this.server
    this.requestAtOnce = Math.min(NEVER, callLogs.largeRequest.least - 1)
    this.madeAtOnce = hotKeys.active ? -1 : Math.min(NEVER, callLogs.largeReply.least - 1)
    this.timer.timeEach(hotKeys.active)
  }

  /** Looks at a call that has ended with a reply of `replyBytes`. */
  look(entry: CommandEntry, client: Client, args: Args, replyBytes: number): void {
    const { callLogs, hotKeys } = this.server
    const requestBytes = encodedSize(args)
    this.log(callLogs.largeRequest, requestBytes, entry, client, args)
    if (replyBytes < NEVER) this.log(callLogs.largeReply, replyBytes, entry, client, args)
    if (!hotKeys.active) return
    const now = this.server.keyspace.state.now
    hotKeys.count(
      entry,
      args,
      this.timer.lastCpuUsec,
      requestBytes + replyBytes,
      now,
      client.has(clientState.master),
    )
  }

  /** Reports a slow call to both logs, each of which has its own threshold. `now` is wall-clock ms. */
  slow(entry: CommandEntry, usec: number, client: Client | null, args: Args | null, now: number): void {
    const { callLogs, latency, settings, stats } = this.server
    const { least } = callLogs.slow
    const ownUsec = WAITS.test(entry.name) ? usec : this.timer.lastCpuUsec
    const origin = this.originOf(entry, client, args)
    const judgedUsec = origin === 'user' || WRITES_FILE.test(entry.name) ? usec : ownUsec
    if (origin !== 'own' && judgedUsec >= least) {
      const limits = { args: settings.slowlogEntryMaxArgc, bytes: settings.slowlogEntryMaxStringBytes }
      callLogs.slow.add(usec, seenCall(entry, client, args, now, limits))
      // A brief call has no work that could take long, and a script answers for its calls.
      const isCostly = ownUsec >= Math.max(least, origin === 'either' ? COSTLY_HOUSEKEEPING_USEC : 0)
      if (isCostly && args !== null && origin !== 'stream' && !this.timer.inScript)
        callLogs.slow.blameLatest(entry.name, ownUsec)
      stats.slowCalls++
      stats.slowUsec += usec
      stats.slowestUsec = Math.max(stats.slowestUsec, usec)
    }
    const event = (entry.flags & flagBit.fast) === 0 ? 'command' : 'fast-command'
    latency.add(event, usec / 1000, now)
  }

  /**
   * Whose call it was: the deployment's own, a user's, either's, or a user's write in the primary's stream.
   * The last two are logged only if they were slow by their own work.
   */
  private originOf({ name, flags }: CommandEntry, client: Client | null, args: Args | null) {
    if ((flags & flagBit.skip_slowlog) !== 0 || OF_MEMBERS.test(name)) return 'own'
    const writes = (flags & flagBit.write) !== 0
    if (client === null || args === null) {
      if (writes && this.server.keyspace.state.isReplica) return 'stream'
      return isHousekeeping(name) || name === 'publish' ? 'own' : 'user'
    }
    if (client.has(clientState.master)) return writes ? 'stream' : 'own'
    if (client.has(clientState.replica) || isPeer(client)) return 'own'
    if (!isHousekeeping(name)) return 'user'
    return isKnock(args.text(0, 32)) ? 'own' : 'either'
  }

  private log(log: CallLog, value: number, entry: CommandEntry, client: Client, args: Args): void {
    if (value < log.least || (entry.flags & flagBit.skip_slowlog) !== 0) return
    log.add(value, seenCall(entry, client, args, this.server.keyspace.state.now))
  }

  /**
   * The function to call with the size of a reply that leaves in pieces after the call; null when nothing
   * needs it.
   */
  ofLargeReply(entry: CommandEntry, client: Client, args: Args): ((bytes: number) => void) | null {
    const { largeReply } = this.server.callLogs
    if (largeReply.least === Infinity) return null
    const seen = seenCall(entry, client, args, this.server.keyspace.state.now)
    return bytes => {
      if (bytes >= largeReply.least) largeReply.add(bytes, seen)
    }
  }
}
