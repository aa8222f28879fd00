/**
 * What a replica does on a new connection until the stream begins: the handshake, and then a partial
 * resynchronization, or a full one with its payload.
 */

import type { Lineage } from '../../shared/replication/lineage.ts'
import type { OutsidePrimary } from '../../shared/replication/outside-primary.ts'
import { WITHHELD } from '../engine/damage.ts'
import { Comparison } from './comparison.ts'
import type { FormerData } from './former-data.ts'
import { Handshake, shown, type Verdict } from './handshake.ts'
import { IncomingSync } from './incoming-sync.ts'
import { LineReader } from './line-reader.ts'
import type { LineageGuard } from './lineage-guard.ts'
import { ENDLESS_LINE, NOT_THE_LEADER, PUT_OFF } from './link-failures.ts'
import { type Payload, readFraming } from './payload.ts'
import { RETRY } from './retry.ts'
import type { Wiring } from './wiring.ts'

const LINE_MAX = 1024

/** What a resynchronization reads from the link. */
interface LinkFacts {
  readonly outside: OutsidePrimary | null
  readonly address: string
  readonly failover: boolean
  readonly guard: LineageGuard
  readonly former: FormerData
}

interface ResyncEvents {
  send(bytes: Uint8Array): void
  /** Our replicas must reconnect. */
  historyChanged(): void
  /** The other server has answered as a primary, so a handover to it has taken place. */
  leads(): void
  /** A payload follows. */
  transfers(): void
  /** The outcomes, after which it takes no more bytes. The stream follows `continued` and `loaded`. */
  continued(): void
  loaded(streamDb: number): void
  /** The next attempt must wait at least `retryMs`. The lineage guard logs its own reasons: null. */
  failed(reason: string | null, retryMs: number): void
  /** We cannot load the payload. */
  refused(reason: string): void
}

export class Resync {
  private readonly wiring: Wiring
  private readonly link: LinkFacts
  private readonly events: ResyncEvents
  private readonly handshake: Handshake
  private readonly lines = new LineReader(LINE_MAX)
  private sync: IncomingSync | null = null

  constructor(wiring: Wiring, link: LinkFacts, events: ResyncEvents) {
    const { server, history } = wiring
    const { store, replicationLog, logger } = server
    const { address, failover, guard, outside } = link
    this.wiring = wiring
    this.link = link
    this.events = events
    const accepts = (primary: Lineage): boolean => !guard.objects(address, primary)
    const compares = replicationLog.end > 0 || replicationLog.ancestry.loadedAt(0) !== null
    const options = {
      user: outside?.user ?? store.text('masteruser'),
      password: outside?.password ?? store.text('masterauth'),
      announceIp: outside ? '' : store.text('replica-announce-ip'),
      port: outside ? 0 : wiring.ownPort(),
      replid: history.known ? history.id : '?',
      offset: replicationLog.end + 1,
      comparison: wiring.hasPlace && compares && !failover ? new Comparison(replicationLog) : undefined,
      introducer: wiring.introducer,
      metadataDigest: wiring.hasPlace ? server.metadata.digest() : null,
      failover,
      accepts: !failover && guard.watches(address) ? accepts : null,
    }
    this.handshake = new Handshake(options, logger)
  }

  get payload(): Payload | null {
    return this.sync?.payload ?? null
  }

  start(): void {
    this.events.send(this.handshake.start())
  }

  /** Takes some of `chunk[at, n)`; returns the position after them. */
  take(chunk: Uint8Array, at: number, n: number): number {
    const { handshake, payload } = this
    const bulk = Math.min(n - at, handshake.bulkWanted)
    if (bulk > 0) {
      this.react(handshake.bulk(chunk, at, bulk))
      return at + bulk
    }
    return payload === null ? this.takeLine(chunk, at, n) : this.takePayload(payload, chunk, at, n)
  }

  /** The connection has ended: frees what was built of the new data. */
  abandon(): void {
    const { sync } = this
    this.sync = null
    sync?.abandon()
  }

  private takeLine(chunk: Uint8Array, at: number, n: number): number {
    const next = this.lines.take(chunk, at, n)
    const { line, overlong } = this.lines
    if (overlong !== null) this.events.failed(`${ENDLESS_LINE} '${shown(overlong)}'`, 0)
    else if (line !== null && this.sync !== null) this.payloadHeader(this.sync, line)
    else if (line !== null) this.react(this.handshake.line(line))
    return next
  }

  private react(verdict: Verdict): void {
    const { events } = this
    if ('replid' in verdict && !this.wiring.consensus.accepts(verdict.replid)) {
      // A save of our state may be the only obstacle. To lead again would make two primaries.
      events.leads()
      return events.failed(NOT_THE_LEADER, RETRY.first)
    }
    switch (verdict.is) {
      case 'more':
        if (verdict.send !== null) events.send(verdict.send)
        return
      case 'continue':
        this.wiring.catchUp.begin(verdict.end ?? null)
        return this.continueStream(verdict.replid)
      case 'full':
        this.wiring.catchUp.begin(null)
        return this.awaitPayload(verdict)
      case 'held':
        return events.failed(null, RETRY.guarded)
      case 'failed':
        if (verdict.loading) this.link.guard.starting()
        // Only our guard has a damaged primary replaced, even if our data is not from there.
        if (verdict.reason.includes(WITHHELD) && this.wiring.server.keyspace.keys() > 0)
          this.link.guard.restored(this.link.address, 0)
        events.failed(verdict.reason, verdict.soon ? RETRY.first : RETRY.max)
    }
  }

  private continueStream(replid: string): void {
    const { history, server } = this.wiring
    const { replicationLog, logger } = server
    const { asked, branches } = this.handshake
    if (asked === '?') return this.events.failed('Master continued a history we did not ask for', RETRY.max)
    logger.notice('Successful partial resynchronization with master.')
    if (replid !== '' && replid !== history.id) {
      history.branch(replicationLog.end, replid)
      logger.notice(`Master replication ID changed to ${replid}`)
      this.events.historyChanged()
    }
    if (branches[0]?.id === history.id) replicationLog.ancestry.inherit(branches)
    logger.notice('MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.')
    this.link.former.forget()
    this.events.continued()
  }

  private awaitPayload(offer: { replid: string; offset: number }): void {
    const { events } = this
    const { address, failover, guard } = this.link
    // The target of FAILOVER FORCE lacks our last writes, which the operator has given up.
    events.leads()
    if (!failover && this.handshake.described === null && guard.objectsToOffer(address, offer)) {
      return events.failed(null, RETRY.offered)
    }
    events.transfers()
    this.sync = new IncomingSync(this.wiring, this.link.former, offer, {
      historyChanged: () => events.historyChanged(),
      emptied: () => guard.restored(null, 0),
    })
  }

  private payloadHeader(sync: IncomingSync, line: string): void {
    const framing = readFraming(line)
    if (framing === null) return
    if ('wrong' in framing) this.events.failed(framing.wrong, RETRY.max)
    else sync.open(framing)
  }

  private takePayload(payload: Payload, chunk: Uint8Array, at: number, n: number): number {
    const next = payload.take(chunk, at, n)
    if (payload.wrong !== null) this.events.refused(payload.wrong)
    else if (payload.complete) {
      const sync = this.sync!
      this.sync = null
      this.events.loaded(sync.commit(payload))
    } else if (payload.loader.isPutOff) this.events.failed(PUT_OFF[this.link.former.awaits!], 0)
    return next
  }
}
