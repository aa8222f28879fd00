/* A dashboard: rows of panels, variables that select a deployment, and links to the other dashboards. */
import type { Builder } from '@grafana/grafana-foundation-sdk/cog'
import {
  AnnotationQueryBuilder,
  type Dashboard,
  DashboardBuilder,
  DashboardCursorSync,
  DashboardLinkBuilder,
  DashboardLinkType,
  DatasourceVariableBuilder,
  type Panel,
  QueryVariableBuilder,
  RowBuilder,
  VariableRefresh,
  VariableSort,
} from '@grafana/grafana-foundation-sdk/dashboard'
import { DataqueryBuilder } from '@grafana/grafana-foundation-sdk/prometheus'
import { datasource, withDeployment } from './panels.ts'
import { by, seen } from './selectors.ts'

export interface DashboardSpec {
  /** Also the name of its file, and its uid after `holdfast-`. */
  name: string
  title: string
  description: string
  rows: { title: string; panels: Builder<Panel>[] }[]
}

const tag = 'holdfast'

/** Only our processes export these; the second is a proxy's. */
const ours = '__name__=~"holdfast_build_info|holdfast_proxy_clients"'

function variable(name: string, label: string, query: string, description: string): QueryVariableBuilder {
  return new QueryVariableBuilder(name)
    .label(label)
    .description(description)
    .datasource(datasource)
    .query({ query, refId: name })
    .definition(query)
    .refresh(VariableRefresh.OnTimeRangeChanged)
    .sort(VariableSort.AlphabeticalAsc)
    .multi(true)
    .includeAll(true)
    .allValue('.+')
    .current({ text: 'All', value: '$__all', selected: true })
}

const inNamespace = 'namespace=~"$namespace"'

const variables = [
  new DatasourceVariableBuilder('datasource').label('Prometheus').type('prometheus'),
  variable(
    'namespace',
    'Namespace',
    `label_values({${ours}}, namespace)`,
    'Kubernetes namespace; All where there are none.',
  ).allValue('.*'),
  variable(
    'job',
    'Job',
    `label_values({${ours},${inNamespace}}, job)`,
    'Scrape jobs. For one deployment, select those of its servers, sentinels and proxies.',
  ),
  variable(
    'instance',
    'Instance',
    `label_values({${ours},${inNamespace},job=~"$job"}, instance)`,
    'Address that is scraped.',
  ),
  variable(
    'master',
    'Master name',
    `label_values(redis_sentinel_master_config_epoch{${inNamespace}}, master_name)`,
    'The name by which sentinels know a primary.',
  ),
]

/** Marks the times when a primary was replaced: the value of the series is the time of the mark. */
const switched = `1000 * max ${by('master_name')} (${seen('holdfast_sentinel_last_switch_timestamp_seconds')})`

const failovers = new AnnotationQueryBuilder()
  .name('Change of primary')
  .enable(true)
  .iconColor('orange')
  .datasource(datasource)
  .target(new DataqueryBuilder().refId('Switched').datasource(datasource).expr(switched).range())
  .expr(switched)
  .useValueForTime(true)
  .titleFormat(withDeployment('{{master_name}} has another primary'))

export function buildDashboard({ name, title, description, rows }: DashboardSpec): Dashboard {
  const dashboard = new DashboardBuilder(title)
    .uid(`holdfast-${name}`)
    .description(description)
    .tags([tag])
    .timezone('browser')
    .time({ from: 'now-1h', to: 'now' })
    .refresh('30s')
    .tooltip(DashboardCursorSync.Crosshair)
    .variables(variables)
    .annotation(failovers)
    .link(
      new DashboardLinkBuilder('Holdfast')
        .type(DashboardLinkType.Dashboards)
        .tags([tag])
        .includeVars(true)
        .keepTime(true),
    )
  for (const { title: row, panels } of rows) {
    dashboard.withRow(new RowBuilder(row))
    for (const panel of panels) dashboard.withPanel(panel)
  }
  const built = dashboard.build()
  built.panels?.forEach((panel, at) => {
    panel.id = at + 1
  })
  // The SDK gives these to every variable, but only those of the type `interval` have them.
  for (const each of built.templating?.list ?? []) {
    if (each.type === 'interval') continue
    delete each.auto
    delete each.auto_min
    delete each.auto_count
  }
  return built
}
