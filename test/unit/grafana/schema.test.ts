/*
 * The committed dashboards against the schema that Grafana publishes. It consists of TypeScript types, so
 * tsc gets each file as a literal, in which it also refuses unknown fields. One run checks the files and
 * damaged copies.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { generatedDirectory } from '../../support/dashboard-files.ts'

const tsc = join(import.meta.dirname, '../../../node_modules/.bin/tsc')
const schema = JSON.stringify(join(import.meta.dirname, 'published-schema.ts'))
const compilerOptions = {
  strict: true,
  noEmit: true,
  allowImportingTsExtensions: true,
  module: 'esnext',
  moduleResolution: 'bundler',
  lib: ['es2022'],
  types: [],
}

/** The errors of tsc in these texts of JSON. Each starts with `name.ts(line,`, and the line is the text's. */
function check(texts: Map<string, string>): string[] {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'holdfast-dashboards-'))
  writeFileSync(join(directory.path, 'tsconfig.json'), JSON.stringify({ compilerOptions }))
  for (const [name, text] of texts) {
    const source = `export const dashboard: import(${schema}).Dashboard = ${text}`
    writeFileSync(join(directory.path, `${name}.ts`), source)
  }
  const { error, signal, stdout, stderr } = spawnSync(process.execPath, [tsc, '--pretty', 'false'], {
    cwd: directory.path,
    encoding: 'utf8',
  })
  expect({ error, signal, stderr }).toEqual({ error: undefined, signal: null, stderr: '' })
  return stdout.split(/\n(?! )/).filter(Boolean)
}

const directory = join(generatedDirectory, 'dashboards')
const files = new Map(readdirSync(directory).map(name => [name, readFileSync(join(directory, name), 'utf8')]))

/** A path in the overview, where the name of a type stands for its first panel; a value; what tsc names. */
const DAMAGES: [path: string, value: unknown, named: string][] = [
  ['refreshEvery', '30s', 'refreshEvery'],
  ['graphTooltip', 7, "'7'"],
  ['schemaVersion', undefined, 'schemaVersion'],
  ['links.0.type', 'boards', 'boards'],
  ['annotations.list.0.titelFormat', 'x', 'titelFormat'],
  ['annotations.list.0.target.expression', 'x', 'expression'],
  ['templating.list.0.definition', 'x', 'definition'],
  ['templating.list.1.auto_count', 30, 'auto_count'],
  ['templating.list.1.type', 'labels', 'labels'],
  ['templating.list.1.refresh', 9, "'9'"],
  ['panels.row.folded', true, 'folded'],
  ['panels.row.panels.0', { type: 'graph' }, 'graph'],
  ['panels.stat.type', 'singlestat', 'singlestat'],
  ['panels.stat.subtitle', 'x', 'subtitle'],
  ['panels.stat.gridPos.w', '3', "'string' is not assignable to type 'number'"],
  ['panels.stat.targets.0.legend', 'x', 'legend'],
  ['panels.stat.options.colorMode', 'rainbow', 'rainbow'],
  ['panels.stat.options.reduceOptions.calc', 'max', 'calc'],
  // Right for another kind of panel.
  ['panels.stat.options.rowHeight', 1, 'rowHeight'],
  ['panels.stat.fieldConfig.defaults.custom', { lineWidth: 1 }, 'lineWidth'],
  ['panels.stat.fieldConfig.defaults.units', 's', 'units'],
  ['panels.stat.fieldConfig.defaults.thresholds.mode', 'relative', 'relative'],
  ['panels.timeseries.options.legend.placement', 'above', 'above'],
  ['panels.timeseries.options.mergeValues', true, 'mergeValues'],
  ['panels.timeseries.fieldConfig.defaults.custom.lineWith', 1, 'lineWith'],
  ['panels.timeseries.fieldConfig.defaults.custom.showPoints', 'seldom', 'seldom'],
  ['panels.state-timeline.options.showValue', 'seldom', 'seldom'],
  ['panels.state-timeline.fieldConfig.defaults.custom.showPoints', 'auto', 'showPoints'],
  ['panels.state-timeline.fieldConfig.defaults.mappings.0.options.0.colour', 'red', 'colour'],
]

function damaged(path: string, value: unknown): string {
  const dashboard = JSON.parse(files.get('overview.json')!)
  // One panel of each type is enough, and spares tsc most of the work.
  const types = Map.groupBy(dashboard.panels, ({ type }) => type)
  dashboard.panels = [...types.values()].map(([first]) => first)
  const keys = path.split('.')
  const last = keys.pop()!
  const owner = keys.reduce((part, key) => part[key] ?? part.find(({ type }) => type === key), dashboard)
  owner[last] = value
  return JSON.stringify(dashboard, null, 2)
}

const copies = DAMAGES.map(([path, value]) => [`damaged-${path}`, damaged(path, value)] as const)
const errors = check(new Map([...files, ...copies]))

test('every dashboard is as the schema of Grafana describes it', () => {
  expect(errors.filter(error => !error.startsWith('damaged-'))).toEqual([])
})

test.each(DAMAGES)('a copy in which %s is %j is refused', (path, _, named) => {
  const first = errors.find(error => error.startsWith(`damaged-${path}.ts(`))
  // Without the name of the file, which repeats the path.
  expect(first?.split(': error ')[1]).toContain(named)
})
