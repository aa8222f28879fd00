/* Reads the committed dashboards and rules for tests. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export const grafanaDirectory = join(import.meta.dirname, '../../grafana')
export const generatedDirectory = join(import.meta.dirname, '../../helm/holdfast/files')

export interface PanelFile {
  id: number
  type: string
  title: string
  description?: string
  gridPos: { x: number; y: number; w: number; h: number }
  fieldConfig?: { defaults: { unit?: string } }
  targets?: { refId: string; expr: string; legendFormat?: string }[]
}

export interface DashboardFile {
  uid: string
  title: string
  panels: PanelFile[]
  templating: { list: { name: string; type: string; query: unknown }[] }
  annotations: { list: { target: { expr: string } }[] }
}

export function readDashboards(): DashboardFile[] {
  const directory = join(generatedDirectory, 'dashboards')
  return readdirSync(directory)
    .toSorted()
    .map(name => JSON.parse(readFileSync(join(directory, name), 'utf8')) as DashboardFile)
}

/** Those of all panels and annotations, each once. */
export function dashboardQueries(): string[] {
  const targets = readDashboards().flatMap(({ panels, annotations }) => [
    ...panels.flatMap(panel => panel.targets ?? []),
    ...annotations.list.map(({ target }) => target),
  ])
  return [...new Set(targets.map(({ expr }) => expr))]
}

export const ruleFiles = ['alerts', 'recordings'].map(name => join(generatedDirectory, `rules/${name}.yaml`))

/** The query that Grafana would send with every variable set to All and a range of a minute. */
export function interpolated(expr: string): string {
  return expr
    .replaceAll('$__rate_interval', '4s')
    .replaceAll('$__range', '60s')
    .replaceAll(/\$(namespace|job|instance|master)\b/g, '.*')
}
