/*
 * The committed rules, tested by promtool: every alert fires when it should, with the right text, and does
 * not fire when its reason is removed or when the series belong to another program.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { alertGroups, alertRule, conditions } from '../../../grafana/source/build.ts'
import { CONDITIONS } from '../../../shared/health/conditions.ts'
import { OF_A_DEPLOYMENT } from '../../../shared/health/observed-conditions.ts'
import { dashboardQueries, grafanaDirectory, interpolated, ruleFiles } from '../../support/dashboard-files.ts'
import { type AlertCase, alertCases as commonCases, flat } from './alert-cases.ts'
import { clusterCases, healthyCluster, leaderlessShard } from './cluster-cases.ts'

const alertCases = { ...commonCases, ...clusterCases }
const alerts = alertGroups.flatMap(group => group.rules)
let directory: string

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'holdfast-rules-'))
})

afterAll(() => rmSync(directory, { recursive: true }))

/** The output of a Prometheus tool; when the tool fails, throws an error with its output. */
function run(tool: string, ...args: string[]): string {
  return execFileSync(tool, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })
}

type Texts = Record<string, string>

/** The series of a case as those of a process in that job. */
function inputs(job: string, series: Texts, namespace = 'n') {
  const labels = `namespace="n",job="${job}",instance="a:1"`
  const named = Object.entries(series).map(([name, values]) => [name.replace('@', labels), values] as const)
  return named.map(([name, values]) => ({
    series: name.replace('"JOB"', `"${job}"`).replace('namespace="n"', `namespace="${namespace}"`),
    values,
  }))
}

function ofJob(texts: Texts, job: string): Texts {
  return Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, text.replace('JOB', job)]))
}

/** The alert as it must fire for that job only. */
function firing(name: string, given: AlertCase, job: string) {
  const { labels, annotations } = alertRule(alerts.find(alert => alert.name === name)!)
  const own = given.only ?? { namespace: 'n', job: 'JOB', instance: 'a:1', ...given.labels }
  const said = {
    exp_labels: { ...labels, ...ofJob(own, job) },
    exp_annotations: { ...annotations, ...ofJob({ summary: given.summary }, job) },
  }
  return { eval_time: given.at, alertname: name, exp_alerts: [said] }
}

const ours = { 'holdfast_build_info{@}': flat(1) }

/** It fires in one job. Another and a namesake lack its reason, and the last is not Holdfast's. */
function inputsOf([name, given]: [string, AlertCase]) {
  const shared = alerts.find(alert => alert.name === name)?.shared === true
  return [
    ...inputs(name, { ...ours, ...given.series }),
    ...inputs(`${name}-quiet`, { ...ours, ...given.series, ...given.quiet }),
    ...inputs(name, { ...ours, ...given.series, ...given.quiet }, 'other'),
    ...(shared ? inputs(`${name}-foreign`, given.series) : []),
  ]
}

test('every alert has its case, or is made from conditions', () => {
  const tested = new Set([...Object.keys(alertCases), ...conditions.rules.map(({ name }) => name)])
  expect([...tested].toSorted()).toEqual(alerts.map(({ name }) => name).toSorted())
})

test('a condition lacks an alert only if it is brief or chosen, or if only a tool sees it', () => {
  expect(Object.entries(CONDITIONS).flatMap(([code, { alert }]) => (alert ? [] : [code]))).toEqual([
    'no-slots',
    'too-few-shards',
    'long-command',
    'unreachable',
    'versions-differ',
    'primaries-gathered',
    'quorums-differ',
    'libraries-differ',
    'nodes-moved',
    'node-suspected',
  ])
})

test('each condition fires the alert that is made from it, with its own cause and remedy', {
  tags: 'release',
}, () => {
  const made = Object.entries(CONDITIONS).filter(([, row]) =>
    conditions.rules.some(({ name }) => name === row.alert),
  )
  const seriesOf = (code: string, holds: boolean): Texts => {
    if (!(code in OF_A_DEPLOYMENT)) return { [`holdfast_condition{@,code="${code}"}`]: flat(Number(holds)) }
    // The first sentinel is cut off.
    const views = [1, Number(holds), 0].map((value, at) => [
      `holdfast_deployment_condition{@,pod="${at}",master_name="m",code="${code}"}`,
      flat(value),
    ])
    return Object.fromEntries(views)
  }
  const said = ([code, { alert, cause, remedy }]: (typeof made)[number]) => {
    const { labels, annotations } = alertRule(alerts.find(({ name }) => name === alert)!)
    const [label, who] = code in OF_A_DEPLOYMENT ? ['master_name', 'm'] : ['instance', 'a:1']
    return {
      exp_labels: { ...labels, namespace: 'n', job: 'x', code, [label]: who },
      exp_annotations: { ...annotations, summary: `${cause}: ${who} of x`, description: remedy },
    }
  }
  expectToPass([
    {
      interval: '15s',
      input_series: made.flatMap(([code]) => [
        ...inputs('x', seriesOf(code, true)),
        ...inputs('quiet', seriesOf(code, false)),
      ]),
      alert_rule_test: conditions.rules.map(({ name }) => ({
        eval_time: '31m',
        alertname: name,
        exp_alerts: made.filter(([, { alert }]) => alert === name).map(said),
      })),
    },
  ])
})

function expectToPass(tests: object[], rules = ruleFiles): void {
  const file = join(directory, 'tests.json')
  writeFileSync(file, JSON.stringify({ rule_files: rules, evaluation_interval: '1m', tests }))
  expect(run('promtool', 'test', 'rules', file)).toContain('SUCCESS')
}

test('alerts fire, and are silent, as their cases say', () => {
  const { HoldfastAbsent: absent, ...others } = alertCases
  const cases = Object.entries(others)
  const absence = (fires: boolean, series: Texts) => ({
    interval: '15s',
    input_series: inputs('x', series),
    alert_rule_test: [{ ...firing('HoldfastAbsent', absent!, 'x'), ...(fires ? {} : { exp_alerts: [] }) }],
  })
  const unsavedCache = {
    ...ours,
    ...alertCases.HoldfastSaveOverdue.series,
    'holdfast_cache_mode{@}': flat(1),
  }
  const together = {
    interval: '15s',
    input_series: [...cases.flatMap(inputsOf), ...inputs('quiet-cache', unsavedCache)],
    alert_rule_test: cases.map(([name, given]) => firing(name, given, name)),
  }
  expectToPass([together, absence(true, absent!.series), absence(false, absent!.quiet)])
})

test('a healthy cluster has no alert, and one shard without a leader is named', () => {
  const silent = alerts.map(({ name }) => ({ eval_time: '45m', alertname: name, exp_alerts: [] }))
  expectToPass([
    { interval: '15s', input_series: inputs('x', healthyCluster), alert_rule_test: silent },
    {
      interval: '15s',
      input_series: inputs('x', leaderlessShard.series),
      alert_rule_test: [firing('HoldfastNoLeader', leaderlessShard, 'x')],
    },
  ])
})

test('without sentinels, the series of the proxies fire their alerts', () => {
  const proxy = (instance: string, nodes: number): Texts => ({
    [`holdfast_proxy_sentinels_connected{namespace="n",job="JOB",instance="${instance}"}`]: flat(nodes),
    [`holdfast_proxy_primary_known{namespace="n",job="JOB",instance="${instance}"}`]: flat(Math.sign(nodes)),
  })
  const said = (name: string, code: 'no-proxy' | 'proxy-unready', job: string, more = {}) => {
    const { labels, annotations } = alertRule(alerts.find(alert => alert.name === name)!)
    const { cause, remedy } = CONDITIONS[code]
    return {
      exp_labels: { ...labels, namespace: 'n', job, code, ...more },
      exp_annotations: { ...annotations, summary: `${cause}: ${job}`, description: remedy },
    }
  }
  const fired = {
    HoldfastNoProxy: [said('HoldfastNoProxy', 'no-proxy', 'x')],
    HoldfastProxyDown: ['x', 'y'].map(job =>
      said('HoldfastProxyDown', 'proxy-unready', job, { instance: 'a' }),
    ),
  }
  expectToPass([
    {
      interval: '15s',
      input_series: [...inputs('x', proxy('a', 0)), ...inputs('y', { ...proxy('a', 0), ...proxy('b', 9) })],
      alert_rule_test: Object.entries(fired).map(([alertname, exp_alerts]) => ({
        eval_time: '6m',
        alertname,
        exp_alerts,
      })),
    },
  ])
})

test('a deployment that vanishes is missed beside its namesake', () => {
  const given = { ...alertCases.HoldfastAbsent, only: { namespace: 'n', job: 'x' } }
  const summary = `${given.summary} of x`
  expectToPass([
    {
      interval: '15s',
      input_series: [...inputs('x', given.series), ...inputs('x', ours, 'other')],
      alert_rule_test: [firing('HoldfastAbsent', { ...given, summary }, 'x')],
    },
  ])
})

/** Series for each selector of these queries, which rise by `step`. */
function seriesFor(queries: string[], step: number): Texts {
  const names = [...queries.join().matchAll(/(\w+)\{(.*?)\}/g)].flatMap(([, metric, matchers]) => {
    const fixed = [...matchers.matchAll(/(\w+)=~?"(\w+)/g)].map(([, label, value]) => `,${label}="${value}"`)
    const buckets = metric.endsWith('_bucket') ? [`,le="${step}"`, ',le="+Inf"'] : ['']
    return buckets.map(le => `${metric}{@,master_name="m"${fixed.join('')}${le}}`)
  })
  return Object.fromEntries(names.map(name => [name, `${step}+${step}x8`]))
}

test('every panel shows the same of a deployment, whether or not others are selected too', () => {
  const queries = dashboardQueries().map(expr => expr.replaceAll('$__rate_interval', '1m'))
  const alone = (expr: string) => expr.replaceAll('$namespace', 'n').replaceAll('$job', 'x')
  const input_series = [
    ...inputs('x', seriesFor(queries, 2)),
    ...inputs('x', seriesFor(queries, 1), 'other'),
    ...inputs('y', seriesFor(queries, 5)),
  ]
  const promql_expr_test = queries.map(expr => ({
    expr: interpolated(`min by (namespace, job) ((${expr}) == bool (${alone(expr)}))`),
    eval_time: '2m',
    exp_samples: [{ labels: '{namespace="n",job="x"}', value: 1 }],
  }))
  expectToPass([{ interval: '15s', input_series, promql_expr_test }], [])
})

test('a server that has just started does not hide the lag of the standby', () => {
  const input_series = inputs('x', {
    'redis_instance_info{@,role="master"}': '1',
    'holdfast_site_lag_seconds{@}': '600',
    'holdfast_site_lag_seconds{namespace="n",job="x",instance="b:1"}': '0',
  })
  const expr = interpolated(dashboardQueries().find(each => each.includes('site_lag_seconds')))
  const exp_samples = [{ labels: '{namespace="n",job="x"}', value: 600 }]
  expectToPass([{ interval: '15s', input_series, promql_expr_test: [{ expr, exp_samples }] }], [])
})

test('promtool finds nothing wrong with the rules, nor with the example configuration', () => {
  expect(run('promtool', 'check', 'rules', ...ruleFiles)).not.toContain('FAILED')
  const example = join(grafanaDirectory, 'prometheus.example.yaml')
  expect(run('promtool', 'check', 'config', example)).toContain(`${ruleFiles.length} rule files found`)
})

test('the example for Alertmanager is one, and routes by severity', () => {
  const example = join(grafanaDirectory, 'alertmanager.example.yaml')
  expect(run('amtool', 'check-config', example)).toContain('SUCCESS')
  const receiver = (...given: string[]) =>
    run('amtool', 'config', 'routes', 'test', `--config.file=${example}`, ...given).trim()
  expect(receiver('alertname=HoldfastNoPrimary', 'severity=critical')).toBe('pager')
  expect(receiver('alertname=HoldfastReplicaLag', 'severity=warning')).toBe('team')
  expect(receiver('alertname=HoldfastFailover', 'severity=info')).toBe('log')
  const inhibiting = /alertname: "?(Holdfast\w+)|alertname=~?"(Holdfast[\w|]+)"/g
  const named = [...readFileSync(example, 'utf8').matchAll(inhibiting)].flatMap(found =>
    (found[1] ?? found[2] ?? '').split('|'),
  )
  expect(named.length).toBeGreaterThan(3)
  for (const name of named) expect(alerts.map(alert => alert.name)).toContain(name)
})
