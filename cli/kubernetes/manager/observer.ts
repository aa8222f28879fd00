/**
 * The manager's part that asks the processes. It is apart from the reconciler, because a dead node delays a
 * survey, and must not delay a new password.
 */
import { causesOf } from '../../../shared/health/causes.ts'
import type { JournalEntry } from '../../../shared/journal/entry.ts'
import { Journal } from '../../../shared/journal/journal.ts'
import { Connections } from '../../core/deployment/connections.ts'
import { addCopies, type Copy } from '../../core/deployment/journal-copies.ts'
import { type Deployment, serversOf } from '../../core/deployment/model.ts'
import { survey } from '../../core/deployment/survey.ts'
import { spelled } from '../../core/output/hints.ts'
import { judge } from '../../jobs/status/judge.ts'
import { releaseTarget } from '../access.ts'
import { needsOf } from '../state/memory.ts'
import type { State } from '../state/state.ts'
import type { Status } from '../status-map.ts'

type Health = Pick<Status, 'conditions' | 'primaries' | 'backupMs'>

const UNKNOWN: Health = { conditions: null, primaries: [], backupMs: 0 }

export class Observer {
  /** These two are null until a survey has told. This is the size of the largest sync set. */
  voters: number | null = null
  needs: State['needs'] | null = null
  health: Health = UNKNOWN
  private readonly env: NodeJS.ProcessEnv

  constructor(env: NodeJS.ProcessEnv) {
    this.env = env
  }

  /** Returns the entries of the journal, or null if the release cannot be asked. */
  async look(): Promise<readonly JournalEntry[] | null> {
    try {
      return await Connections.with(releaseTarget(this.env), async connections => {
        const deployment = await survey(connections)
        this.measure(deployment)
        const [journal, copies] = [new Journal(), new Map<string, Copy>()]
        addCopies(connections, deployment, copies)
        await Promise.all(copies.values().map(copy => copy.readInto(journal)))
        this.health = await healthOf(connections, deployment)
        return journal.entries
      })
    } catch {
      this.health = UNKNOWN
      return null
    }
  }

  private measure(deployment: Deployment): void {
    const infos = serversOf(deployment).flatMap(({ info }) => (info?.memory.used ? [info] : []))
    if (infos.length === 0) return
    const used = Math.max(...infos.map(info => info.memory.counted))
    this.needs = needsOf(used, infos[0]!.memory.policy !== 'noeviction')
    this.voters = Math.max(...infos.map(info => info.quorum?.size ?? 0))
  }
}

async function healthOf(connections: Connections, deployment: Deployment): Promise<Health> {
  const { problems } = await judge(connections, deployment)
  const hosts = deployment.isCluster
    ? deployment.shards.map(({ primary }) => [primary.line.hostname, primary.info] as const)
    : [[deployment.primary?.host ?? '', deployment.primary?.info ?? null] as const]
  const primaries = hosts.filter(([, info]) => info?.role === 'primary')
  const restorable = hosts.map(([, info]) => info?.backup?.restorableMs || 0)
  return {
    conditions: causesOf(problems).map(each => `${each.severity} ${each.code}: ${spelled(each.message)}`),
    primaries: primaries.map(([host]) => host.split('.')[0]!),
    backupMs: Math.min(...restorable),
  }
}
