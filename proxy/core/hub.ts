/** What a session needs of its proxy and of its client, and how a client's connection ends. */
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { ConnectionEvents, Incoming } from '../../shared/ports/network.ts'
import type { Transport } from '../../shared/ports/transport.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { Attachment } from '../../shared/resp/proxy-protocol.ts'
import type { Abandonment } from '../../shared/resp/proxy-resends.ts'
import type { Address } from '../config/directives.ts'
import type { Budget } from './budget.ts'
import type { Departed } from './departed.ts'
import type { Estate } from './estate.ts'
import type { Wakefulness } from './patience.ts'
import type { ProxyPorts } from './ports.ts'
import type { CloseReason, Stats } from './stats.ts'
import type { Trunks } from './trunks.ts'

/** Where a client connects from, and what its TLS certificate says. The servers are told this. */
export interface ClientOrigin extends Pick<Attachment, 'addr' | 'laddr' | 'isRemote' | 'lacksCertificate'> {
  readonly names: Abandonment['names']
  /** Monotonic ms. */
  readonly openedAt: number
}

export interface Hub<Session> {
  /** That of its shard in a cluster. */
  readonly id: string | undefined
  readonly ports: ProxyPorts
  readonly trunks: Trunks
  readonly departed: Departed
  readonly heir: Inheritor
  readonly stats: Stats
  readonly deploymentId: string
  readonly primary: Address | null
  readonly usesTls: boolean
  readonly isDraining: boolean
  readonly budget: Budget
  readonly reach: { isHeard: boolean }
  readonly wakefulness: Wakefulness
  /** Monotonic ms. */
  now(): number
  /** Calls `flush` when all that has arrived is handled. */
  flushSoon(session: Session): void
  /** Its phase has changed. */
  changed(session: Session): void
  /** Logs a warning, unless it has just done so. */
  warn(text: string): void
}

export interface Ending {
  readonly reason: CloseReason
  /** What has led to it, for the log. */
  readonly trouble: string
  /** For a client of which nothing is in doubt; it takes this for the reply to its next request. */
  readonly error?: string | undefined
}

/** The client of a session that carries only one shard's part of a connection. */
export interface Relay {
  /** Before each `send`: where its values end, counted from its first byte. That of a push is negative. */
  readonly cuts: number[]
  /** For CLIENT ID, which is the same at all shards; 0 for any. */
  readonly clientId: number
  /** See `Attachment` for these two. */
  readonly isMirror: boolean
  readonly loginAgeMs: number | undefined
  /** These have not run, and nor will an open transaction. @param redirect the server's error, or '' */
  withdrawn(requests: Args[], redirect: string): void
  /** See `ClientState.isBound`. It may be told again. */
  bound(): void
  left(ending: Ending): void
}

/** What a client's connection tells its `Gate`. */
export interface GuestGate {
  takes(chunk: Uint8Array, n: number): boolean
  closes(): boolean
  drained(): void
}

export function endClient(
  proxy: Pick<Hub<never>, 'ports' | 'stats' | 'warn'>,
  client: Transport,
  { addr }: ClientOrigin,
  { error, reason, trouble }: Ending,
  gate: GuestGate | null,
): void {
  if (error !== undefined)
    client.send(latin1Bytes(`-${error.replace(/[\r\n]/g, ' ')}\r\n`), 0, error.length + 3)
  if (gate !== null && reason === 'drain') gate.drained()
  else client.end()
  proxy.stats.closed[reason]++
  proxy.ports.log.verbose(`Closed ${addr}: ${reason}`)
  if (!/^(client|server|drain)$/.test(reason)) proxy.warn(`Closing connections (${reason}) after: ${trouble}`)
}

/** Takes the clients of a deployment that has grown to shards. */
export interface Inheritor {
  /** Whether the move is decided, and the shards are known. */
  readonly isReady: boolean
  /** A primary has sent its record of a growth, or ''. It `isFinal` if that has sent a session on. */
  hear(json: string, isFinal: boolean): void
  take(client: Incoming, origin: ClientOrigin, estate: Estate): ConnectionEvents
}
