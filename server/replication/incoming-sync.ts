/**
 * A full sync as the replica receives it: from the primary's offer, through the payload, to the moment when
 * the primary's data and history are ours.
 */
import type { FormerData } from './former-data.ts'
import { type Framing, Payload } from './payload.ts'
import { SyncLoader } from './sync-loader.ts'
import type { Wiring } from './wiring.ts'

/** What a full sync reports to the link. */
interface SyncEvents {
  /** The data is about to be replaced: our replicas must reconnect. */
  historyChanged(): void
  /** The old data is gone, and the new has not come. */
  emptied(): void
}

export class IncomingSync {
  /** Null until the primary has said how the payload ends. */
  payload: Payload | null
  private readonly wiring: Wiring
  private readonly former: FormerData
  private readonly events: SyncEvents
  /** The position of the payload in the primary's history. */
  private readonly offer: { replid: string; offset: number }
  private readonly startedAt: number

  constructor(
    wiring: Wiring,
    former: FormerData,
    offer: { replid: string; offset: number },
    events: SyncEvents,
  ) {
    const { logger } = wiring.server
    this.payload = null
    this.wiring = wiring
    this.former = former
    this.events = events
    this.offer = offer
    this.startedAt = wiring.now()
    logger.notice(`Full resync from master: ${offer.replid}:${offer.offset}`)
    if (wiring.history.known) logger.notice('Discarding previously cached master state.')
  }

  /** The payload begins. */
  open(framing: Framing): void {
    const { server } = this.wiring
    const what =
      'mark' in framing ? 'streamed RDB from master with EOF' : `${framing.length} bytes from master`
    server.logger.notice(`MASTER <-> REPLICA sync: receiving ${what} to parser`)
    const loader = new SyncLoader(server, () => this.release())
    this.payload = new Payload(framing, loader, this.wiring.saves.receive())
    server.logger.notice('MASTER <-> REPLICA sync: Loading DB in memory')
  }

  private release(): boolean {
    if (!this.former.release()) return false
    this.wiring.server.logger.notice('MASTER <-> REPLICA sync: Flushing old data')
    this.events.historyChanged()
    return true
  }

  /** The payload is complete: its data and history are ours now. Returns the database of the stream. */
  commit({ copy, loader, read }: Payload): number {
    const { history, server } = this.wiring
    const { replicationLog, logger, parts } = server
    this.events.historyChanged()
    this.former.forget()
    loader.commit()
    this.wiring.mendedAt = server.divergence.command === null ? -1 : this.offer.offset
    server.divergence.end()
    history.adopt(this.offer.replid)
    this.wiring.consensus.dataReplaced()
    replicationLog.reset(this.offer.offset)
    copy?.loaded(loader.image)
    parts.observe.fullSync((this.wiring.now() - this.startedAt) / 1000, read)
    logger.notice(`Done loading RDB, keys loaded: ${loader.keys}, keys expired: 0.`)
    logger.notice('MASTER <-> REPLICA sync: Finished with success')
    return loader.streamDb
  }

  /** Frees what was built of the new data, and goes back to the old. */
  abandon(): void {
    if (this.payload === null) return
    this.payload.loader.abort()
    this.payload.copy?.drop()
    this.former.bringBack(() => this.events.emptied())
  }
}
