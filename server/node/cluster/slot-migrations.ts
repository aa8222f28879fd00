/** Atomic slot migration as a part of a node. */

import type { Dial } from '../../../shared/ports/dial.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import { NodeFlag } from '../../cluster/cluster-node.ts'
import type { Patience, ShardLog } from '../../cluster/migration/safe-point.ts'
import { SlotMigrations } from '../../cluster/migration/slot-migrations.ts'
import type { Gates } from '../../engine/admission/gates.ts'
import type { Engine } from '../../engine/engine.ts'
import type { OffsetWaiter } from '../../log/confirmation.ts'
import { mayLogEval } from '../../log/renamed-commands.ts'
import { chunkListOf, WHOLE_PAYLOAD_MAX } from '../../persistence/commands/chunk-commands.ts'
import { commandForm } from '../../persistence/commands/command-image.ts'
import { CommandWriter } from '../../persistence/commands/command-writer.ts'
import { chunkRefusal } from '../../replication/chunk-refusal.ts'
import { laterWriteRefusal } from '../../replication/replica-dialect.ts'
import type { Replication } from '../../replication/replication.ts'
import type { Background } from '../../scheduler/background.ts'
import type { ServerCron } from '../../scheduler/server-cron.ts'
import type { Turns } from '../../scheduler/turns.ts'
import type { ShardQuorum } from './shard-quorum.ts'

/** A replica or a file that is later than this is not waited for. */
const SECURE_MAX_MS: Record<Patience, number> = { brief: 1000, thorough: 5000 }
const LOOK_MS = 10

export interface SlotMigrationParts {
  readonly engine: Engine
  readonly gates: Gates
  readonly background: Background
  readonly cron: ServerCron
  readonly dial: Dial
  readonly replication: Replication
  readonly turns: Turns
}

export function createSlotMigrations(
  parts: SlotMigrationParts,
  cluster: Cluster,
  shard: ShardQuorum,
): SlotMigrations {
  const { engine, gates, background, cron, dial, replication, turns } = parts
  // An export must outrun the log, and holds up saves.
  const wake = background.add({ slice: us => migrations.slice(us), urgency: () => 1 })
  const migrations: SlotMigrations = new SlotMigrations({
    engine,
    gates,
    cluster,
    dial,
    shardLog: shardLogOf(parts, cluster, shard),
    chunkList: chunkListOf,
    chunkRefusal: () => chunkRefusal(engine.server, replication.primary.peers),
    laterRefusal: command => laterWriteRefusal(engine.server, replication.primary.peers, command),
    commandStream(sink, id) {
      const chunking = id === null ? null : { above: WHOLE_PAYLOAD_MAX, id }
      const writer = new CommandWriter(sink, mayLogEval(engine.server.store), chunking)
      const form = commandForm(writer, true)
      return { form, raw: writer.raw.bind(writer), flush: writer.flush.bind(writer) }
    },
    wake,
  })
  cron.listeners.push(() => migrations.tick())
  // The keys of slots that are known to be lost are deleted first, when the pause of the promotion ends.
  const accountForKeys = (): void => {
    const { pauses } = engine.server
    if (replication.isReplica()) return
    if (pauses.has('failover')) turns.after(LOOK_MS, () => turns.outsideScript(accountForKeys))
    else if (pauses.until === 0) cluster.request('accountForKeys', false)
  }
  replication.onRole.push(() => {
    if (shard.governs || replication.isReplica()) return
    migrations.recover()
    turns.soon(() => turns.outsideScript(accountForKeys))
  })
  shard.onEstablished = isHeld => (isHeld ? migrations.recover() : migrations.forget())
  shard.onRecorded = () => {
    // Under Redis's rule the target waits to hear that.
    if (migrations.isOffering && !cluster.state.usesRegisters) cluster.request('announce')
    wake()
  }
  return migrations
}

function shardLogOf(
  { engine: { server }, replication, turns }: SlotMigrationParts,
  cluster: Cluster,
  shard: ShardQuorum,
): ShardLog {
  const { confirmation, replicationLog, settings } = server
  return {
    mayLog: () => server.authority.may('append') && shard.mayTakeEpoch(),
    secure(patience, done) {
      if (shard.governs) return shard.whenCommitted(done)
      const isThorough = patience === 'thorough'
      const known = cluster.topology.myself.replicas.filter(node => !node.has(NodeFlag.fail)).length
      const replicas = Math.max(confirmation.replicasWith(0, false), isThorough ? known : 0)
      const syncs = settings.appendfsync === 'always' || (isThorough && settings.appendfsync === 'everysec')
      const local = syncs && confirmation.file.progress !== null
      if (replicas === 0 && !local) return done()
      const settle = (): void => {
        timer.cancel()
        confirmation.waiters.delete(waiter)
        done()
      }
      const waiter: OffsetWaiter = { offset: replicationLog.end, local, replicas, synced: false, settle }
      const timer = turns.after(SECURE_MAX_MS[patience], settle)
      confirmation.waiters.add(waiter)
      replication.primary.requestAcks()
    },
  }
}
