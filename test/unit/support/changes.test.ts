/* What `make test SUITE=changed` chooses. */
import { execFileSync } from 'node:child_process'
import { globSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { AREAS } from '../../../.ci/areas.ts'
import { beginsLike, changedFiles, TestMap } from '../../../.ci/changes.ts'
import { scratchDirectory } from '../../support/scratch.ts'

const root = join(import.meta.dirname, '../../..')
const map = new TestMap(root)

test.each([
  ['server/commands/hash/hset.ts', 'unit/commands/hash/fields', 'unit/commands/list/ends'],
  ['server/persistence/aof/new.ts', 'integration/persistence/append-only', 'integration/cli/doctor'],
  ['cli/jobs/status/doctor.ts', 'integration/cli/doctor', 'simulation/seeds'],
  ['test/unit/bytes/glob.test.ts', 'unit/bytes/glob', 'unit/bytes/lzf'],
  ['test/simulation/sentinel-core/chaos.ts', 'simulation/sentinel-core/seeds', 'unit/bytes/glob'],
  ['test/integration/helm/golden/new.yaml', 'integration/helm/chart', 'integration/cli/doctor'],
])('%s chooses %s, and not %s', (file, chosen, other) => {
  const tests = map.testsOf(file)
  expect(tests).toContain(`test/${chosen}.test.ts`)
  expect(tests).not.toContain(`test/${other}.test.ts`)
  expect(tests.length).toBeLessThan(map.tests.length / 10)
})

test('every folder of the programs has an area: else add it to .ci/areas.ts', () => {
  const sources = globSync('{cli,proxy,sentinel,server,shared}/**/*.ts', { cwd: root })
  const folders = [...new Set(sources.map(dirname))]
  expect(folders).toContain('server/log')
  expect(folders.filter(folder => !AREAS.some(([files]) => beginsLike(`${folder}/a.ts`, files)))).toEqual([])
})

test('every glob of an area finds tests', () => {
  const globs = AREAS.flatMap(([, ...tests]) => tests).map(glob => `test/${glob.replace('$', 'hash')}`)
  expect(globs.filter(glob => !map.tests.some(test => beginsLike(test, glob)))).toEqual([])
})

test("a branch's changes are its commits, edits and new files, and not what main has gained", {
  tags: 'long',
}, () => {
  const cwd = scratchDirectory('holdfast-changes-')
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const env = { PATH: process.env.PATH }
  const git = (line: string) => execFileSync('git', line.split(' '), { cwd, env, stdio: 'pipe' })
  const commit = (...names: string[]) => {
    for (const name of names) writeFileSync(join(cwd, name), name)
    git('add .')
    git('-c user.name=a -c user.email=a@example.com commit -m more')
  }
  git('init -b main')
  commit('same', 'edited', 'old')
  commit('later')
  git('checkout -b topic HEAD~')
  git('mv old moved')
  commit()
  for (const name of ['edited', 'new é']) writeFileSync(join(cwd, name), '')
  expect(changedFiles(cwd, 'main')).toEqual(['edited', 'moved', 'old', 'new é'])
  expect(changedFiles(cwd, 'HEAD')).toEqual(['edited', 'new é'])
  expect(() => changedFiles(cwd, 'nowhere')).toThrow('nowhere')
})
