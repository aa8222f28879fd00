/** How a release's objects differ from its wish where the manager may not mend them, as a function. */
import { helmSet, kubectl } from '../../core/pod/chart-ways.ts'
import type { Finding } from '../../core/pod/findings.ts'
import type { Release } from '../../core/pod/release.ts'
import type { Wish } from './wish.ts'
import type { Life, Workload, Workloads } from './workloads.ts'

export interface LiveObject {
  readonly metadata: { name: string }
  readonly spec?: { selector?: Readonly<Record<string, unknown>> }
}

/** By the paths of `Wish.objects`. A kind that could not be read is missing. */
export type LiveObjects = ReadonlyMap<string, readonly LiveObject[]>

const COMPONENT = 'app.kubernetes.io/component'
/** Clients are served, and pods start, without these. */
const DISPENSABLE = /^(networkpolicies|poddisruptionbudgets)\/|-(status|proxies)$|^services\/.*-manager$/

export function driftOf(
  release: Release,
  wish: Wish,
  live: LiveObjects,
  { sets, lives }: Workloads,
): Finding[] {
  // A proxy that is ending still counts towards a quota.
  const makesRoom = lives.some(({ component, endsBy }) => component === 'proxy' && (endsBy ?? 0) > Date.now())
  return [
    ...missing(release, wish, live),
    ...(live.get('api/v1/services') ?? []).flatMap(service => misled(release, wish, service)),
    ...sets
      .filter(({ kind }) => kind !== 'deployment' || !makesRoom)
      .flatMap(set => unfilled(release, wish, set)),
    ...lives.flatMap(life => blocked(release, life)),
  ]
}

function missing(release: Release, { objects = {} }: Wish, live: LiveObjects): Finding[] {
  return [...live].flatMap(([path, found]) =>
    (objects[path] ?? [])
      .filter(name => !found.some(({ metadata }) => metadata.name === name))
      .map(name => `${path.split('/').at(-1)}/${name}`)
      .map(object => ({
        reason: 'ObjectMissing',
        severity: DISPENSABLE.test(object) ? 'warning' : 'critical',
        text: `The release lacks ${object}. Put it back with "${helmSet(release)}".`,
      })),
  )
}

function misled(release: Release, wish: Wish, { metadata: { name }, spec }: LiveObject): Finding[] {
  if (!wish.objects?.['api/v1/services']?.includes(name)) return []
  const ending = name.slice(release.fullname.length + 1)
  const selector: Record<string, string> = {
    ...Object.fromEntries(wish.selector.split(',').map(pair => pair.split('='))),
    [COMPONENT]: /sentinel|manager/.exec(ending)?.[0] ?? (ending.startsWith('prox') ? 'proxy' : 'server'),
    ...(['primary', 'replica'].includes(ending) && { 'holdfast.io/role': ending }),
  }
  const textOf = (labels: object = {}): string => String(Object.entries(labels).sort())
  if (textOf(spec?.selector) === textOf(selector)) return []
  const patch = JSON.stringify([{ op: 'add', path: '/spec/selector', value: selector }])
  const command = kubectl(release, `patch service ${name} --type=json -p '${patch}'`)
  const text = `The Service ${name} has another selector than the chart's. Put that back with: ${command}`
  return [{ reason: 'ObjectChanged', severity: 'critical', text }]
}

function unfilled(release: Release, { sizes }: Wish, { name, kind, size, shortage }: Workload): Finding[] {
  const wanted = sizes?.[name]
  if (wanted === undefined) return []
  if (size === 0) {
    const command = kubectl(release, `scale ${kind}/${name} --replicas=${wanted}`)
    return [
      {
        reason: 'Stopped',
        severity: 'critical',
        text: `${name} is scaled to 0. Start it with "${command}".`,
      },
    ]
  }
  if (shortage === null) return []
  const text =
    `Kubernetes does not create a pod of ${name}${shortage && ` (${shortage})`}. ` +
    `"${kubectl(release, `events --for ${kind}/${name}`)}" and "${kubectl(release, 'describe quota')}" ` +
    'tell why. Raise the quota, or lower the resources in the values.'
  return [{ reason: 'PodBlocked', severity: 'warning', text }]
}

function blocked(release: Release, { name, component, obstacle, endsBy }: Life): Finding[] {
  if (obstacle === '' || endsBy !== null) return []
  if (component !== 'restore') {
    const command = kubectl(release, `describe pod ${name}`)
    const text = `The pod ${name} cannot run: ${obstacle}. "${command}" tells more.`
    return [{ reason: 'PodBlocked', severity: 'warning', text }]
  }
  const text =
    `The release serves nobody, because its restore fails: ${obstacle.replace(/\.$/, '')}. ` +
    'It is tried again. Correct the values under backup, or go on without the backup: ' +
    `"${helmSet(release, 'backup.restore.from=')}".`
  return [{ reason: 'RestoreFailed', severity: 'critical', text }]
}
