/*
 * The alerts that are made from the table of conditions: each one that a row names and no other file here
 * defines. So a new row needs nothing in this folder, unless the defaults do not suit it.
 */
import { CONDITIONS, type Code } from '../../../shared/health/conditions.ts'
import { OF_A_DEPLOYMENT } from '../../../shared/health/observed-conditions.ts'
import { type Alert, type Group, target } from './rule.ts'

const clockAhead = '(holdfast_time_seconds - timestamp(holdfast_time_seconds))'
const ofNodes = `${clockAhead} and on (${target}) holdfast_cluster_node_info`

/** The nodes of a cluster know only the proxies that have reached them, so the proxies' own series count too. */
const byProxy = (code: Code, expr: string): string => `label_replace(${expr}, "code", "${code}", "", "")`

/** By default an alert is of `availability`, and waits for 1 minute if it is critical, or else for 5. */
const PARTICULARS: Record<string, Partial<Pick<Alert, 'for' | 'severity' | 'component' | 'or'>>> = {
  HoldfastCertificateExpired: { for: '0m' },
  HoldfastWritesPaused: { for: '1m', severity: 'warning' },
  HoldfastHostDown: { for: '1m', severity: 'warning' },
  HoldfastNoProxy: { or: byProxy('no-proxy', 'max by (namespace, job) (holdfast_proxy_primary_known) == 0') },
  HoldfastProxyDown: { or: byProxy('proxy-unready', 'holdfast_proxy_sentinels_connected == 0') },
  HoldfastDiskStalled: { component: 'persistence' },
  HoldfastDiskFull: { component: 'persistence' },
  HoldfastDiskLow: { component: 'persistence' },
  HoldfastAppendFailed: { component: 'persistence', for: '0m' },
  HoldfastSaveFailed: { component: 'persistence' },
  HoldfastBackupFailing: { component: 'persistence', for: '2m' },
  HoldfastBackupGap: { component: 'persistence', for: '0m' },
  HoldfastBackupWindowShort: { component: 'persistence', for: '1m' },
  HoldfastDataDiffers: { component: 'replication', for: '0m' },
  HoldfastReplicaLinkDown: { component: 'replication', for: '2m' },
  HoldfastReplicaSyncStuck: { component: 'replication', for: '15m' },
  HoldfastReplicaAstray: { component: 'replication' },
  HoldfastNobodyPromotable: { component: 'replication', for: '5m' },
  HoldfastMemberDown: { component: 'replication', for: '2m' },
  HoldfastMemberNotIntact: { component: 'replication' },
  HoldfastSyncSetTrouble: { component: 'replication', for: '15m' },
  HoldfastMembersUnrecorded: { component: 'replication', for: '30m' },
  HoldfastClockSkew: {
    component: 'replication',
    // A cluster has no sentinels. A scrape may take some seconds.
    or: `max by (namespace, job) (${ofNodes})\n- min by (namespace, job) (${ofNodes}) > 10`,
  },
  HoldfastStandbyBehind: { component: 'replication', for: '2m' },
  HoldfastSentinelTilt: { component: 'sentinel', for: '1m' },
  HoldfastMemoryNearLimit: { component: 'memory', severity: 'critical' },
  HoldfastMachineMemoryLow: { component: 'memory', severity: 'critical' },
  HoldfastSlowClients: { component: 'performance', for: '5m' },
  HoldfastCpuStarved: { component: 'performance', for: '10m' },
  HoldfastQuorumSlow: { component: 'performance', for: '10m' },
}

/** A template that gives the text of the row whose series has fired. */
function textOf(codes: readonly Code[], part: 'cause' | 'remedy'): string {
  if (codes.length === 1) return CONDITIONS[codes[0]!][part]
  return codes.map(code => `{{ if eq $labels.code "${code}" }}${CONDITIONS[code][part]}{{ end }}`).join('')
}

function alertOf(name: string, codes: readonly Code[]): Alert {
  const isObserved = codes[0]! in OF_A_DEPLOYMENT
  if (codes.some(code => code in OF_A_DEPLOYMENT !== isObserved))
    throw new Error(`${name} is named by conditions of a process and of a deployment.`)
  // A replica with a condition `by role` is one that a majority or a failover lacks.
  const isCritical = codes.some(code => ['critical', 'by role'].includes(CONDITIONS[code].severity))
  const selector = `{code=${codes.length > 1 ? '~' : ''}"${codes.join('|')}"}`
  const who = isObserved ? '{{ with $labels.master_name }}{{ . }} of {{ end }}' : '{{ $labels.instance }} of '
  return {
    name,
    // A sentinel that is cut off sees everything fail, so half of them must agree.
    ...(isObserved
      ? {
          of: `avg by (namespace, job, master_name, code) (holdfast_deployment_condition${selector})`,
          when: '>= 0.5',
        }
      : { of: `holdfast_condition${selector}`, when: '== 1' }),
    for: isCritical ? '1m' : '5m',
    severity: isCritical ? 'critical' : 'warning',
    component: 'availability',
    summary: `${textOf(codes, 'cause')}: ${who}{{ $labels.job }}`,
    description: textOf(codes, 'remedy'),
    ...PARTICULARS[name],
  }
}

export function conditionsBeside(others: readonly Group<Alert>[]): Group<Alert> {
  const named = Map.groupBy(Object.keys(CONDITIONS) as Code[], code => CONDITIONS[code].alert)
  named.delete(undefined)
  for (const { name } of others.flatMap(({ rules }) => rules)) named.delete(name)
  return { name: 'holdfast-conditions', rules: [...named].map(([name, codes]) => alertOf(name!, codes)) }
}
