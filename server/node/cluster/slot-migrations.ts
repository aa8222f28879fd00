/** Atomic slot migration as a part of a node. */
import type { Dial } from '../../../shared/ports/dial.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Gates } from '../../engine/admission/gates.ts'
import type { Engine } from '../../engine/engine.ts'
import { mayLogEval } from '../../log/renamed-commands.ts'
import { SlotMigrations } from '../../migration/slots/slot-migrations.ts'
import { commandForm } from '../../persistence/commands/command-image.ts'
import { CommandWriter } from '../../persistence/commands/command-writer.ts'
import type { Background } from '../scheduler/background.ts'
import type { ServerCron } from '../scheduler/server-cron.ts'

export interface SlotMigrationParts {
  readonly engine: Engine
  readonly gates: Gates
  readonly background: Background
  readonly cron: ServerCron
  readonly dial: Dial
}

export function createSlotMigrations(parts: SlotMigrationParts, cluster: Cluster): SlotMigrations {
  const { engine, gates, background, cron, dial } = parts
  const migrations: SlotMigrations = new SlotMigrations({
    engine,
    gates,
    cluster,
    dial,
    commandStream(sink) {
      const writer = new CommandWriter(sink, mayLogEval(engine.server.store))
      return { form: commandForm(writer), raw: writer.raw.bind(writer), flush: writer.flush.bind(writer) }
    },
    // An export must outrun the log, and holds up saves.
    wake: background.add({ slice: us => migrations.slice(us), urgency: () => 1 }),
  })
  cron.listeners.push(() => migrations.tick())
  return migrations
}
