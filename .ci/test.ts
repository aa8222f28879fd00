/*
 * Runs the tests of `make test`, or with the argument `long` the long suite. It ends with one plain line,
 * `N passed, N failed`, the form CI reads. In CI a skipped test counts as failed.
 *
 * Tests that start processes spend much of their time waiting, so the tests that only compute run beside
 * them at a low priority. Those print only failures and a summary, so that the two outputs hardly mix.
 */
import { bundle } from '../bundle/bundle.ts'
import { stallMs, suites } from '../vitest.config.ts'
import { Supervisor } from './supervise.ts'

const [, , suite = ''] = process.argv
if (suite !== '' && suite !== 'long') {
  console.error('SUITE must be long, or not set.')
  process.exit(2)
}

// Both runs read dist/.
await bundle()
const supervisor = new Supervisor(stallMs)
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => supervisor.end(signal))
const { waiting, computing } = suites[suite || 'short']
const select = (projects: typeof waiting): string[] => projects.map(({ test }) => `--project=${test.name}`)
await Promise.all([
  supervisor.run([...select(waiting), '--reporter=default'], 'foreground'),
  supervisor.run([...select(computing), '--reporter=minimal'], 'background'),
])

const { passed, skipped, failures } = supervisor
if (suite === '') console.log('make test SUITE=long runs whole deployments, an upgrade, and further seeds.')
for (const failure of failures) console.log(failure)
for (const test of skipped)
  console.log(`SKIPPED${process.env.CI ? ', which is a failure in CI:' : ''} ${test}`)
const failed = failures.length + (process.env.CI ? skipped.length : 0)
console.log(`${passed} passed, ${failed} failed`)
process.exitCode = failed === 0 ? 0 : 1
