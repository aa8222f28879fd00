/* What holds for all values: each has a class, an empty one keeps its default, and renderings repeat. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { readValues } from '../../../helm/build.ts'
import { CHANGES } from '../../../helm/classes.ts'
import {
  chartDirectory,
  helm,
  monitoring,
  render,
  type Values,
  valueArgs,
} from '../../support/kubernetes/manifest.ts'

const text = readFileSync(join(chartDirectory, 'values.yaml'), 'utf8')
const names = readValues(text).map(({ name }) => name)

const parent = mkdtempSync(join(tmpdir(), 'holdfast-parent-'))
afterAll(() => rmSync(parent, { recursive: true }))
cpSync(chartDirectory, join(parent, 'charts/holdfast'), { recursive: true })
const about = { apiVersion: 'v2', name: 'shop', version: '1.0.0' }
writeFileSync(
  join(parent, 'Chart.yaml'),
  JSON.stringify({ ...about, dependencies: [{ name: 'holdfast', version: '*' }] }),
)

const MUCH: Values = {
  'cluster.enabled': true,
  'tls.enabled': true,
  'backup.to': 's3://bucket/shop',
  'backup.restore.from': 's3://bucket/old',
}

test('each value has one class in helm/classes.ts, and a sample that is not its default', () => {
  expect(CHANGES.map(({ name }) => name).sort()).toEqual(names.toSorted())
  const defaults = parse(text)
  for (const { name, sample } of CHANGES)
    expect(sample, name).not.toEqual(name.split('.').reduce((values, key) => values[key], defaults))
})

test.each([{}, MUCH])('with %j, two renderings have the same bytes', values => {
  const rendered = () => helm('template', 'holdfast', chartDirectory, ...valueArgs(values), ...monitoring)
  expect(rendered()).toEqual({ ...rendered(), code: 0 })
})

function nested(values: Values): object {
  const root = {}
  for (const [name, value] of Object.entries(values)) {
    const keys = name.split('.')
    keys.slice(0, -1).reduce((group, key) => (group[key] ??= {}), root)[keys.at(-1)] = value
  }
  return root
}

function fileWith(name: string, values: object): string {
  writeFileSync(join(parent, name), JSON.stringify(values))
  return join(parent, name)
}

/** Helm treats an empty key differently in each of these places. */
const PLACES: Record<string, (values: object) => string[]> = {
  'a file of values': values => [chartDirectory, '-f', fileWith('given.yaml', values)],
  "a parent's values.yaml": holdfast => [join(fileWith('values.yaml', { holdfast }), '..')],
  'a file of values for a parent': holdfast => [
    join(fileWith('values.yaml', {}), '..'),
    ...['-f', fileWith('given.yaml', { holdfast })],
  ],
}

/** In the objects that Kubernetes defines, an empty key removes the field. */
const isOfKubernetes = (name: string): boolean =>
  /(^|\.)(resources|podSecurityContext|securityContext)\b/.test(name)

/** The keys that are so many levels down, both values and groups. */
const keysAt = (depth: number): string[] => [
  ...new Set(
    names
      .map(name => name.split('.'))
      .flatMap(keys => (keys.length < depth ? [] : keys.slice(0, depth).join('.'))),
  ),
]

describe.each(Object.entries(PLACES))('in %s', (_, argsOf) => {
  const rendered = (values: Values) => helm('template', 'holdfast', ...argsOf(nested(values)), ...monitoring)
  const empty = (keys: string[]): Values => Object.fromEntries(keys.map(key => [key, null]))

  test.each([{}, MUCH])(
    'beside %j, each key that is left empty keeps its default or is refused by name',
    given => {
      const wanted = rendered(given)
      expect(wanted.code, wanted.text).toBe(0)
      const isFree = (key: string): boolean =>
        !Object.keys(given).some(name => `${name}.`.startsWith(`${key}.`))
      const hasResources = (key: string): boolean =>
        names.some(name => name.startsWith(`${key}.`) && isOfKubernetes(name))
      for (const depth of [1, 2, 3]) {
        const keys = keysAt(depth).filter(key => isFree(key) && !isOfKubernetes(key) && !hasResources(key))
        const first = rendered({ ...empty(keys), ...given })
        const taken = keys.filter(key => !first.text.includes(`at '/${key.replaceAll('.', '/')}'`))
        expect(first.code === 0 ? first : rendered({ ...empty(taken), ...given })).toEqual(wanted)
      }
    },
  )

  test('an empty group keeps its defaults, with its resources, or is refused by name', () => {
    const wanted = rendered({})
    for (const key of ['server', 'sentinel', 'proxy', 'cluster']) {
      const got = rendered(empty([key]))
      if (!got.text.includes(`at '/${key}'`)) expect(got, key).toEqual(wanted)
    }
  })
})

test('an empty key of an object that Kubernetes defines removes that field', () => {
  const values = {
    'server.resources.limits.memory': null,
    'server.maxmemory': 0,
    'podSecurityContext.fsGroup': null,
  }
  const { spec } = render(values).find(
    ({ kind, metadata }) => kind === 'StatefulSet' && metadata.name === 'holdfast',
  )!
  expect(spec.template.spec.containers[0].resources.limits).toEqual({})
  expect(spec.template.spec.securityContext).not.toHaveProperty('fsGroup')
})
