/** Creates what writes the data set to the disk: saves and the append only file. */

import type { Gates } from '../engine/admission/gates.ts'
import type { Engine } from '../engine/engine.ts'
import { Aof } from '../persistence/aof/aof.ts'
import { reloadAof } from '../persistence/aof/aof-reload.ts'
import { AppendFiles } from '../persistence/files/append-files.ts'
import { FileDisk } from '../persistence/files/file-disk.ts'
import { Persistence } from '../persistence/persistence.ts'
import { SavedSnapshot } from '../persistence/saved-snapshot.ts'
import { Scrub } from '../persistence/scrub.ts'
import type { SnapshotQueue } from '../persistence/snapshot-queue.ts'
import type { Replication } from '../replication/replication.ts'
import type { Background } from '../scheduler/background.ts'
import type { Turns } from '../scheduler/turns.ts'
import type { NodePorts } from './ports.ts'

interface Parts {
  readonly engine: Engine
  readonly gates: Gates
  readonly turns: Turns
  readonly background: Background
  readonly replication: Replication
  readonly snapshots: SnapshotQueue
}

/** Each of the first four writes one file at a time; a manifest must not wait for a base. */
export interface Disks {
  readonly saves: FileDisk
  readonly bases: FileDisk
  readonly payloads: FileDisk
  readonly manifests: FileDisk
  readonly appends: AppendFiles
}

export function createPersistence(
  { engine, gates, turns, background, replication, snapshots }: Parts,
  ports: NodePorts,
): { readonly persistence: Persistence; readonly disks: Disks } {
  const { server } = engine
  const { store } = server
  const { files, threads } = ports
  const disks = {
    saves: new FileDisk(turns, files, threads, () => store.bool('rdb-save-incremental-fsync')),
    bases: new FileDisk(turns, files, threads, () => store.bool('aof-rewrite-incremental-fsync')),
    payloads: new FileDisk(turns, files, null, () => store.bool('aof-rewrite-incremental-fsync')),
    manifests: new FileDisk(turns, files, null, () => false),
    appends: new AppendFiles(turns, files, ports.process.pid, text => server.logger.warning(text)),
  }
  const diskChanged = gates.watchDisk(() => persistence.diskError())
  const changed = (): void => {
    diskChanged()
    replication.wake()
  }
  const aof: Aof = new Aof(server, {
    snapshots,
    disk: disks.bases,
    commandFile: ports.lazyCode.commandFile,
    payloads: disks.payloads,
    manifests: disks.manifests,
    appendDisk: disks.appends,
    system: { turns, files, bootId: ports.process.bootId, hasCopies: () => replication.hasCopies() },
    streamDb: () => replication.selectedDb(),
    origin: () => replication.origin,
    wake: background.add({ slice: us => aof.rewriter.slice(us) }),
    progressed: () => replication.wake(),
    changed,
  })
  engine.propagation.onGrown.push(isWoken => (isWoken || aof.waiting > 0) && aof.work())
  const persistence: Persistence = new Persistence(server, aof, {
    snapshots,
    disk: disks.saves,
    file: new SavedSnapshot(server, files),
    scrub: new Scrub(server, turns, files),
    place: () => replication.place(),
    copiedBytes: () => threads?.copiedBytes ?? 0,
    wake: background.add({ slice: us => persistence.slice(us), begins: () => persistence.saver.scheduled }),
    changed,
  })
  persistence.reloadAof = () => {
    const position = aof.position()
    if (typeof position === 'string') return position
    if (engine.propagation.inTransaction) return 'the commands of a transaction are not in it yet'
    return reloadAof(engine, disks.saves, position)
  }
  return { persistence, disks }
}
