/*
 * The committed dashboards are up to date with the sources and have a valid form, and every alert has a
 * section in the runbook.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { alertGroups, generate, recordings } from '../../../grafana/source/build.ts'
import {
  type DashboardFile,
  generatedDirectory,
  grafanaDirectory,
  type PanelFile,
  readDashboards,
} from '../../support/dashboard-files.ts'

const dashboards = readDashboards()
const panelsOf = ({ panels }: DashboardFile) => panels.filter(panel => panel.type !== 'row')

test('what is committed is what the sources make: else say `npm run grafana`', () => {
  const made = generate()
  for (const [path, text] of made) {
    expect(readFileSync(join(generatedDirectory, path), 'utf8') === text, `${path} is fresh`).toBe(true)
  }
  const committed = ['dashboards', 'rules'].flatMap(directory =>
    readdirSync(join(generatedDirectory, directory)).map(name => `${directory}/${name}`),
  )
  expect(committed.toSorted()).toEqual([...made.keys()].toSorted())
})

test('there are four boards, each with an address of its own', () => {
  expect(dashboards.map(dashboard => dashboard.uid).toSorted()).toEqual([
    'holdfast-cluster',
    'holdfast-overview',
    'holdfast-persistence-memory',
    'holdfast-replication-failover',
  ])
})

function overlap(a: PanelFile['gridPos'], b: PanelFile['gridPos']): boolean {
  return a.x < b.x + b.w && b.x < a.x + a.w && a.y < b.y + b.h && b.y < a.y + a.h
}

describe.each(dashboards)('$title', dashboard => {
  test('every panel says what it shows, in which unit, and names its series', () => {
    for (const { title, description = '', fieldConfig, targets = [] } of panelsOf(dashboard)) {
      expect(description.length, `${title}: description`).toBeGreaterThan(20)
      expect(fieldConfig?.defaults.unit, `${title}: unit`).toMatch(/\w/)
      expect(targets.length, `${title}: queries`).toBeGreaterThan(0)
      expect(new Set(targets.map(({ refId }) => refId)).size).toBe(targets.length)
      for (const { legendFormat } of targets) expect(legendFormat, `${title}: legend`).toMatch(/\w/)
    }
  })

  test('variables choose Prometheus, namespace, deployment, instance and master', () => {
    const names = dashboard.templating.list.map(({ name }) => name)
    expect(names).toEqual(['datasource', 'namespace', 'job', 'instance', 'master'])
  })

  test('panels have ids, keep within the 24 columns and lie beside each other', () => {
    expect(new Set(dashboard.panels.map(({ id }) => id)).size).toBe(dashboard.panels.length)
    dashboard.panels.forEach(({ title, gridPos }, at) => {
      expect(gridPos.x + gridPos.w, title).toBeLessThanOrEqual(24)
      const others = dashboard.panels.slice(at + 1)
      expect(others.filter(other => overlap(gridPos, other.gridPos)).map(other => other.title)).toEqual([])
    })
  })

  test('the service levels come first', () => {
    const [row, ...rest] = dashboard.panels
    expect([row?.type, row?.title]).toEqual(['row', 'Service levels'])
    const until = rest.findIndex(panel => panel.type === 'row')
    expect(rest.slice(0, until).map(({ title }) => title)).toEqual([
      ...(dashboard.uid === 'holdfast-cluster'
        ? ['State', 'Slots served', 'Failed nodes']
        : ['Primaries', 'Quorum', 'Last failover']),
      'Snapshot pause, p99',
      'Fsync, p99',
      'Replication lag',
      'Replication lag, bytes',
      'Evictions',
      'Roles',
      'Ready',
    ])
  })
})

const alerts = alertGroups.flatMap(group => group.rules)

test('names of rules are given once', () => {
  const names = [
    ...alerts.map(({ name }) => name),
    ...recordings.flatMap(({ rules }) => rules.map(r => r.record)),
  ]
  expect(new Set(names).size).toBe(names.length)
  expect(alerts.length).toBeGreaterThanOrEqual(25)
})

describe('docs/runbook.md', () => {
  const text = readFileSync(join(grafanaDirectory, '../docs/runbook.md'), 'utf8')
  const sections = new Map(
    text
      .split(/^### /m)
      .slice(1)
      .map(section => [section.slice(0, section.indexOf('\n')), section] as const),
  )

  test.each(alerts)('$name: meaning, first look, remedy', ({ name }) => {
    const section = sections.get(name) ?? ''
    for (const part of ['Meaning', 'First look', 'Remedy']) {
      const found = new RegExp(`^\\*\\*${part}\\.\\*\\* ([^*]+)`, 'm').exec(section)?.[1] ?? ''
      expect(found.length, `${name}: ${part}`).toBeGreaterThan(30)
    }
  })

  test('has no section of an alert that is no more', () => {
    expect([...sections.keys()].toSorted()).toEqual(alerts.map(({ name }) => name).toSorted())
  })
})
