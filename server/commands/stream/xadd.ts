import { command } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'
import { replyId } from '../../values/stream/reply-id.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { NODE_BYTES_MAX } from '../../values/stream/stream-entries.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { type } from '../../values/type-numbers.ts'
import { IdempotentAdd } from './idempotent-add.ts'
import { logId } from './log-id.ts'
import { TrimOptions } from './trim-options.ts'
import { writeStream } from './write-stream.ts'

const options = new TrimOptions()
const idempotent = new IdempotentAdd()
const id = new StreamId()

export const xadd = command<NodeContext>({
  name: 'XADD',
  group: 'stream',
  since: '5.0.0',
  arity: -5,
  summary: "Adds an entry at the end of a stream, and can trim the stream's beginning.",
  complexity: 'O(1), plus what XTRIM costs if it trims.',
  syntax:
    'key [NOMKSTREAM@6.2.0] condition=[KEEPREF|DELREF|ACKED]@8.2.0 ' +
    'idmp=[IDMPAUTO pid|idmp=IDMP (pid iid)]@8.6.0 trim=[strategy=(MAXLEN|MINID@6.2.0) ' +
    'operator=[equal="="|approximately="~"] threshold [LIMIT count:integer@6.2.0]] ' +
    'id-or-auto=(auto-id="*"|id) field-value=(field value)...',
  flags: ['write', 'denyoom', 'fast'],
  tips: ['nondeterministic_output'],
  history: [
    ['6.2.0', 'New options: `NOMKSTREAM`, `MINID`, `LIMIT`.'],
    ['7.0.0', 'An ID of `<ms>-*` leaves the sequence number to the server.'],
  ],
  keys: [
    {
      flags: ['RW', 'update'],
      begin: { index: 1 },
      find: { last: 0, step: 1, limit: 0 },
      notes: 'An update, since trimming may drop entries.',
    },
  ],
  run(ctx, args) {
    const { db, reply } = ctx
    if (!options.parse(ctx, args, true)) return
    const from = options.idAt + 1
    if (args.argc - from < 2 || (args.argc - from) % 2 === 1) return reply.error(wrongArity('xadd'))
    if (options.idForm === 'whole' && options.id.isZero) {
      return reply.error('ERR The ID specified in XADD must be greater than 0-0')
    }
    const ref = writeStream(ctx, args, 1)
    if (ref === -1) return
    if (ref === 0 && options.noMakeStream) return reply.null()
    if (textBytes(args, from) > NODE_BYTES_MAX) {
      return reply.error('ERR Elements are too large to be stored')
    }
    const { streams } = ctx.values
    if (ref === 0) {
      db.create(type.stream, 4, -1)
      streams.create(db)
    } else streams.open(db)
    const isIdempotent = options.pidAt !== 0
    if (isIdempotent) {
      idempotent.take(args, options.pidAt, options.iidAt || ctx.node.lazyCode.xxh().contentId(args, from))
      if (ref !== 0 && options.idForm === 'auto' && idempotent.answerDuplicate(ctx, args, streams)) return
    }
    if (ref !== 0) options.demandHeap(ctx, streams)
    streams.readLast(id)
    ctx.server.keyspace.state.streamEnds.note(db, id)
    const error = newId(ctx.now)
    if (error !== null) return reply.error(error)
    streams.append(id, args, from)
    replyId(reply, id)
    ctx.changed(args, 1, 't', 'xadd')
    const trimmed = options.kind !== 'none' && trim(ctx, args, streams)
    if (isIdempotent) remember(ctx, args, streams, trimmed)
    else log(ctx, args, streams)
    db.grew()
  },
})

function textBytes(args: Args, from: number): number {
  let bytes = 0
  for (let i = from; i < args.argc; i++) bytes += args.len[i]!
  return bytes
}

/** Moves `id` from the last ID to that of the new entry; returns an error text when none is possible. */
function newId(now: number): string | null {
  if (id.isMax) return 'ERR The stream has exhausted the last possible ID, unable to add more items'
  const { id: asked, idForm } = options
  if (idForm === 'auto') {
    if (now > id.ms) id.setNumbers(now, 0)
    else id.increment()
    return null
  }
  const sameMs = id.msHigh === asked.msHigh && id.msLow === asked.msLow
  if (idForm === 'open' && sameMs) {
    // No ID follows the last sequence number of a millisecond.
    if ((id.seqHigh & id.seqLow) === -1) return NOT_ABOVE
    id.increment()
    return null
  }
  if (asked.compare(id) <= 0) return NOT_ABOVE
  id.set(asked)
  return null
}

const NOT_ABOVE = 'ERR The ID specified in XADD is equal or smaller than the target stream top item'

/** Returns whether any entry was removed. */
function trim(ctx: NodeContext, args: Args, streams: Streams): boolean {
  ctx.db.changing()
  const trimmed = options.apply(streams) > 0
  if (trimmed) ctx.event(args, 1, 't', 'xtrim')
  return trimmed
}

/**
 * Remembers the new entry. Logs a plain XADD, which every replica accepts, and the trimming last: Redis
 * remembers only an entry that exists.
 */
function remember(ctx: NodeContext, args: Args, streams: Streams, trimmed: boolean): void {
  const { idAt, removal } = options
  const logged = ctx.logAs()
  if (logged !== null) logId(logged.args(args, 0, 2), id).args(args, idAt + 1)
  idempotent.remember(ctx, args, streams, id)
  if (removal !== null) removal.log(ctx, args)
  else if (trimmed) ctx.logAs('XTRIM')?.arg(args, 1).text('MAXLEN').number(streams.length)
}

/** Logs the generated ID, and exactly what was trimmed. */
function log(ctx: NodeContext, args: Args, streams: Streams): void {
  const { idAt, idForm, removal } = options
  if (idForm === 'whole' && options.isExact) return
  const logged = ctx.logAs()
  if (logged === null) return
  if (removal === null) options.logExactly(logged, args, streams)
  else logged.args(args, 0, 2)
  if (idForm === 'whole') logged.args(args, idAt)
  else logId(logged, id).args(args, idAt + 1)
  removal?.log(ctx, args)
}
