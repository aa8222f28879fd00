/*
 * `make test SUITE=rules`: each scenario of areas/ passes with the code as it is, and fails in the stated way
 * without its rule. `RULE=<text>` chooses the rules whose area or name has that text. CI sees a scenario pass
 * in its own file.
 */
import { join } from 'node:path'
import { describe, expect, TestRunner, test } from 'vitest'
import { suiteOf } from '../../.ci/suites.ts'
import { ROOT, RULES } from './rules.ts'
import { without } from './switches.ts'

/** The tests of another file, by their full names. They do not become tests of this one. */
async function testsOf(file: string) {
  const parent = TestRunner.getCurrentSuite()
  const group = describe('', () => import(join(ROOT, 'test', file)))
  parent.tasks.pop()
  const flatten = (task, name: string) =>
    task.type === 'test'
      ? [{ name, tags: task.tags ?? [], run: TestRunner.getTestFn(task) }]
      : task.tasks.flatMap(child => flatten(child, `${name} ${child.name}`))
  return flatten(await group.collect(parent.file), '')
}

const chosen = [...RULES].filter(([id]) => id.includes(process.env.RULE ?? ''))

const byFile = Map.groupBy(chosen, ([, { scenario }]) => scenario[0])
const lastFile = [...byFile.keys()].at(-1)

for (const [file, rules] of byFile) {
  const tests = await testsOf(file)
  for (const [id, { scenario, fails }] of rules) {
    const found = tests.filter(({ name }) => name.endsWith(scenario[1]))

    if (process.env.RULE !== undefined) test(`with ${id}`, () => found[0].run())

    test(`without ${id}`, async () => {
      expect(found.length, `the number of tests called "${scenario[1]}" in ${file}`).toBe(1)
      expect([suiteOf(`test/${file}`), ...found[0].tags], 'CI must run the scenario').not.toContain('release')
      const failure = await without(id, found[0].run).then(
        () => expect.fail('the scenario passes'),
        error => String(error).split('\n')[0],
      )
      expect(failure, failure).toMatch(fails)
    })
  }

  if (process.env.RULE === undefined && file !== lastFile) continue
  test(`the failures up to ${file} have left nothing behind`, () =>
    tests.find(({ name }) => name.endsWith(rules[0][1].scenario[1])).run())
}
