/** BGSAVE: starts a background save, now or when the running snapshot has ended; or cancels one. */
import { command } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { RdbSaver } from '../../persistence/rdb-saver.ts'
import type { NodeContext } from '../../subsystems.ts'

export const bgsave = command<NodeContext>({
  name: 'BGSAVE',
  group: 'server',
  since: '1.0.0',
  arity: -1,
  summary: 'Starts writing a snapshot to the RDB file, while requests go on.',
  complexity: 'O(1) to start; O(N) in the background for N bytes of data.',
  syntax: 'operation=[SCHEDULE@3.2.2|CANCEL@8.1.0]',
  flags: ['admin', 'noscript', 'no_async_loading'],
  route: 'shards:same',
  history: [
    ['3.2.2', 'With `SCHEDULE` it waits its turn behind another snapshot.'],
    ['8.1.0', '`CANCEL` calls off a running or scheduled save.'],
  ],
  run({ inTransaction, reply, server, node }, args) {
    const { saver } = node.persistence
    const schedule = args.argc === 2 && args.is(1, 'SCHEDULE')
    if (args.argc === 2 && args.is(1, 'CANCEL')) cancel(saver, reply)
    else if (args.argc > 1 && !schedule) reply.error(errors.syntax)
    else if (saver.running) reply.error(errors.saveInProgress)
    else if (server.keyspace.snapshotRunning || inTransaction) {
      if (schedule || inTransaction) {
        saver.scheduled = true
        reply.status('Background saving scheduled')
      } else reply.error(errors.otherSnapshot)
    } else {
      saver.begin()
      reply.status('Background saving started')
    }
  },
})

function cancel(saver: RdbSaver, reply: ReplyWriter): void {
  if (saver.running) {
    saver.cancel('BGSAVE CANCEL')
    reply.status('Background saving cancelled')
  } else if (saver.scheduled) {
    saver.scheduled = false
    reply.status('Scheduled background saving cancelled')
  } else reply.error('ERR Background saving is currently not in progress or scheduled')
}
