/* The INFO fields of a sentinel whose core the test controls. */
import { SENTINEL } from '../../../sentinel/info/sentinel.ts'
import { Subject } from '../../../sentinel/info/subject.ts'
import { infoLines } from '../../../shared/info/info.ts'
import { TestPort } from './commands/fixture.ts'
import type { Core } from './core/harness.ts'

export function lookAt(core: Core): Subject {
  const { sentinel } = new TestPort()
  return new Subject(Object.assign(sentinel, { state: core.state, now: () => core.now }))
}

/** The lines of INFO sentinel. */
export function infoOf(core: Core): string[] {
  return infoLines(SENTINEL, lookAt(core))
}
