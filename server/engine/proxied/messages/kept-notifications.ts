/**
 * Keyspace notifications for the subscribers behind proxies. While one of them listens, each notification is
 * a numbered message of the log, in one transaction with its change. So the next primary has exactly those of
 * the changes that it has. The metadata says that they are kept, so that it goes on before the subscribers
 * are back.
 */
import { Args } from '../../../../shared/resp/args.ts'
import { NOTIFY } from '../../../log/message-log.ts'
import { wrapMessage } from '../../../log/optional-commands.ts'
import { logsMessages } from '../../admission/quiet-log.ts'
import type { NotificationKeeper } from '../../notifications.ts'
import type { Propagation } from '../../propagation.ts'
import type { Server } from '../../server.ts'

const KIND = 'notified'
/** Twice the usual `hold-timeout`. */
const UNHEARD_MAX_MS = 60_000

interface Numbering {
  numberMessages(): void
}

export class KeptNotifications implements NotificationKeeper {
  /** The connections that have subscribed to any. */
  readonly listeners: Set<unknown> = new Set()
  areKept = false
  private heardAt = 0
  private readonly server: Server
  private readonly propagation: Propagation
  private readonly numbering: Numbering

  constructor(server: Server, propagation: Propagation, numbering: Numbering) {
    this.server = server
    this.propagation = propagation
    this.numbering = numbering
    server.notifications.keeper = this
    server.metadata.listen(KIND, () => (this.areKept = server.metadata.count(KIND) > 0))
  }

  /** With each tick of the cron, and when a listener has come. */
  review(): void {
    const { authority, keyspace, messageLog, metadata, notifications } = this.server
    const isWanted = this.listeners.size > 0 && notifications.isOn
    if (!isWanted && !this.areKept) return
    const mayLog = authority.may('write') && logsMessages(this.server)
    if (isWanted || !mayLog || this.heardAt === 0) this.heardAt = keyspace.state.steadyNow
    if (mayLog && isWanted && !this.areKept) metadata.set(KIND, '', '')
    if (keyspace.state.steadyNow - this.heardAt < UNHEARD_MAX_MS) return
    metadata.delete(KIND, '')
    this.heardAt = 0
    // A subscriber that comes back even later must not go on from its mark.
    messageLog.countFrom(0)
    this.numbering.numberMessages()
  }

  /** Listeners are about to come from another deployment. */
  expect(): void {
    this.listeners.add(this)
    this.review()
    this.listeners.delete(this)
  }

  begin(): boolean {
    const begins = this.areKept && !this.propagation.inTransaction && !this.server.keyspace.state.isReplica
    if (begins) this.propagation.begin()
    return begins
  }

  commit(): void {
    this.propagation.commit()
  }

  keep(channel: Uint8Array, message: Uint8Array): boolean {
    const { server } = this
    const { keyspace, messageLog, pubsub, replicationLog } = server
    if (!this.areKept && this.listeners.size > 0) this.review()
    // The stream has it.
    if (keyspace.state.isReplica || server.loading) return this.areKept
    if (!this.areKept || messageLog.last === 0 || !logsMessages(server)) {
      if (this.areKept || this.listeners.size > 0) messageLog.countFrom(0)
      return false
    }
    const args = Args.ofList([NOTIFY, channel, message])
    messageLog.add(args, false, server.parts.clock.monotonicUs(), false)
    this.propagation.write(Math.max(0, replicationLog.selected), wrapMessage(args))
    pubsub.publish(channel, message, 'notification copy')
    return true
  }
}
