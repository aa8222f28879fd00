/** SAVE: replies when the data set is on disk; other clients have to wait until then. */
import { command } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'

export const save = command<NodeContext>({
  name: 'SAVE',
  group: 'server',
  since: '1.0.0',
  arity: 1,
  summary: 'Writes a snapshot to the RDB file. All clients wait until it is done.',
  complexity: 'O(N) for N bytes of data.',
  flags: ['admin', 'noscript', 'no_async_loading', 'no_multi'],
  route: 'shards:same',
  run({ reply, node }) {
    const { persistence } = node
    if (persistence.busy) {
      reply.error(errors.saveInProgress)
      return
    }
    persistence.saver.saves++
    if (persistence.saver.saveNow()) reply.ok()
    else reply.error('ERR')
  },
})
