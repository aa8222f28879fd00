/**
 * The ConfigMap `-status`, in which the manager shows the state of a release: in labels for the columns of
 * `kubectl get`, and in keys for people and for `holdfast status`.
 */
import { helmSet, kubectl } from '../core/pod/chart-ways.ts'
import type { Finding } from '../core/pod/findings.ts'
import type { Release } from '../core/pod/release.ts'
import { Api } from './api.ts'

/** The manager writes at least this often. */
export const REFRESH_MS = 30_000
/** `holdfast status` does not wait longer for the API. */
const READ_WITHIN_MS = 3000

export interface Status {
  /** Of the processes, each as `severity code: text`. Null if they could not be asked. */
  readonly conditions: readonly string[] | null
  readonly findings: readonly Finding[]
  /** The names of their pods. */
  readonly primaries: readonly string[]
  /** What a change waits for. */
  readonly change: string | null
  /** The last moment that can be restored, in wall-clock ms; 0 for none. */
  readonly backupMs: number
}

export function statusPath({ namespace, fullname }: Release): string {
  return `/api/v1/namespaces/${namespace}/configmaps/${fullname}-status`
}

/** As a merge patch, without the key `checked`. */
export function statusObject({ conditions, findings, primaries, change, backupMs }: Status): {
  metadata: object
  data: Record<string, string>
} {
  const own = findings.map(({ severity, reason, text }) => `${severity} ${reason}: ${text}`)
  const all = [...own, ...(conditions ?? [])]
  const worst = ['critical', 'warning'].find(severity => all.some(line => line.startsWith(severity)))
  const health = worst ?? (conditions === null ? 'unknown' : 'healthy')
  const minute = backupMs > 0 ? `${new Date(backupMs).toISOString().slice(0, 16)}Z` : 'none'
  const labels = {
    'holdfast.io/health': health,
    'holdfast.io/primary': primaries.length > 1 ? `${primaries.length}-shards` : (primaries[0] ?? 'none'),
    'holdfast.io/change': change === null ? 'none' : 'under-way',
    'holdfast.io/backup': minute.replace(':', '.'),
  }
  const data = {
    health,
    primary: primaries.join(' '),
    change: change ?? '',
    lastBackup: minute,
    conditions: (conditions ?? []).join('\n'),
    findings: own.join('\n'),
  }
  return { metadata: { labels }, data }
}

/** For a tool in a pod. While the API does not answer, nothing is known. */
export async function readFindings(env: NodeJS.ProcessEnv, release: Release): Promise<Finding[]> {
  if (!env.HOLDFAST_SERVICE_ACCOUNT) return []
  try {
    const text = await new Api(env).ask('GET', statusPath(release), undefined, READ_WITHIN_MS)
    return findingsIn(release, JSON.parse(text).data ?? {}, Date.now())
  } catch (error) {
    const { message } = error as Error
    if (!/^40[134]/.test(message)) return []
    const text = `The release's status cannot be read: ${message}. Run "${helmSet(release)}".`
    return [{ reason: 'ObjectMissing', severity: 'warning', text }]
  }
}

export function findingsIn(release: Release, data: Readonly<Record<string, string>>, now: number): Finding[] {
  if (now - Date.parse(data.checked ?? '') > 3 * REFRESH_MS) {
    const manager = `deployment/${release.fullname}-manager`
    const text =
      `The manager has not reported since ${data.checked}, so no change is carried out. ` +
      `If it was stopped, run "${kubectl(release, `scale ${manager} --replicas=1`)}". ` +
      `Otherwise read its log, or put its objects back with "${helmSet(release)}".`
    return [{ reason: 'ManagerSilent', severity: 'warning', text }]
  }
  return Array.from((data.findings ?? '').matchAll(/^(critical|warning) (\w+): (.*)$/gm), found => ({
    severity: found[1] as Finding['severity'],
    reason: found[2]!,
    text: found[3]!,
  }))
}
