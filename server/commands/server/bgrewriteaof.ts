/** BGREWRITEAOF: starts rewriting the append only file, now or when the running snapshot has ended. */
import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const bgrewriteaof = command<NodeContext>({
  name: 'BGREWRITEAOF',
  group: 'server',
  since: '1.0.0',
  arity: 1,
  summary: 'Starts replacing the append only file with a compact one, while requests go on.',
  complexity: 'O(1) to start; O(N) in the background for N bytes of data.',
  flags: ['admin', 'noscript', 'no_async_loading'],
  route: 'shards:same',
  run({ inTransaction, reply, node }) {
    const answer = node.persistence.aof.rewriter.ask(inTransaction)
    if (answer === 'running') {
      reply.error('ERR Background append only file rewriting already in progress')
    } else if (answer === 'refused') {
      reply.error(
        "ERR Can't execute an AOF background rewriting. Please check the server logs for more information.",
      )
    } else reply.status(`Background append only file rewriting ${answer}`)
  },
})
