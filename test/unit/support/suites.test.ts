/* No test falls between the suites, and what guards against a known fault stays in CI. */
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { passesOf } from '../../../.ci/passes.ts'
import { hasTag, LISTED, SUITES, suiteOf } from '../../../.ci/suites.ts'
import { plain } from '../../../vitest.config.ts'

const cwd = join(import.meta.dirname, '../../..')
const files = globSync('test/**/*.test.ts', { cwd, exclude: ['test/kube'] }).sort()

test('the untagged tests of each file run exactly once, apart from variants', () => {
  const names = [...plain.waiting, ...plain.computing].map(project => project.test.name)
  const run = SUITES.flatMap(suite => passesOf(suite, files))
    .filter(({ filters }) => filters.every(filter => filter.startsWith('!')))
    .flatMap(({ projects }) => projects.flatMap(([name, own]) => (names.includes(name) ? own : [])))
  expect(run.sort()).toEqual(files)
})

test('each suite takes its own part of a file with tags', () => {
  const passes = SUITES.flatMap(suite => passesOf(suite, ['test/simulation/seeds.test.ts']))
  expect(passes.map(({ filters }) => filters.join(' '))).toEqual([
    '!long !release',
    'long !release',
    'release',
  ])
})

test('each name in .ci/suites.ts has its file', () => {
  for (const glob of Object.values(LISTED).flat())
    expect.soft(globSync(`test/${glob}.test.ts`, { cwd }), glob).toHaveLength(glob.split(',').length)
})

test("CI runs the pinned finds and the rules' switches", () => {
  const guards = files.filter(file => /(finds|mends|pinned|rules\/scenarios)\./.test(file))
  expect(guards).toContain('test/rules/scenarios.test.ts')
  expect(guards.filter(file => suiteOf(file) === 'release' || hasTag(join(cwd, file), 'release'))).toEqual([])
})
