/** The few requests that a proxy has to understand. It only counts the others. */
import { type Args, keywordOf } from '../../shared/resp/args.ts'

/**
 * - `setting`, `subscription`, `transaction`: they change the state of the connection
 * - `opaque`: from here on replies can no longer be matched with requests
 */
export type Kind =
  'setting' | 'subscription' | 'transaction' | 'blocking' | 'scan' | 'script' | 'quit' | 'muting' | 'opaque'

export interface Notable {
  /** Among the requests of its client, from 1. */
  readonly number: number
  readonly kind: Kind
  /** In upper case. */
  readonly name: string
  readonly words: readonly string[]
  /** When a subscription arrived, monotonic ms. */
  readonly at: number
  /** For a blocked XREAD or TS.READ with `$` or `+`: the place in each key, once a server has named them. */
  after?: readonly string[]
}

const NAMES: Record<Exclude<Kind, 'muting'>, string> = {
  setting: 'AUTH HELLO SELECT CLIENT RESET READONLY READWRITE HIMPORT',
  subscription: 'SUBSCRIBE PSUBSCRIBE SSUBSCRIBE UNSUBSCRIBE PUNSUBSCRIBE SUNSUBSCRIBE',
  transaction: 'MULTI EXEC DISCARD WATCH UNWATCH',
  blocking:
    'BLPOP BRPOP BRPOPLPUSH BLMOVE BLMOVEM BLMPOP BZPOPMIN BZPOPMAX BZMPOP BZMOVE ' +
    'XREAD XREADGROUP TS.READ WAIT WAITAOF',
  script: 'EVAL EVAL_RO SCRIPT',
  scan: 'SCAN SSCAN HSCAN ZSCAN BLESS',
  quit: 'QUIT',
  opaque: 'MONITOR SYNC PSYNC REPLCONF PROXY',
}

const KINDS = new Map<string, Kind>()
/** Spares nearly all other requests the making of a string. */
const CANDIDATES = new Uint8Array(1 << 14)
for (const [kind, names] of Object.entries(NAMES)) {
  for (const name of names.split(' ')) {
    KINDS.set(name, kind as Kind)
    CANDIDATES[sketch(Buffer.from(name), 0, name.length)] = 1
  }
}

function sketch(buf: Uint8Array, at: number, length: number): number {
  return ((length & 15) << 10) | ((buf[at]! & 31) << 5) | (buf[at + length - 1]! & 31)
}

export function kindOf(args: Args): Kind | undefined {
  if (CANDIDATES[sketch(args.buf, args.off[0]!, args.len[0]!)] === 0) return undefined
  const name = args.keyword(0)
  if (name === 'BLESS' && (args.argc === 1 || !args.is(1, 'SCAN'))) return undefined
  if (name === 'HIMPORT' && (args.argc === 1 || args.is(1, 'SET'))) return undefined
  if (name === 'CLIENT' && silencesReplies(args)) return 'muting'
  if (name === 'SCRIPT' && args.argc === 3 && args.is(1, 'DEBUG') && !args.is(2, 'NO')) return 'opaque'
  if (name === 'PROXY' && args.argc === 3 && args.is(1, 'SLOTS')) return 'setting'
  if (name === 'PROXY' && args.argc === 3 && args.is(1, 'SCRIPT')) return undefined
  return KINDS.get(name)
}

/** For a request of CLIENT. */
export function silencesReplies(args: Args): boolean {
  return args.argc === 3 && args.is(1, 'REPLY') && (args.is(2, 'OFF') || args.is(2, 'SKIP'))
}

/** Whether it would begin at another entry if it were sent again. */
export function readsFromNow({ name, words, after }: Notable): boolean {
  if (after !== undefined) return false
  return name === 'TS.READ' ? words[2] === '$' : name === 'XREAD' && words.includes('$')
}

/** The words with which a blocking request goes on after it has waited. */
export function resumed({ name, words, after = [] }: Notable, waitedMs: number): readonly string[] {
  if (name === 'TS.READ' && after.length > 0)
    return withRestOfTimeout(name, words.with(2, after[0]!), waitedMs)
  const resolved = words.map((word, i) =>
    word === '$' || word === '+' ? (after[i - words.length + after.length] ?? word) : word,
  )
  return withRestOfTimeout(name, resolved, waitedMs)
}

function withRestOfTimeout(name: string, words: readonly string[], waitedMs: number): readonly string[] {
  const at = placeOfTimeout(name, words)
  const unitMs = name.startsWith('B') ? 1000 : 1
  const isValid = (unitMs === 1 ? /^[1-9]\d{0,11}$/ : /^\+?[\d.]+(e[+-]?\d+)?$/i).test(words[at] ?? '')
  if (!isValid || !(Number(words[at]) > 0 && Number(words[at]) * unitMs < 1e12)) return words
  return words.with(at, String(Math.max(1, Math.ceil(Number(words[at]) * unitMs - waitedMs)) / unitMs))
}

/** For how long a blocking request may wait. */
export function timeoutMsOf({ name, words }: Notable): number {
  const at = placeOfTimeout(name, words)
  if (at === 0) return 0
  return Number(words[at]) * (name.startsWith('B') ? 1000 : 1) || Number.POSITIVE_INFINITY
}

/** 0 if it has none. */
function placeOfTimeout(name: string, words: readonly string[]): number {
  if (name.endsWith('MPOP')) return 1
  if (name.startsWith('BLMOVE')) return 5
  if (name === 'BZMOVE') return 4
  if (name === 'TS.READ') return words.findIndex((word, i) => i > 2 && keywordOf(word) === 'BLOCK') + 1
  if (!name.startsWith('XREAD')) return words.length - 1
  for (let i = 1; i < words.length && keywordOf(words[i]!) !== 'STREAMS'; i++) {
    if (keywordOf(words[i]!) === 'BLOCK') return i + 1
    if (keywordOf(words[i]!) === 'GROUP') i += 2
  }
  return 0
}
