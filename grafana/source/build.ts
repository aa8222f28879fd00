/*
 * Generates the dashboards for Grafana and the rules for Prometheus. `npm run grafana` writes the files; a
 * test checks that they are up to date. They lie in the chart, below helm/holdfast/files.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Document, visit } from 'yaml'
import { buildDashboard } from './dashboard.ts'
import { clusterDashboard } from './dashboards/cluster.ts'
import { overview } from './dashboards/overview.ts'
import { persistenceMemory } from './dashboards/persistence-memory.ts'
import { replicationFailover } from './dashboards/replication-failover.ts'
import { availability, performance } from './rules/availability.ts'
import { cluster } from './rules/cluster.ts'
import { conditionsBeside } from './rules/conditions.ts'
import { memory, persistence } from './rules/data.ts'
import { quorumWrites } from './rules/quorum.ts'
import { recordings } from './rules/recording.ts'
import { release } from './rules/release.ts'
import { replication, sentinels } from './rules/replication.ts'
import { type Alert, expression } from './rules/rule.ts'

export const dashboards = [overview, replicationFailover, persistenceMemory, clusterDashboard]

/** The alerts about rates, histories and comparisons, which no process can judge by itself. */
const measured = [
  availability,
  performance,
  replication,
  quorumWrites,
  sentinels,
  cluster,
  release,
  persistence,
  memory,
]

export const conditions = conditionsBeside(measured)
export const alertGroups = [conditions, ...measured]

export { recordings }

const note = '# Written by `npm run grafana` from grafana/source; edit that.\n'

export function alertRule(alert: Alert) {
  const { name, severity, component, summary, description } = alert
  return {
    alert: name,
    expr: expression(alert),
    for: alert.for,
    labels: { severity, component },
    annotations: {
      summary,
      description,
      runbook_url: `docs/runbook.md#${name.toLowerCase()}`,
    },
  }
}

/** Readable in a diff: expressions of several lines as block text, other values in double quotes. */
function yaml(value: object): string {
  const document = new Document(value, { aliasDuplicateObjects: false })
  visit(document, {
    Scalar(place, scalar) {
      if (place !== 'key')
        scalar.type = String(scalar.value).includes('\n') ? 'BLOCK_LITERAL' : 'QUOTE_DOUBLE'
    },
  })
  return document.toString({ lineWidth: 0 })
}

/** Text by path below helm/holdfast/files. */
export function generate(): Map<string, string> {
  const files = new Map<string, string>()
  for (const dashboard of dashboards) {
    files.set(`dashboards/${dashboard.name}.json`, `${JSON.stringify(buildDashboard(dashboard), null, 2)}\n`)
  }
  const recorded = recordings.map(({ name, rules }) => ({ name, rules: rules.map(rule => ({ ...rule })) }))
  files.set('rules/recordings.yaml', note + yaml({ groups: recorded }))
  const alerts = alertGroups.map(({ name, rules }) => ({ name, rules: rules.map(alertRule) }))
  files.set('rules/alerts.yaml', note + yaml({ groups: alerts }))
  return files
}

if (import.meta.main) {
  const directory = join(import.meta.dirname, '../../helm/holdfast/files')
  for (const [path, text] of generate()) writeFileSync(join(directory, path), text)
}
