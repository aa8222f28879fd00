/** An upgrade that is under way, and its next step in the order of docs/upgrading.md. */
import type { Observation } from './observation.ts'
import type { Report } from './report.ts'
import type { Roster } from './roster.ts'
import { isPassive } from './site.ts'
import { type Problems, problem } from './verdict.ts'

interface Versioned {
  readonly address: string
  readonly version?: string | null | undefined
}

type Stages = Partial<Record<'replica' | 'primary' | 'sentinel' | 'proxy', readonly Versioned[]>>

export function* ofUpgrade(seen: Observation, report: Report, { members }: Roster): Problems {
  const proxy = members.filter(({ kind }) => kind === 'proxy')
  const primary = isPassive(seen) ? [] : [report.primary]
  const stages = { replica: report.replicas, primary, sentinel: report.sentinels, proxy }
  yield* ofVersions(stages, 'holdfast failover')
}

/** @param stages in the order of the upgrade */
export function* ofVersions(stages: Stages, handover: string): Problems {
  const ours = Object.entries(stages)
    .flatMap(([role, rows]) =>
      rows.map(({ address, version }) => ({ role, address, version: version ?? '' })),
    )
    .filter(({ version }) => version.startsWith('Holdfast '))
  const versions = [...new Set(ours.map(({ version }) => version))]
  const padded = (version: string): string => version.replace(/\d+/g, digits => digits.padStart(9, '0'))
  versions.sort((a, b) => (padded(a) < padded(b) ? -1 : 1))
  const next = ours.find(({ version }) => version !== versions.at(-1))
  if (next === undefined) return
  const first = next.role === 'primary' ? `run "${handover}", and then ` : ''
  const step = `restart the ${next.role} ${next.address} with ${versions.at(-1)}`
  const remedy = `To go on with the upgrade, ${first}${step}.`
  yield problem('versions-differ', null, `The processes run ${versions.join(' and ')}.`, { remedy })
}
