/** The source of all INFO fields: one look at the server, which makes expensive measurements only once. */
import type { CommandEntry } from '../../shared/command/entry.ts'
import { backupFindings } from '../../shared/health/backups.ts'
import type { Checkup } from '../../shared/health/checkup.ts'
import { parseInfo } from '../../shared/health/fields.ts'
import { infoLines } from '../../shared/info/info.ts'
import type { ProcessInfo } from '../../shared/ports/process.ts'
import type { Server } from '../engine/server.ts'
import type { Persistence } from '../persistence/persistence.ts'
import type { QuorumStatus } from '../quorum/status.ts'
import type { Replication } from '../replication/replication.ts'
import type { ScriptingUsage } from '../scripting/scripting.ts'
import type { NodeContext } from '../subsystems.ts'
import { BACKUP } from './backup.ts'
import { type MemoryUse, measureMemory } from './memory-use.ts'
import { type PrimaryInfo, primaryInfo, type ReplicaInfo, replicaInfo } from './replication-view.ts'

/** Connections by their state, and the largest buffers among them. */
interface ClientCounts {
  /** Without replicas. */
  connected: number
  blocked: number
  subscribed: number
  /** Bytes. */
  inputMax: number
  outputMax: number
}

export class Subject {
  /** Whether the reader may learn of that search index. */
  showsIndex: (name: string) => boolean = () => true
  /** Whether the reader is a client of a proxy before shards. */
  isRouted = false
  readonly context: NodeContext
  readonly server: Server
  readonly persistence: Persistence
  readonly replication: Replication
  /** Wall-clock ms. */
  readonly wallMs: number
  private examined: Checkup | null
  private measured: MemoryUse | null
  private looked: ProcessInfo | null
  private counted: ClientCounts | null
  private status: QuorumStatus | null
  private scripted: ScriptingUsage | null
  private called: CommandEntry[] | null
  private reported: ReadonlyMap<string, string> | null

  constructor(context: NodeContext) {
    const { server } = context
    this.context = context
    this.server = server
    this.persistence = context.node.persistence
    this.replication = context.node.replication
    this.wallMs = server.parts.clock.wallMs()
    this.examined = null
    this.measured = null
    this.looked = null
    this.counted = null
    this.status = null
    this.scripted = null
    this.called = null
    this.reported = null
  }

  get checkup(): Checkup {
    const { backups, health } = this.context.node
    const { wallMs } = this
    if (this.examined !== null) return this.examined
    const more =
      backups === null || this.replication.isReplica()
        ? []
        : backupFindings(parseInfo(infoLines(BACKUP, this).join('\n')), wallMs)
    return (this.examined = health.checkup(this.process.certificates, wallMs, more))
  }

  get memory(): MemoryUse {
    return (this.measured ??= measureMemory(this.server, this.persistence, this.process))
  }

  get process(): ProcessInfo {
    return (this.looked ??= lookAtProcess(this.server, this.wallMs))
  }

  get clients(): ClientCounts {
    return (this.counted ??= countClients(this.server))
  }

  get quorumStatus(): QuorumStatus {
    return (this.status ??= this.context.node.quorum.status())
  }

  get scripts(): ScriptingUsage {
    return (this.scripted ??= this.context.node.scripting.usage())
  }

  /** Commands that were called, or refused, at least once. */
  get commands(): CommandEntry[] {
    return (this.called ??= this.context.commands.entries().filter(({ calls, rejected, failed }) => {
      return calls + rejected + failed > 0
    }))
  }

  /** The fields of CLUSTER INFO; none without cluster mode. */
  get clusterInfo(): ReadonlyMap<string, string> {
    return (this.reported ??= fieldsOf(this.context.node.cluster?.info() ?? ''))
  }

  get replicas(): ReplicaInfo[] {
    return replicaInfo(this.replication)
  }

  /** Null on a primary. */
  get primary(): PrimaryInfo | null {
    return primaryInfo(this.replication)
  }
}

/** The system is slow to tell memory and CPU time. Among many clients a reading holds for this long. */
const READING_MS = 10
const readings = new WeakMap<Server, { readonly atMs: number; readonly info: ProcessInfo }>()

function lookAtProcess(server: Server, atMs: number): ProcessInfo {
  const last = server.clients.areMany ? readings.get(server) : undefined
  if (last !== undefined && Math.abs(atMs - last.atMs) < READING_MS) return last.info
  const info = server.parts.world.process()
  readings.set(server, { atMs, info })
  return info
}

function fieldsOf(text: string): Map<string, string> {
  return new Map(text.matchAll(/^(.+):(.+)\r$/gm).map(([, name, value]) => [name!, value!]))
}

function countClients({ clients, buffers }: Server): ClientCounts {
  const { waiting, subscribed, replicas } = clients.tally
  const counts = { connected: clients.byId.size, blocked: waiting, subscribed, inputMax: 0, outputMax: 0 }
  for (const client of replicas) if (client.class() === 'replica') counts.connected--
  for (const client of buffers.holders()) {
    counts.inputMax = Math.max(counts.inputMax, client.parser.heldBytes())
    counts.outputMax = Math.max(counts.outputMax, client.outputBytes())
  }
  return counts
}
