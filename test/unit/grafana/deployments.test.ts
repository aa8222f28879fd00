/*
 * No panel, rule or inhibition merges two deployments, by the text of the queries; rules.test.ts evaluates
 * them. The dashboards also keep the job and instance rules of Grafana's dashboard-linter.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import {
  dashboardQueries,
  grafanaDirectory,
  readDashboards,
  ruleFiles,
} from '../../support/dashboard-files.ts'

const DEPLOYMENT = ['namespace', 'job']
const AGGREGATIONS = 'sum|min|max|avg|group|count|count_values|stddev|stdvar|topk|bottomk|quantile'
const UNGROUPED = new RegExp(`\\b(${AGGREGATIONS}|scalar|absent|absent_over_time)\\s*\\(`, 'g')

const read = (path: string) => parse(readFileSync(path, 'utf8'))

/** The parts of a query that drop a label of the deployment. A grouping must precede its argument. */
function mergers(expr: string): string[] {
  const clauses = [...expr.matchAll(/\b(?:(by|on)|without|ignoring)\s*\(([^)]*)\)/g)].filter(
    ([, keeps, labels]) => DEPLOYMENT.some(label => labels.split(/\W+/).includes(label) !== Boolean(keeps)),
  )
  return [...expr.matchAll(UNGROUPED), ...clauses].map(([text]) => text)
}

test.each([
  'sum(a)',
  'min by (job) (a)',
  'max by (namespace, instance) (a)',
  'sum without (job) (a)',
  'topk(3, sum by (namespace, job, cmd) (a))',
  'a and on (instance) b',
  'a / ignoring (namespace) b',
  'a > scalar(b)',
])('%s would merge them', expr => {
  expect(mergers(expr)).toHaveLength(1)
})

test('no panel does, and only the rule that tells when there is no deployment at all', () => {
  expect(dashboardQueries().filter(expr => mergers(expr).length > 0)).toEqual([])
  const rules = ruleFiles.flatMap(path => read(path).groups.flatMap(group => group.rules))
  const found = rules.flatMap(({ alert, record, expr }) =>
    mergers(expr).map(part => `${alert ?? record} ${part}`),
  )
  expect(found).toEqual(['HoldfastAbsent absent(', 'HoldfastAbsent on ()'])
})

test('an alert neither inhibits those of another deployment, nor is grouped with them', () => {
  const { inhibit_rules, route } = read(join(grafanaDirectory, 'alertmanager.example.yaml'))
  for (const labels of [route.group_by, ...inhibit_rules.map(({ equal }) => equal)])
    expect(labels).toEqual(expect.arrayContaining(DEPLOYMENT))
})

test('every selector of a panel follows the variables', () => {
  const selectors = dashboardQueries().flatMap(expr =>
    expr.match(/\w*\{.*?\}|\b((redis|holdfast)_\w+|up\b)/g),
  )
  for (const label of [...DEPLOYMENT, 'instance'])
    expect(selectors.filter(each => !each.includes(`${label}=~"$${label}"`))).toEqual([])
})

test.each(readDashboards())('$title has those variables, and its legends name the deployment', dashboard => {
  const variable = (wanted: string) => dashboard.templating.list.find(({ name }) => name === wanted)
  const common = { type: 'query', datasource: { uid: '$datasource' }, multi: true, allValue: '.+' }
  expect(variable('job')).toMatchObject({ ...common, label: 'Job' })
  expect(variable('instance')).toMatchObject({ ...common, label: 'Instance' })
  // Outside Kubernetes no series has this label.
  expect(variable('namespace')).toMatchObject({ allValue: '.*' })
  for (const { legendFormat } of dashboard.panels.flatMap(panel => panel.targets ?? []))
    expect(legendFormat).toMatch(/{{namespace}}.*{{(job|instance)}}/)
})
