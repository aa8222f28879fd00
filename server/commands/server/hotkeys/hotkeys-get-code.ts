/** HOTKEYS GET: the counts so far, as an array of one map, as in Redis. */
import type { ReplyWriter } from '../../../../shared/resp/reply-writer.ts'
import type { ServerContext } from '../../../engine/context.ts'
import type { Counter } from '../../../observability/space-saving.ts'

const LAST_SLOT = 16383

export function runHotkeysGet({ server, now, reply }: ServerContext): void {
  const session = server.hotKeys.current(now)
  if (session === null) return reply.null()
  const { options } = session
  reply.array(1)
  reply.map(7 + (options.cpu ? 3 : 0) + (options.net ? 2 : 0) + (options.calls ? 2 : 0))
  field(reply, 'tracking-active', session.active ? 1 : 0)
  field(reply, 'sample-ratio', options.sampleRatio)
  // Without a cluster this server has all slots.
  reply.bulkText('selected-slots')
  reply.array(1)
  reply.array(2)
  reply.integer(0)
  reply.integer(LAST_SLOT)
  field(reply, 'all-commands-all-slots-us', session.usec)
  field(reply, 'net-bytes-all-commands-all-slots', session.netBytes)
  field(reply, 'collection-start-time-unix-ms', session.startedAt)
  field(reply, 'collection-duration-ms', session.duration(now))
  if (options.cpu) {
    const { cpuUser, cpuSystem } = server.parts.world.process()
    field(reply, 'total-cpu-time-user-ms', Math.floor((cpuUser - session.cpuUser) * 1000))
    field(reply, 'total-cpu-time-sys-ms', Math.floor((cpuSystem - session.cpuSystem) * 1000))
  }
  if (options.net) field(reply, 'total-net-bytes', session.countedBytes)
  if (options.cpu) list(reply, 'by-cpu-time-us', session.cpu.top(options.count))
  if (options.net) list(reply, 'by-net-bytes', session.net.top(options.count))
  if (!options.calls) return
  field(reply, 'total-calls', session.countedCalls)
  list(reply, 'by-calls', session.calls.top(options.count))
}

function field(reply: ReplyWriter, name: string, value: number): void {
  reply.bulkText(name)
  reply.integer(value)
}

function list(reply: ReplyWriter, name: string, counters: readonly Counter[]): void {
  reply.bulkText(name)
  reply.array(2 * counters.length)
  for (const { item, count } of counters) field(reply, item, count)
}
