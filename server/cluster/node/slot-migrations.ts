/** Atomic slot migration as a part of a node. */
import type { Dial } from '../../../shared/ports/dial.ts'
import type { Gates } from '../../engine/admission/gates.ts'
import type { Engine } from '../../engine/engine.ts'
import type { OffsetWaiter } from '../../log/confirmation.ts'
import { mayLogEval } from '../../log/renamed-commands.ts'
import type { Background } from '../../node/scheduler/background.ts'
import type { ServerCron } from '../../node/scheduler/server-cron.ts'
import type { Turns } from '../../node/scheduler/turns.ts'
import { commandForm } from '../../persistence/commands/command-image.ts'
import { CommandWriter } from '../../persistence/commands/command-writer.ts'
import type { Replication } from '../../replication/replication.ts'
import type { Cluster } from '../cluster.ts'
import { accountForKeys } from '../core/load.ts'
import type { ShardLog } from '../migration/job.ts'
import { SlotMigrations } from '../migration/slot-migrations.ts'
import type { ShardQuorum } from './shard-quorum.ts'

/** The requests for the slots wait meanwhile, so a replica that is later than this is not waited for. */
const SECURE_MAX_MS = 1000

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
    shardLog: shardLogOf(parts, shard),
    commandStream(sink) {
      const writer = new CommandWriter(sink, mayLogEval(engine.server.store))
      return { form: commandForm(writer), raw: writer.raw.bind(writer), flush: writer.flush.bind(writer) }
    },
    wake,
  })
  cron.listeners.push(() => migrations.tick())
  replication.onRole.push(() => {
    if (shard.governs || replication.isReplica()) return
    migrations.recover()
    // After the keys of slots that are known to be lost have been deleted.
    turns.soon(() =>
      turns.outsideScript(() => engine.server.pauses.until === 0 && accountForKeys(cluster.state, false)),
    )
  })
  shard.onEstablished = isHeld => (isHeld ? migrations.recover() : migrations.forget())
  shard.onRecorded = wake
  cluster.state.handovers = migrations
  return migrations
}

function shardLogOf(
  { engine: { server }, replication, turns }: SlotMigrationParts,
  shard: ShardQuorum,
): ShardLog {
  const { confirmation, pauses, replicationLog, settings } = server
  return {
    mayLog: () => !replication.isReplica() && !server.loading && pauses.until === 0 && shard.mayTakeEpoch(),
    secure(done) {
      if (shard.governs) return shard.whenCommitted(done)
      const replicas = confirmation.replicasWith(0, false)
      const local = settings.appendfsync === 'always' && confirmation.file.progress !== null
      if (replicas === 0 && !local) return done()
      const settle = (): void => {
        timer.cancel()
        confirmation.waiters.delete(waiter)
        done()
      }
      const waiter: OffsetWaiter = { offset: replicationLog.end, local, replicas, synced: false, settle }
      const timer = turns.after(SECURE_MAX_MS, settle)
      confirmation.waiters.add(waiter)
      replication.primary.requestAcks()
    },
  }
}
