/*
 * Runs the tests of `make test`, whose SUITE, SINCE, TIMES and FILES are the arguments. It ends with one plain
 * line, `N passed, N failed`, the form CI reads. In CI a skipped test counts as failed.
 *
 * Tests that start processes spend much of their time waiting, so the tests that only compute run beside
 * them at a low priority.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { bundle } from '../bundle/bundle.ts'
import { stallMs } from '../vitest.config.ts'
import { changedFiles, TestMap } from './changes.ts'
import { costliest, recordCosts } from './costs.ts'
import { flagsOf, type Pass, passesOf, passesOver } from './passes.ts'
import { SUITES, type Suite, suiteOf } from './suites.ts'
import { type Place, Supervisor } from './supervise.ts'

const DESCRIPTIONS: Record<Suite, string> = {
  short: 'make test                the checks, and quick tests of every area',
  long: 'make test SUITE=long     comparisons with Redis and Valkey, deployments, the chart, rules, pinned finds',
  release: 'make test SUITE=release  further seeds and deployments, and every transport and arena',
}
/** Beside Node and make, the short suite may use only what every Unix has. */
const BARE_PROGRAMS = 'node make sh awk cat mkdir mkfifo nice rm sleep'.split(' ')
if (process.platform === 'darwin') BARE_PROGRAMS.push('ps', 'lsof')

const [, , wanted, since = 'main', times = '5', ...named] = process.argv
const suite = wanted || 'short'
const root = join(import.meta.dirname, '..')
const map = new TestMap(root)

function refuse(reason: string): never {
  console.error(reason)
  process.exit(2)
}

/** The tests about the changes. What is named or tagged for a later suite runs only in edited files. */
function changedPasses(): Pass[] {
  let changed: string[]
  try {
    changed = changedFiles(root, since)
  } catch (error) {
    refuse(`SINCE must be a branch or commit of this history. ${(error as Error).message.trim()}`)
  }
  const chosen = new Set(map.tests.filter(test => test.startsWith('test/style/')))
  for (const file of changed) {
    const tests = map.testsOf(file).filter(test => test === file || !/\.(long|release)\./.test(test))
    for (const test of tests) chosen.add(test)
    const folders = [...Map.groupBy(tests, dirname)].map(([folder, all]) =>
      all.length === 1 ? all[0] : `${folder}/ (${all.length} files)`,
    )
    console.log([`${file}:${tests.length === 0 ? ' no tests of its own' : ''}`, ...folders].join('\n  '))
  }
  console.log(
    `Changed files since ${since}: ${changed.length}. ` +
      `Chose ${chosen.size} of ${map.tests.length} test files, with those of style.`,
  )
  const unchanged = [...chosen].filter(file => !changed.includes(file))
  return [...passesOver(changed, []), ...passesOver(unchanged, ['!long', '!release'])]
}

function repeatedPasses(): Pass[] {
  if (!/^[1-9]\d{0,2}$/.test(times)) refuse('TIMES must be a number from 1 to 999.')
  if (named.length === 0) refuse('SUITE=repeat needs FILES="test/.../name.test.ts ...".')
  for (const file of named) if (!map.tests.includes(file)) refuse(`FILES: there is no test file ${file}.`)
  return Array.from({ length: Number(times) }, () => passesOver(named, [])).flat()
}

function chosenPasses(): Pass[] {
  if (suite === 'repeat') return repeatedPasses()
  if (named.length > 0) refuse('FILES goes with SUITE=repeat. `npx vitest run <file>` runs a file once.')
  if (suite === 'changed') return changedPasses()
  if (suite === 'rules') return passesOver(['test/rules/scenarios.test.ts'], [])
  const whole = SUITES.find(each => each === suite)
  if (whole === undefined) refuse('SUITE must be long, release, changed, rules or repeat, or not set.')
  return passesOf(whole, map.tests)
}

/** So a test that needs more than a bare machine has fails on its author's machine too. */
function hideOtherPrograms(): void {
  const bare = mkdtempSync(join(tmpdir(), 'holdfast-bare-'))
  process.once('exit', () => rmSync(bare, { recursive: true }))
  for (const name of BARE_PROGRAMS) {
    const places = process.env.PATH!.split(delimiter).map(folder => join(folder, name))
    symlinkSync(places.find(existsSync) ?? refuse(`The tests need the program ${name}.`), join(bare, name))
  }
  Object.assign(process.env, { PATH: bare, XDG_CACHE_HOME: bare })
}

const passes = chosenPasses()
const files = passes.flatMap(({ projects }) => projects.flatMap(([, own]) => own))
const supervisor = new Supervisor(stallMs)

async function prepare(...args: string[]): Promise<void> {
  const [code] = await once(spawn(join(root, '.ci/prepare'), args, { stdio: 'inherit' }), 'close')
  if (code === 0) return
  supervisor.end('SIGKILL')
  refuse('The tests cannot run without what .ci/prepare installs; its output is above.')
}

async function runAll(kind: Pass['kind'], place: Place): Promise<void> {
  const reporter = `--reporter=${suite === 'rules' ? 'verbose' : 'minimal'}`
  for (const pass of passes) if (pass.kind === kind) await supervisor.run([...flagsOf(pass), reporter], place)
}

const isWhole = suite === 'long' || suite === 'release'
if (isWhole || (suite === 'changed' && files.some(file => suiteOf(file) !== 'short'))) await prepare()
console.log(`Building dist/, and running ${files.length} test files ...`)
await bundle()
if (suite === 'rules') process.env.RULE ??= ''
if (suite === 'short') hideOtherPrograms()
if (suite === 'repeat')
  for (let n = 0; n < availableParallelism(); n++) new Worker('for (;;);', { eval: true }).unref()
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => supervisor.end(signal))
let closed = 0
supervisor.onClosed = (file, cost) => {
  const spent = cost ? ` ${cost.cpuSeconds.toFixed(1)} CPU s in ${cost.seconds.toFixed(1)} s` : ''
  console.log(`${++closed}/${files.length} ${file}${spent}`)
}

await Promise.all([
  // Only tests that start processes need the further downloads, so the others run meanwhile.
  (isWhole ? prepare(suite) : Promise.resolve()).then(() => runAll('waiting', 'foreground')),
  runAll('computing', suite === 'repeat' ? 'foreground' : 'background'),
])

const { passed, skipped, failures, costs } = supervisor
console.log(`\n${costliest(costs)}\n`)
if (process.env.RECORD === 'yes' && (suite === 'short' || suite === 'long')) recordCosts(suite, costs)
for (const failure of failures) console.log(failure)
for (const test of skipped)
  console.log(`SKIPPED${process.env.CI ? ', which is a failure in CI:' : ''} ${test}`)
console.log('These suites have not run (vitest calls their tests skipped):')
for (const other of SUITES) if (other !== suite) console.log(`  ${DESCRIPTIONS[other]}`)
const failed = failures.length + (process.env.CI ? skipped.length : 0)
console.log(`${passed} passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1
