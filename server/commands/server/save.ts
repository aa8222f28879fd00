/** SAVE: replies when the data set is on disk; other clients have to wait until then. */
import { command } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'

export const save = command<NodeContext>({
  name: 'SAVE',
  group: 'server',
  since: '1.0.0',
  arity: 1,
  summary: 'Synchronously save the dataset to disk',
  complexity: 'O(N) where N is the total number of keys in all databases',
  flags: ['admin', 'noscript', 'no_async_loading', 'no_multi'],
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
