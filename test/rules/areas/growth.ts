/* The rules of docs/internals/growth.md. */
import type { Edit, Rule } from '../rules.ts'

function rule(name: string, test: string, fails: RegExp, ...off: Edit[]): Rule {
  return { name, off, scenario: ['simulation/growth/scenarios.test.ts', test], fails }
}

export const rules: Rule[] = [
  rule(
    'The switch needs a hold that has not ended',
    'after a write that has followed the hold',
    /the last write/,
    ['server/commands/connection/proxy-growth.ts', '!isHeld || changes!.latest > held.offset', 'false'],
  ),
  rule('A deployment that has moved serves no data', 'which then get errors', /the old primary/, [
    'server/engine/admission/grown.ts',
    '(flags & DATA) === 0 ||',
    'true ||',
  ]),
  rule(
    'Keys expire only by the log during the copy',
    'after its time has passed at the shards',
    /the renewed keys/,
    ['server/engine/upkeep.ts', "metadata.get('restore', 'source') !== undefined", 'false'],
  ),
  rule(
    'The job deletes only what it has copied',
    'refuses a cluster that has keys',
    /has keys or functions/,
    ['cli/jobs/growth/copy.ts', '!pending.endsWith(ANNOUNCEMENT)', 'false'],
  ),
]
