/**
 * How a proxy stops. A worker pops on one connection, records the job on a second and releases a lock on a
 * third, so the connections of one address are drained together, as a *party*:
 *
 * 1. No blocking pop begins any more. All other requests are served until the party is quiet.
 * 2. Pops that are still blocked are taken back. If one has got a job meanwhile, the party is not quiet.
 * 3. Each connection closes when it is at rest: it awaits no reply, and is in no transaction.
 *
 * The party may have further connections at other proxies. So from shortly before step 2 until its last
 * connection has closed, the primaries are told to give it no jobs (`pop-holds.ts` of the server).
 *
 * A party that is never quiet, such as all clients behind a load balancer, takes these steps by the clock.
 *
 * If the listening socket outlives the process, a client that connects now can be served only here or by the
 * successor, which starts after our end. So we accept until step 3, and all clients are one party.
 */
import type { Incoming } from '../../shared/ports/network.ts'
import { hostOf } from '../../shared/resp/proxy-resends.ts'
import type { Guest } from './backend.ts'
import { Gate } from './gate.ts'

export const DRAIN_TICK_MS = 20
const QUIET_MS = 500
/** The primaries are told so long before step 2, and again at that interval. */
const ANNOUNCED_MS = 200
/** Step 3 begins after this time at the latest, or after that share of `drain-timeout`. */
const PATIENCE_MS = 3000
const PATIENCE_SHARE = 0.7
/** A new connection gets this time for its handshake and first requests, which few libraries would repeat. */
const YOUNG_MS = 150
/** For a TLS handshake that is under way, and for our last report to the deployment. */
const ARRIVAL_MS = 50
/** The end of `drain-timeout` that step 3 needs. */
const LAST_MS = 300

export interface Listening {
  /** Its supervisor keeps the socket open, and passes it to the next process. */
  readonly isInherited: boolean
  close(): void
}

interface Party {
  readonly gates: Set<Gate>
  /** Outlasts the connection that has set it. */
  activeAt: number
  isClosing: boolean
  /** Those of its connections, and when the primaries were last told of them. */
  readonly hosts: Set<string>
  announcedAt: number
}

export class Drain {
  private readonly parties = new Map<string, Party>()
  private readonly listening: Listening
  private readonly now: () => number
  private readonly lateAt: number
  private readonly lastAt: number
  private deafAt = Number.POSITIVE_INFINITY

  constructor(listening: Listening, timeoutMs: number, now: () => number) {
    this.listening = listening
    this.now = now
    this.lateAt = now() + Math.min(PATIENCE_MS, PATIENCE_SHARE * timeoutMs)
    this.lastAt = now() + timeoutMs - LAST_MS
    if (listening.isInherited) this.partyAt('')
    else this.stopListening()
  }

  /** Nothing is left to do. */
  get isOver(): boolean {
    const { deafAt, parties } = this
    return this.now() - deafAt >= ARRIVAL_MS && parties.values().every(({ gates }) => gates.size === 0)
  }

  private partyAt(address: string): Party {
    return this.parties.getOrInsertComputed(address, () => ({
      gates: new Set(),
      activeAt: -QUIET_MS,
      isClosing: false,
      hosts: new Set(),
      announcedAt: -ANNOUNCED_MS,
    }))
  }

  private stopListening(): void {
    this.deafAt = this.now()
    this.listening.close()
  }

  add(guest: Guest, client: Incoming): void {
    const gate = new Gate(guest, client, this.now)
    const party = this.partyAt(this.listening.isInherited ? '' : (client.remoteHost ?? ''))
    guest.gate = gate
    party.gates.add(gate)
    party.hosts.add(hostOf(client.addr))
    client.onClose(() => {
      gate.look()
      party.activeAt = Math.max(party.activeAt, gate.activeAt)
      party.gates.delete(gate)
    })
  }

  /** Returns the hosts of which the primaries have to be told now. */
  tick(): string[] {
    const hosts: string[] = []
    for (const party of this.parties.values()) {
      if (!party.isClosing) this.settle(party)
      if (this.mustAnnounce(party)) {
        party.announcedAt = this.now()
        for (const host of party.hosts) hosts.push(host)
      }
      if (party.isClosing) this.markDue(party)
      for (const gate of party.gates) gate.act()
    }
    return hosts
  }

  private mustAnnounce({ activeAt, announcedAt, gates, isClosing }: Party): boolean {
    const now = this.now()
    const isNear = isClosing || now + ANNOUNCED_MS >= Math.min(activeAt + QUIET_MS, this.lateAt - QUIET_MS)
    return isNear && now - announcedAt >= ANNOUNCED_MS && gates.values().some(({ isClosed }) => !isClosed)
  }

  private settle(party: Party): void {
    const [now, gates] = [this.now(), [...party.gates]]
    for (const gate of gates) {
      gate.look()
      party.activeAt = Math.max(party.activeAt, gate.activeAt)
    }
    const isQuiet = now - party.activeAt >= QUIET_MS
    const isLastMoment = now >= this.lateAt - QUIET_MS
    const isOver = now >= this.lateAt || (isQuiet && !gates.some(({ isBlocked }) => isBlocked))
    for (const gate of gates) {
      gate.stopsAllPops = isLastMoment
      if (isQuiet || isLastMoment) gate.endWait()
    }
    // Newcomers would wait for as long as one connection delays our end.
    const wouldStall = this.listening.isInherited && now < this.lastAt && gates.some(({ isStuck }) => isStuck)
    party.isClosing = isOver && !wouldStall
    if (party.isClosing && this.listening.isInherited) this.stopListening()
  }

  /**
   * Workers and subscribers go last. A worker that loses its connection puts its jobs back on another, which
   * must not close under it; and a subscriber still gets what the others have published.
   */
  private markDue({ gates }: Party): void {
    const now = this.now()
    const isTurnOfWaiting = gates.values().every(gate => gate.isClosed || gate.onlyWaits || gate.isStuck)
    for (const gate of gates)
      gate.isDue ||= now - gate.openedAt >= YOUNG_MS && (isTurnOfWaiting || !gate.onlyWaits)
  }
}
