/**
 * To routing, permissions and admission, the conditions of EXEC are one more request in its queue: a read.
 */
import type { Queued } from '../../shared/client/client.ts'
import { manyKeys } from '../../shared/command/command.ts'
import { CommandEntry } from '../../shared/command/entry.ts'
import { conditionKeys } from '../../shared/command/exec-conditions.ts'
import { Args } from '../../shared/resp/args.ts'

/** It is in no table. With `no_auth` a user needs only its keys, and no right to a command. */
const CONDITIONS = new CommandEntry(
  {
    name: 'EXEC',
    group: 'transactions',
    since: '9.2.0',
    arity: -2,
    summary: '',
    complexity: '',
    flags: ['readonly', 'no_auth'],
    keys: manyKeys(1, 1, 'RO', 'access'),
  },
  null,
)

/** Null if it has none, or is malformed. */
export function conditionsOf(exec: Args): Queued | null {
  const keys = exec.argc === 1 ? null : conditionKeys(exec)
  return keys && { entry: CONDITIONS, args: Args.ofList(['EXEC', ...keys.map(at => exec.view(at))]) }
}

export function requestsOfExec(queue: readonly Queued[], exec: Args): readonly Queued[] {
  const conditions = conditionsOf(exec)
  return conditions === null ? queue : [...queue, conditions]
}
