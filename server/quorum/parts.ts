/** What the parts of the quorum share, and the few things that all of them do. */

import type { Server } from '../engine/server.ts'
import type { Address } from '../peers/address.ts'
import type { Replication } from '../replication/replication.ts'
import type { Callers } from './callers.ts'
import type { Durability } from './durability.ts'
import type { MemberLinks } from './member-links.ts'
import type { Retention } from './retention.ts'
import type { ServerCount } from './server-count.ts'
import type { Shard } from './shard.ts'
import type { StateFile } from './state-file.ts'
import type { Survivors } from './survivors.ts'
import type { Member } from './sync-set.ts'

export interface Parts {
  readonly server: Server
  readonly replication: Replication
  readonly file: StateFile
  readonly durability: Durability
  readonly links: MemberLinks
  readonly callers: Callers
  readonly serverCount: ServerCount
  readonly survivors: Survivors
  readonly retention: Retention
  /** Null without a cluster. */
  shard: Shard | null
  /** The host that another member has first seen our requests come from; '' before that. */
  seenAs: string
  /** Monotonic ms. */
  now(): number
  /** Runs `work` in a turn in `ms`, or after the script that is suspended then. */
  after(ms: number, work: () => void): void
  /** Draws the consequences of a change of the set, the role or the lease. */
  changed(): void
}

/** This server as the sender of a request. */
export function self({ file, replication, server }: Parts): Member {
  const host = server.store.text('replica-announce-ip')
  return { id: file.state.id, host, port: replication.wiring.ownPort() }
}

/** The member that is known to have the latest data, unless that is this server. */
export function memberAhead({ durability, file, server, survivors }: Parts): Address | null {
  const { dataEpoch } = durability
  return survivors.ahead(file.state.set, { dataEpoch, offset: server.replicationLog.committed })
}

/** Whether that is our entry in the set, as far as we can tell. */
export function isSelf(parts: Parts, { id, host, port }: Member): boolean {
  const me = self(parts)
  return id === me.id && port === me.port && host === (me.host || parts.seenAs || host)
}
