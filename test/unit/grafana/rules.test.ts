/*
 * The committed rules, tested by promtool: every alert fires when it should, with the right text, and does
 * not fire when its reason is removed or when the series belong to another program.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { alertGroups, alertRule } from '../../../grafana/source/build.ts'
import { CONDITIONS, SENTINEL_CODES, SERVER_CODES } from '../../../shared/health/conditions.ts'
import { grafanaDirectory, ruleFiles } from '../../support/dashboard-files.ts'
import { type AlertCase, alertCases as commonCases, flat } from './alert-cases.ts'
import { clusterCases, healthyCluster, leaderlessShard } from './cluster-cases.ts'

const conditionCases = Object.fromEntries(
  (['disk-stalled', 'writes-stalled', 'certificate-expiring', 'certificate-expired'] as const).map(code => {
    const { alert, cause } = CONDITIONS[code]
    const series = (value: number) => ({ [`holdfast_condition{@,code="${code}"}`]: flat(value) })
    return [
      alert,
      { series: series(1), quiet: series(0), at: '6m', labels: { code }, summary: `${cause}: a:1 of JOB` },
    ]
  }),
)
const alertCases = { ...commonCases, ...clusterCases, ...conditionCases }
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
function inputs(job: string, series: Texts) {
  const labels = `namespace="n",job="${job}",instance="a:1"`
  const named = Object.entries(series).map(([name, values]) => [name.replace('@', labels), values] as const)
  return named.map(([name, values]) => ({ series: name.replace('"JOB"', `"${job}"`), values }))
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

/** Three jobs: one where it fires, one without its reason, and one whose processes are not Holdfast's. */
function inputsOf([name, given]: [string, AlertCase]) {
  const shared = alerts.find(alert => alert.name === name)?.shared === true
  return [
    ...inputs(name, { ...ours, ...given.series }),
    ...inputs(`${name}-quiet`, { ...ours, ...given.series, ...given.quiet }),
    ...(shared ? inputs(`${name}-foreign`, given.series) : []),
  ]
}

test('every alert has its case', () => {
  expect(Object.keys(alertCases).toSorted()).toEqual(alerts.map(({ name }) => name).toSorted())
})

test('each condition that a process can report as critical has an alert', () => {
  const rows = [...SERVER_CODES, ...SENTINEL_CODES].map(code => CONDITIONS[code])
  const wanted = rows
    .filter(({ severity, alert }) => severity !== 'warning' || alert)
    .map(({ alert }) => alert)
  expect(alerts.map(({ name }) => name)).toEqual(expect.arrayContaining(wanted))
})

function expectToPass(tests: object[]): void {
  const file = join(directory, 'tests.json')
  writeFileSync(file, JSON.stringify({ rule_files: ruleFiles, evaluation_interval: '1m', tests }))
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
  const together = {
    interval: '15s',
    input_series: cases.flatMap(inputsOf),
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
  for (const name of named) expect(Object.keys(alertCases)).toContain(name)
})
