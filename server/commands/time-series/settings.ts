/** The options that set up a series, and the creation of one. */
import { upperCase } from '../../../shared/bytes/ascii.ts'
import { clientState } from '../../../shared/client/client.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { indexLabels } from '../../keyspace/type-indexes.ts'
import type { NodeContext } from '../../subsystems.ts'
import { POLICIES, type Policy } from '../../values/time-series/duplicates.ts'
import {
  CHUNK_BYTES_MAX,
  CHUNK_BYTES_MIN,
  LABELS_BYTES_MAX,
  refusal,
  SeriesError,
  TIME_MAX,
} from '../../values/time-series/limits.ts'
import type { Series, Settings } from '../../values/time-series/series.ts'
import { seriesType } from '../../values/time-series/series-type.ts'
import { doubleAt, find, integerAt, spanAt, wrongArity } from './series-command.ts'

export const POLICY_SYNTAX = '(BLOCK|FIRST|LAST|MIN|MAX|SUM)'
export const ALTER_SYNTAX =
  `[RETENTION milliseconds:integer] [CHUNK_SIZE bytes:integer] [policy=DUPLICATE_POLICY ${POLICY_SYNTAX}] ` +
  '[ignore=IGNORE (interval:integer change:double)] [labels=LABELS (label text)...]'
export const CREATE_SYNTAX = `[encoding=ENCODING (COMPRESSED|UNCOMPRESSED)] ${ALTER_SYNTAX}`

/** Redis looks for options in the key too, so its replicas could not create a series of such a name. */
const OPTION_NAME = /^(retention|chunk_size|encoding|duplicate_policy|ignore|labels)$/i

export interface Options {
  readonly settings: Partial<Settings>
  /** Names and values in turn. */
  readonly labels: string[] | null
}

/**
 * The options from argument `from` on. As in Redis, a label that is named like an option is that option too.
 */
export function readOptions(args: Args, from: number): Options {
  const labels = readLabels(args, find(args, 'LABELS', from))
  const settings = {
    ...readRetention(args, find(args, 'RETENTION', from)),
    ...readChunkSize(args, find(args, 'CHUNK_SIZE', from)),
    isPlain: readIsPlain(args, from),
  }
  const policy = readPolicy(args, find(args, 'DUPLICATE_POLICY', from))
  const ignored = readIgnore(args, find(args, 'IGNORE', from))
  return { settings: { ...settings, ...(policy !== null && { policy }), ...ignored }, labels }
}

/** The policy after the word at argument `at`; null for -1. */
export function readPolicy(args: Args, at: number): Policy {
  if (at < 0) return null
  if (at + 1 === args.argc) throw refusal("Couldn't parse DUPLICATE_POLICY")
  for (let i = 1; i < POLICIES.length; i++) if (args.is(at + 1, POLICY_WORDS[i]!)) return POLICIES[i]!
  throw refusal('Unknown DUPLICATE_POLICY')
}

const POLICY_WORDS = POLICIES.map(policy => upperCase(policy ?? ''))

function readLabels(args: Args, at: number): string[] | null {
  if (at < 0) return null
  const labels: string[] = []
  for (let i = at + 1, bytes = 0; i + 1 < args.argc; i += 2) {
    bytes += args.len[i]! + args.len[i + 1]!
    if (bytes > LABELS_BYTES_MAX)
      throw refusal(`the labels of a series may have at most ${LABELS_BYTES_MAX} bytes`)
    const [name, value] = [args.text(i), args.text(i + 1)]
    if (name === '' || value === '' || /[(),]/.test(value)) throw refusal("Couldn't parse LABELS")
    labels.push(name, value)
  }
  return labels
}

function readRetention(args: Args, at: number): Partial<Settings> {
  if (at < 0) return {}
  const retention = spanAt(args, at + 1)
  if (Number.isNaN(retention)) throw refusal("Couldn't parse RETENTION")
  if (retention < 0) throw new SeriesError("TSDB: Couldn't parse RETENTION")
  return { retention }
}

function readChunkSize(args: Args, at: number): Partial<Settings> {
  if (at < 0) return {}
  const chunkBytes = integerAt(args, at + 1)
  if (Number.isNaN(chunkBytes)) throw refusal("Couldn't parse CHUNK_SIZE")
  if (chunkBytes >= CHUNK_BYTES_MIN && chunkBytes <= CHUNK_BYTES_MAX && chunkBytes % 8 === 0)
    return { chunkBytes }
  throw refusal(
    `CHUNK_SIZE value must be a multiple of 8 in the range [${CHUNK_BYTES_MIN} .. ${CHUNK_BYTES_MAX}]`,
  )
}

/** Old clients leave out the word ENCODING. */
function readIsPlain(args: Args, from: number): boolean {
  const at = find(args, 'ENCODING', from)
  if (at < 0) return find(args, 'UNCOMPRESSED', from) >= 0
  if (at + 1 === args.argc) throw wrongArity(args)
  if (!args.is(at + 1, 'COMPRESSED') && !args.is(at + 1, 'UNCOMPRESSED'))
    throw refusal('unknown ENCODING parameter')
  return args.is(at + 1, 'UNCOMPRESSED')
}

function readIgnore(args: Args, at: number): Partial<Settings> {
  if (at < 0) return {}
  const [ignoredInterval, ignoredChange] = [spanAt(args, at + 1), doubleAt(args, at + 2)]
  if (Number.isNaN(ignoredInterval) || Number.isNaN(ignoredChange)) throw refusal("Couldn't parse IGNORE")
  if (ignoredInterval < 0 || ignoredChange < 0) throw refusal('IGNORE arguments cannot be negative')
  return { ignoredInterval, ignoredChange }
}

/**
 * Creates a series for the key at argument 1, which has just been found missing. It is logged with all its
 * settings, since the reader of the log may have other defaults.
 */
export function createSeries(ctx: NodeContext, args: Args, options: Options): Series {
  const { db, client, server } = ctx
  const key = args.text(1)
  if (OPTION_NAME.test(key) && !client.has(clientState.master) && !server.loading)
    throw refusal(`a key cannot be named like the option ${upperCase(key)}`)
  const settings = { ...defaults(ctx), ...options.settings }
  db.create(seriesType.number, 4, -1)
  const series = ctx.values.series.create(db, settings)
  const labels = options.labels ?? []
  setLabels(ctx, key, series, labels)
  ctx.dirty++
  const log = ctx.logAs('TS.CREATE')?.arg(args, 1)
  log?.text('RETENTION').number(settings.retention).text('CHUNK_SIZE').number(settings.chunkBytes)
  log?.words(['ENCODING', settings.isPlain ? 'UNCOMPRESSED' : 'COMPRESSED'])
  log?.words(['DUPLICATE_POLICY', upperCase(settings.policy!)])
  log?.text('IGNORE').number(settings.ignoredInterval).text(String(settings.ignoredChange))
  if (labels.length > 0) log?.text('LABELS').words(labels)
  return series
}

export function setLabels({ db }: NodeContext, key: string, series: Series, labels: readonly string[]): void {
  indexLabels(db, key, series.labels, labels)
  series.labels = labels
}

function defaults({ server: { store } }: NodeContext): Settings {
  return {
    retention: Math.min(store.number('ts-retention-policy'), TIME_MAX),
    chunkBytes: store.number('ts-chunk-size-bytes'),
    isPlain: false,
    policy: store.text('ts-duplicate-policy') as Policy,
    ignoredInterval: Math.min(store.number('ts-ignore-max-time-diff'), TIME_MAX),
    ignoredChange: Number(store.text('ts-ignore-max-val-diff')),
  }
}
