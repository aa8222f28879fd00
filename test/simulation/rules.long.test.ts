/*
 * `make test SUITE=rules`: each scenario of test/rules/areas passes with the code as it is, and fails in the
 * stated way without its rule. `RULE=<text>` chooses the rules whose area or name has that text.
 */
import { execFile } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { ROOT, RULES, type Rule, without } from '../rules/rules.ts'

interface Result {
  readonly fullName: string
  readonly status: string
  readonly failureMessages: string[]
}

const CACHE = join(ROOT, 'node_modules/.cache/node-compile-cache')
const chosen = [...RULES].filter(([id]) => id.includes(process.env.RULE ?? ''))

/** Runs the scenarios, which have one file, in a process of their own. */
async function run(rules: readonly Rule[], nodeFlag = ''): Promise<Result[]> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-rules-'))
  const report = join(folder.path, 'report.json')
  const names = rules.map(({ scenario }) => `${RegExp.escape(scenario[1])}$`).join('|')
  const args = [
    'run',
    `test/${rules[0]!.scenario[0]}`,
    '-t',
    names,
    '--reporter=json',
    `--outputFile=${report}`,
  ]
  const env = {
    ...process.env,
    NODE_OPTIONS: nodeFlag,
    NO_COLOR: '1',
    NODE_COMPILE_CACHE: CACHE,
    HOLDFAST_TEST_RULE: '',
  }
  const errors = await new Promise<string>(resolve =>
    execFile('node_modules/.bin/vitest', args, { cwd: ROOT, env }, (_error, _out, text) => resolve(text)),
  )
  const [file] = JSON.parse(readFileSync(report, 'utf8')).testResults
  expect(file?.message, `the file loads. ${errors}`).toBe('')
  return file.assertionResults
}

function resultOf({ scenario: [, name] }: Rule, results: readonly Result[]): Result {
  const found = results.filter(({ fullName }) => fullName.endsWith(name))
  expect(found.length, `the number of tests called "${name}"`).toBe(1)
  return found[0]!
}

const rulesByFile = Map.groupBy(new Map(chosen).values(), ({ scenario }) => scenario[0])
const asItIs = new Map<string, Promise<Result[]>>()

// This file is the last of its suite to end.
vi.setConfig({ maxConcurrency: 2 })

test.concurrent.each(chosen)('%s', async (id, rule) => {
  const on = await asItIs.getOrInsertComputed(rule.scenario[0], file => run(rulesByFile.get(file)!))
  const { status, failureMessages } = resultOf(rule, on)
  expect(status, `with the rule: ${failureMessages}`).toBe('passed')
  const off = resultOf(rule, await run([rule], without(id)))
  expect(off.status, 'without the rule').toBe('failed')
  const [message] = off.failureMessages[0]!.split('\n')
  expect(message, `without the rule: ${message}`).toMatch(rule.fails)
})
