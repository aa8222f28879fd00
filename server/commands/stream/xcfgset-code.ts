/**
 * XCFGSET. A log may also set the counts that XINFO STREAM shows, with IIDS-ADDED and IIDS-DUPLICATES; Redis
 * has no command for them.
 */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { IDMP_DURATION_MAX, IDMP_MAXSIZE_MAX } from '../../values/limits.ts'
import { type } from '../../values/type-numbers.ts'
import { isFromLog, logSettings } from './optional-log.ts'
import { writeStream } from './write-stream.ts'

const SETTINGS = [
  { name: 'IDMP-DURATION', min: 1, max: IDMP_DURATION_MAX, unit: 'seconds' },
  { name: 'IDMP-MAXSIZE', min: 1, max: IDMP_MAXSIZE_MAX, unit: 'entries' },
] as const
const OF_LOGS = [
  ...SETTINGS,
  { name: 'IIDS-ADDED', min: 0, max: Number.MAX_SAFE_INTEGER, unit: 'entries' },
  { name: 'IIDS-DUPLICATES', min: 0, max: Number.MAX_SAFE_INTEGER, unit: 'entries' },
] as const

type Given = Partial<Record<(typeof OF_LOGS)[number]['name'], number>>

export function runXcfgset(ctx: ServerContext, args: Args): void {
  const { reply } = ctx
  const ref = writeStream(ctx, args, 1)
  if (ref === -1) return
  if (ref === 0) return reply.error(errors.noSuchKey)
  const given = readOptions(ctx, args)
  if (typeof given === 'string') return reply.error(given)
  const { streams } = ctx.values
  const { producers } = streams
  streams.open(ctx.db)
  const duration = given['IDMP-DURATION'] ?? streams.idmpDuration
  const maxsize = given['IDMP-MAXSIZE'] ?? streams.idmpMaxsize
  const differs = duration !== streams.idmpDuration || maxsize !== streams.idmpMaxsize
  const isFirst = streams.ledger === 0
  producers.setCounts(
    given['IIDS-ADDED'] ?? producers.added,
    given['IIDS-DUPLICATES'] ?? producers.duplicates,
  )
  reply.ok()
  // The first call is logged even if it changes nothing here: a replica may have other directives.
  if (!differs && !isFirst) return
  streams.setIdmp(duration, maxsize)
  logSettings(ctx, args, streams)
  ctx.dirty++
  // As in Redis, other settings start without any remembered ID.
  if (producers.count > 0) ctx.server.keyspace.discard(type.stream, streams.takeProducers())
}

/** The values by option, or an error text. */
function readOptions(ctx: ServerContext, args: Args): Given | string {
  if (args.argc === 2) return 'ERR At least one parameter must be specified'
  const options = isFromLog(ctx) ? OF_LOGS : SETTINGS
  const given: Given = {}
  for (let i = 2; i < args.argc; i += 2) {
    const option = options.find(({ name }) => args.is(i, name))
    if (option === undefined || i + 1 === args.argc) return errors.syntax
    const { name, min, max, unit } = option
    if (given[name] !== undefined) return `ERR ${name} specified multiple times`
    const value = args.int64(i + 1)
    if (value === null) return errors.notInteger
    if (value < min || value > max) return `ERR ${name} must be between ${min} and ${max} ${unit}`
    given[name] = Number(value)
  }
  return given
}
