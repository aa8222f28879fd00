/**
 * The manager's part that compares the objects of the release with its wish, and grows its volumes. It has
 * rounds of its own, so that it goes on while a change waits.
 */
import { hash } from 'node:crypto'
import { helmSet, kubectl } from '../../core/pod/chart-ways.ts'
import type { Finding } from '../../core/pod/findings.ts'
import type { Release } from '../../core/pod/release.ts'
import type { Api } from '../api.ts'
import type { State } from '../state/state.ts'
import { driftOf, type LiveObject, type LiveObjects } from './drift.ts'
import { Lasting } from './lasting.ts'
import type { Wish } from './wish.ts'
import type { Workloads } from './workloads.ts'

/** Longer than manifests take to be applied. */
const LASTING_MS = 5000
/** The pods of a new release may wait for their volumes to be made. */
const STARTING_MS = 60_000

/** What the reconciler has last read. */
export interface Sight {
  readonly wish: Wish
  readonly workloads: Workloads
  readonly state: State | null
}

export class Inspector {
  findings: readonly Finding[] = []
  private readonly api: Pick<Api, 'ask'>
  private readonly tell: (text: string) => Promise<void>
  private readonly lasting = new Lasting()
  private readonly starting = new Lasting()
  /** What needs no further request: a size of the claim of a pod, or a label of the PrometheusRule. */
  private done = new Set<string>()

  constructor(api: Pick<Api, 'ask'>, tell: (text: string) => Promise<void>) {
    this.api = api
    this.tell = tell
  }

  /** @param refusal of the API, by which the reconciler is held up */
  async round(release: Release, sight: Sight | null, refusal: string | null): Promise<void> {
    const text = `The manager cannot work: ${refusal?.replace(/\.$/, '')}. Run "${helmSet(release)}".`
    const found: Finding[] = refusal === null ? [] : [{ reason: 'ManagerBlocked', severity: 'warning', text }]
    if (sight !== null) {
      const { wish, workloads, state } = sight
      const isPatient =
        !this.starting.has('', state?.stage !== 'serving', STARTING_MS) && state?.stage !== 'serving'
      const drift = driftOf(release, wish, await this.read(release, wish), workloads)
      found.push(...drift.filter(({ reason }) => !isPatient || reason !== 'PodBlocked'))
      const done = new Set<string>()
      found.push(...(await this.grow(release, sight, done)))
      await this.remind(release, sight, done)
      this.done = done
    }
    this.findings = this.lasting.among(found, each => each.text, LASTING_MS)
  }

  private async read({ namespace }: Release, { objects = {}, selector }: Wish): Promise<LiveObjects> {
    const live = new Map<string, LiveObject[]>()
    for (const [kind, names] of Object.entries(objects)) {
      const path = `/${kind.replace(/\w+$/, `namespaces/${namespace}/$&`)}`
      const queries = kind.endsWith('/configmaps')
        ? names.map(name => `fieldSelector=metadata.name%3D${name}`)
        : [`labelSelector=${encodeURIComponent(selector)}`]
      const list = async (query: string): Promise<LiveObject[]> =>
        JSON.parse(await this.api.ask('GET', `${path}?${query}`)).items
      const lists = await Promise.all(queries.map(list)).catch(() => null)
      if (lists !== null) live.set(kind, lists.flat())
    }
    return live
  }

  /** A claim that is made later has the size of its StatefulSet at first, so each new pod gets a look. */
  private async grow(release: Release, { wish, workloads }: Sight, done: Set<string>): Promise<Finding[]> {
    const refused = new Map<string, { bytes: number; why: string }>()
    for (const { name: pod, uid } of workloads.pods) {
      const name = `data-${pod}`
      const bytes = wish.growing?.[name]
      if (bytes === undefined) continue
      const key = `${uid} ${bytes}`
      try {
        if (!this.done.has(key)) await this.growClaim(release, name, bytes)
        done.add(key)
      } catch (error) {
        const { message } = error as Error
        if (message.startsWith('4')) refused.set(name, { bytes, why: message })
      }
    }
    return Array.from(
      Map.groupBy(refused, ([, { bytes }]) => bytes),
      ([bytes, claims]) => {
        const names = claims.map(([name]) => name).join(' ')
        const command = kubectl(release, `patch pvc ${names} -p '${JSON.stringify(requestOf(bytes))}'`)
        const text =
          `Volumes cannot grow: ${claims[0]![1].why}. Set allowVolumeExpansion in their storage class, ` +
          `or set the size back. If only the manager lacks the right, run: ${command}`
        return { reason: 'ChangeBlocked', severity: 'warning', text }
      },
    )
  }

  private async growClaim({ namespace }: Release, name: string, bytes: number): Promise<void> {
    const path = `/api/v1/namespaces/${namespace}/persistentvolumeclaims/${name}`
    const { spec } = JSON.parse(await this.api.ask('GET', path))
    if (bytesOf(spec.resources.requests.storage) >= bytes) return
    await this.api.ask('PATCH', path, requestOf(bytes))
    await this.tell(`The claim ${name} asks for ${quantityOf(bytes)} now.`)
  }

  /** See `holdfast.reminder` in the chart. A failure is tried again in the next round. */
  private async remind({ namespace }: Release, { wish, state }: Sight, done: Set<string>): Promise<void> {
    if (!wish.reminder || state === null) return
    // The label must tell nothing of the token, which may be the password.
    const key = hash('sha256', JSON.stringify([state.controlToken, state.certificate?.ca, wish.tls.isOn]))
    const path = `/apis/monitoring.coreos.com/v1/namespaces/${namespace}/prometheusrules/${wish.reminder}`
    const patch = { metadata: { labels: { 'holdfast.io/secrets-read': `${Date.now()}` } } }
    try {
      if (!this.done.has(key)) await this.api.ask('PATCH', path, patch)
      done.add(key)
    } catch {}
  }
}

function requestOf(bytes: number): object {
  return { spec: { resources: { requests: { storage: quantityOf(bytes) } } } }
}

function quantityOf(bytes: number): string {
  if (bytes % 2 ** 30 === 0) return `${bytes / 2 ** 30}Gi`
  return bytes % 2 ** 20 === 0 ? `${bytes / 2 ** 20}Mi` : `${bytes}`
}

/** Of a quantity as the API shows it. */
function bytesOf(quantity: string): number {
  const [, number, unit = '', binary] = /^(.*?)(?:([mkKMGTPE])(i)?)?$/.exec(quantity)!
  const power = unit === 'm' ? -1 : unit === '' ? 0 : 'kMGTPE'.indexOf(unit.replace('K', 'k')) + 1
  return Number(number) * (binary ? 1024 : 1000) ** power
}
