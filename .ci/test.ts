/*
 * Runs every vitest project but `long`, or with that argument only this one. It ends with one plain line,
 * `N passed, N failed`, the form CI reads.
 *
 * Two runs of vitest work side by side. Tests that start processes spend much of their time waiting, so the
 * tests that only compute run beside them at a low priority, on the processor time that is left.
 *
 * The numbers come from vitest's JSON reports. What fails outside a test (a file that does not load, an error
 * nobody caught, the time limit) counts as a failure too, so that the line and the exit code always agree,
 * and in CI so does a skipped test. Each run leads its own process group: at the limit, or on Ctrl-C, it ends
 * together with the servers that its tests started.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { bundle } from '../bundle/bundle.ts'
import { computing, long } from '../vitest.config.ts'

const root = join(import.meta.dirname, '..')
const limitMinutes = 20
const lowPriority = 10
/** So many lines of a failure's message are repeated at the end. */
const shownLines = 12

interface FileReport {
  name: string
  status: string
  message: string
  assertionResults: { fullName: string; status: string; failureMessages: string[] | null }[]
}

interface Report {
  numPassedTests: number
  numPendingTests: number
  testResults: FileReport[]
}

interface Outcome {
  passed: number
  skipped: number
  /** A description of each failure. */
  failures: string[]
}

const [, , suite = ''] = process.argv
if (suite !== '' && suite !== 'long') {
  console.error('SUITE must be long, or not set.')
  process.exit(2)
}

const folder = mkdtempSync(join(tmpdir(), 'holdfast-test-'))
/** The process groups of the runs that have not ended. */
const groups = new Set<number>()

function endGroups(signal: NodeJS.Signals): void {
  for (const group of groups) {
    try {
      process.kill(-group, signal)
    } catch {
      // The group has just ended.
    }
  }
}

function readReport(path: string): Report | undefined {
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as Report
  } catch {
    return undefined
  }
}

/** A file fails without a failed test if it does not load, or a hook around its tests fails. */
function failuresOf({ name, status, message, assertionResults }: FileReport): string[] {
  const file = relative(root, name)
  const tests = assertionResults.filter(test => test.status === 'failed')
  if (tests.length === 0) return status === 'failed' ? [`${file}\n${message}`] : []
  return tests.map(test => `${file}: ${test.fullName}\n${test.failureMessages?.join('\n') ?? ''}`)
}

/** Linux may share the processors equally among sessions, whatever the priorities of their processes. */
function setSessionPriority(leader: number, priority: number): void {
  try {
    writeFileSync(`/proc/${leader}/autogroup`, String(priority))
  } catch {
    // This system does not.
  }
}

/** A run in the background prints only its failures and its summary, so that the two outputs hardly mix. */
async function run(projects: string[], place: 'foreground' | 'background'): Promise<Outcome> {
  const behind = place === 'background'
  const reportPath = join(folder, `${place}.json`)
  const [program, ...args] = [
    ...(behind ? ['nice', '-n', String(lowPriority)] : []),
    join(root, 'node_modules/.bin/vitest'),
    'run',
    ...projects.map(name => `--project=${name}`),
    `--reporter=${behind ? 'minimal' : 'default'}`,
    '--reporter=json',
    `--outputFile.json=${reportPath}`,
  ]
  const vitest = spawn(program!, args, { cwd: root, stdio: ['ignore', 'inherit', 'inherit'], detached: true })
  await once(vitest, 'spawn')
  groups.add(vitest.pid!)
  if (behind) setSessionPriority(vitest.pid!, lowPriority)
  const [code, signal] = await once(vitest, 'exit')
  groups.delete(vitest.pid!)
  // What is left need not give way to other programs of the machine.
  for (const group of groups) setSessionPriority(group, 0)
  const report = readReport(reportPath)
  const failures = report?.testResults.flatMap(failuresOf) ?? []
  if (code !== 0 && failures.length === 0) failures.push(`the ${place} run ended with ${code ?? signal}`)
  return { passed: report?.numPassedTests ?? 0, skipped: report?.numPendingTests ?? 0, failures }
}

// Both runs read dist/.
await bundle()
process.on('SIGINT', () => endGroups('SIGINT'))
process.on('SIGTERM', () => endGroups('SIGTERM'))
const limit = setTimeout(() => {
  console.error(`The tests ran into their limit of ${limitMinutes} minutes.`)
  endGroups('SIGKILL')
}, limitMinutes * 60_000)

const others = [...computing, 'long'].map(name => `!${name}`)
const outcomes = await Promise.all(
  suite === 'long'
    ? [run(['long'], 'foreground')]
    : [run(others, 'foreground'), run(computing, 'background')],
)
clearTimeout(limit)
rmSync(folder, { recursive: true })

if (suite === '') console.log(['Not run; make test SUITE=long runs these:', ...long].join('\n  '))
const total = (field: 'passed' | 'skipped'): number => outcomes.reduce((sum, each) => sum + each[field], 0)
const failures = outcomes.flatMap(each => each.failures)
for (const failure of failures) console.log(`FAILED ${failure.split('\n', shownLines).join('\n')}\n`)
const skipped = total('skipped')
if (skipped > 0) console.log(`${skipped} SKIPPED${process.env.CI ? ', which is a failure in CI' : ''}`)
const failed = failures.length + (process.env.CI ? skipped : 0)
console.log(`${total('passed')} passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1
