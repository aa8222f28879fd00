/*
 * Runs the tests of `make test`, whose SUITE and SINCE are the arguments. It ends with one plain line,
 * `N passed, N failed`, the form CI reads. In CI a skipped test counts as failed.
 *
 * Tests that start processes spend much of their time waiting, so the tests that only compute run beside
 * them at a low priority. Those print only failures and a summary, so that the two outputs hardly mix.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { bundle } from '../bundle/bundle.ts'
import { stallMs, suites } from '../vitest.config.ts'
import { changedFiles, TestMap } from './changes.ts'
import { hasLongTests, LONG } from './long-tag.ts'
import { type Place, Supervisor } from './supervise.ts'

/** What one run of vitest takes of a suite's projects. */
interface Pass {
  projects: typeof suites.short
  flags: string[]
  files: string[]
}

const [, , suite = '', since = 'main'] = process.argv
const root = join(import.meta.dirname, '..')
const map = new TestMap(root)

function refuse(reason: string): never {
  console.error(reason)
  process.exit(2)
}

function shortPasses(files: string[]): Pass[] {
  return [{ projects: suites.short, flags: [`--tagsFilter=!${LONG}`], files }]
}

function longPasses(files: string[]): Pass[] {
  const tagged = files.filter(file => hasLongTests(join(root, file)))
  return [
    { projects: suites.long, flags: [], files },
    { projects: suites.short, flags: [`--tagsFilter=${LONG}`], files: tagged },
  ]
}

/** The short tests about the changes, and the long ones only of test files that have changed themselves. */
function changedPasses(): Pass[] {
  let changed: string[]
  try {
    changed = changedFiles(root, since)
  } catch (error) {
    refuse(`SINCE must be a branch or commit of this history. ${(error as Error).message.trim()}`)
  }
  const chosen = new Set(map.tests.filter(test => test.startsWith('test/style/')))
  for (const file of changed) {
    const tests = map.testsOf(file)
    for (const test of tests) chosen.add(test)
    const folders = [...Map.groupBy(tests, dirname)].map(([folder, all]) =>
      all.length === 1 ? all[0] : `${folder}/ (${all.length} files)`,
    )
    console.log([`${file}:${tests.length === 0 ? ' no tests of its own' : ''}`, ...folders].join('\n  '))
  }
  console.log(
    `Changed files since ${since}: ${changed.length}. ` +
      `Chose ${chosen.size} of ${map.tests.length} test files, with those of style. ` +
      'Long tests run only in files that have changed.',
  )
  return [...shortPasses([...chosen]), ...longPasses(changed.filter(file => chosen.has(file)))]
}

function passesOfSuite(): Pass[] {
  if (suite === '') return shortPasses(map.tests)
  if (suite === 'long') return longPasses(map.tests)
  if (suite === 'changed') return changedPasses()
  if (suite === 'rules') return longPasses(['test/rules/scenarios.test.ts'])
  refuse('SUITE must be long, changed or rules, or not set.')
}

const passes = passesOfSuite()
// All runs read dist/.
await bundle()
const supervisor = new Supervisor(stallMs)
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => supervisor.end(signal))

async function runAll(kind: 'waiting' | 'computing', place: Place, reporter: string): Promise<void> {
  for (const { projects, flags, files } of passes) {
    const known = projects[kind].flatMap(({ test }) =>
      globSync(test.include, { cwd: root, exclude: test.exclude }),
    )
    const own = files.filter(file => known.includes(file))
    const names = projects[kind].map(({ test }) => `--project=${test.name}`)
    if (own.length > 0) await supervisor.run([...own, ...names, ...flags, `--reporter=${reporter}`], place)
  }
}

/** Only tests that start processes need these downloads, so the others run meanwhile. */
async function prepare(): Promise<void> {
  if (suite !== 'long') return
  const [code] = await once(spawn(join(root, '.ci/prepare'), [suite], { stdio: 'inherit' }), 'close')
  if (code === 0) return
  supervisor.end('SIGKILL')
  refuse('.ci/prepare long failed; its output is above.')
}

await Promise.all([
  prepare().then(() => runAll('waiting', 'foreground', 'default')),
  runAll('computing', 'background', suite === 'rules' ? 'verbose' : 'minimal'),
])

const { passed, skipped, failures } = supervisor
if (suite === '')
  console.log('make test SUITE=long runs the rest: whole deployments, other transports, further seeds.')
for (const failure of failures) console.log(failure)
for (const test of skipped)
  console.log(`SKIPPED${process.env.CI ? ', which is a failure in CI:' : ''} ${test}`)
const failed = failures.length + (process.env.CI ? skipped.length : 0)
console.log(`${passed} passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1
