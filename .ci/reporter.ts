/* A reporter of vitest that tells supervise.ts what happens, as one line of JSON for each event. */
import { writeSync } from 'node:fs'
import type { Reporter, SerializedError, TestCase, TestModule, TestSuite } from 'vitest/node'
import type { Cost } from './costs.ts'
import { hasTag } from './suites.ts'

export const EVENTS_DESCRIPTOR = 3

export interface TestEvent {
  /** The first two are about a file, the others about a test. A file, too, can fail. */
  kind: 'opened' | 'closed' | 'began' | 'passed' | 'skipped' | 'failed'
  file: string
  test: string
  errors: string[]
  /** Of a file that has closed. */
  cost: Cost | undefined
}

type Entity = TestCase | TestSuite | TestModule

function tell(kind: TestEvent['kind'], entity: Entity, errors: readonly SerializedError[] = []): void {
  const [module, test] = entity.type === 'module' ? [entity, ''] : [entity.module, entity.fullName]
  const event: TestEvent = {
    kind,
    file: `${module.relativeModuleId} [${module.project.name}]`,
    test,
    cost: (entity.meta() as { cost?: Cost }).cost,
    errors: errors.map(({ message, stack, diff }) =>
      [message, diff, ...(stack?.match(/^ +at (?!.*node_modules).*/gm) ?? [])].filter(Boolean).join('\n'),
    ),
  }
  writeSync(EVENTS_DESCRIPTOR, `${JSON.stringify(event)}\n`)
}

/** vitest calls such a test skipped. It really is if its own suite cannot find its tag. */
function isOfOtherSuite({ project, tags, module }: TestCase): boolean {
  const excludes = (filter: string): boolean =>
    filter.startsWith('!')
      ? tags.includes(filter.slice(1)) && hasTag(module.moduleId, filter.slice(1))
      : !tags.includes(filter)
  return (project.config.tagsFilter ?? []).some(excludes)
}

export default class EventReporter implements Reporter {
  onTestModuleQueued(module: TestModule): void {
    tell('opened', module)
  }

  onTestCaseReady(test: TestCase): void {
    if (!isOfOtherSuite(test)) tell('began', test)
  }

  onTestCaseResult(test: TestCase): void {
    if (isOfOtherSuite(test)) return
    const { state, errors } = test.result()
    tell(state === 'pending' ? 'failed' : state, test, errors)
  }

  /** A file fails without a failed test if it does not load, or a hook around its tests fails. */
  onTestModuleEnd(module: TestModule): void {
    for (const suite of [module, ...module.children.allSuites()])
      if (suite.errors().length > 0) tell('failed', suite, suite.errors())
    tell('closed', module)
  }
}
