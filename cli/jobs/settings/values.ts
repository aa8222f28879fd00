/** The values of directives: from what people type to what a server reads, and back. */
import { directiveNamed, shownValue } from '../../../server/config/setup.ts'
import { type Directive, Refusal } from '../../../shared/config/directive.ts'
import { quoteIfNeeded } from '../../../shared/config/split-args.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { DURATION_FORMS, readDuration, readSize, SIZE_FORMS } from '../../core/flags/quantities.ts'

const MICROSECONDS = { microseconds: 1, milliseconds: 1e3, seconds: 1e6, minutes: 60e6 } as const
type Unit = keyof typeof MICROSECONDS | 'bytes' | null

/** What integers count, where their kind does not tell. In a list the units repeat. */
const UNITS: readonly [names: RegExp, ...units: Unit[]][] = [
  [/^((repl-|shutdown-|tls-session-cache-)?timeout|tcp-keepalive|tls-auto-reload-interval)$/, 'seconds'],
  [/-(seconds|ttl|max-lag|period|sync-delay|idmp-duration)$/, 'seconds'],
  [
    /^((cluster-.*|quorum|search)-timeout|quorum-lease|busy-limit|(busy-reply|latency-monitor)-threshold)$/,
    'milliseconds',
  ],
  [/^ts-(retention-policy|ignore-max-time-diff)$/, 'milliseconds'],
  [/-(slower-than|us)$/, 'microseconds'],
  [/^lfu-decay-time$/, 'minutes'],
  [/-(bytes|listpack-value)$/, 'bytes'],
  [/^save$/, 'seconds', null],
  [/^client-output-buffer-limit$/, null, 'bytes', 'bytes', 'seconds'],
]

/** Directives that mean the same for sentinels and proxies as for servers. */
export const OF_ALL_KINDS: RegExp =
  /^(loglevel|log-format|encrypt-links|tls-(protocols|.*cipher.*|auto-reload-interval))$/

export function isSecret(typed: string): boolean {
  return directiveNamed(typed)?.sensitive ?? /pass|auth|secret|token|^user\b/i.test(typed)
}

function unitsOf({ name, kind }: Directive): Unit[] {
  if (kind.word.endsWith('memory')) return ['bytes']
  if (kind.word === 'duration') return ['seconds']
  const [, ...units] = UNITS.find(([names]) => names.test(name)) ?? []
  return units
}

/** Whether a word may go on a size or a time that was typed without quotes: `4 GB`, `1h 30m`. */
export function continuesValue(name: string, word: string): boolean {
  const directive = directiveNamed(name)
  return directive !== undefined && unitsOf(directive).length > 0 && (/^\d/.test(word) || isUnit(word))
}

function isUnit(word: string): boolean {
  return /^[a-z]+$/i.test(word) && (readSize(`1${word}`) > 0 || readDuration(`1${word}`) > 0)
}

/**
 * The arguments as a server reads them. Those that it reads already stay, and so do those without a digit,
 * which it refuses in its own words.
 * @throws Mistake
 */
export function plainArguments(name: string, args: readonly string[]): readonly string[] {
  const directive = directiveNamed(name)
  const units = directive === undefined ? [] : unitsOf(directive)
  if (directive === undefined || units.length === 0) return args
  const { kind, initial } = directive
  if (args.length > 1 && !kind.many && !args.slice(1).every(word => continuesValue(name, word))) return args
  const text = args.join(' ').replace(/ +([a-z]+)/gi, (all, word) => (isUnit(word) ? word : all))
  const words = kind.many ? text.split(' ') : [text]
  if (!(kind.parse(words, initial, true) instanceof Refusal)) return words
  return words.map((word, at) => plainWord(directive, word, units[at % units.length]!))
}

function plainWord({ name, kind }: Directive, word: string, unit: Unit): string {
  if (unit === null || /^(-?\d+|\D*)$/.test(word)) return word
  if (word.endsWith('%')) return word.replace(' %', '%')
  const number =
    unit === 'bytes' ? readSize(word) : Math.round(1000 * readDuration(word)) / MICROSECONDS[unit]
  if (Number.isNaN(number))
    throw new Mistake(`${name} takes ${unit === 'bytes' ? SIZE_FORMS : DURATION_FORMS}.`)
  if (!Number.isInteger(number)) throw new Mistake(`${name} takes only whole ${unit}.`)
  if (kind.word !== 'duration') return shownValue(name, `${number}`)
  const [letter, seconds] = Object.entries({ d: 86_400, h: 3600, m: 60, s: 1 }).find(
    ([, n]) => number % n === 0,
  )!
  return `${number / seconds}${letter}`
}

/** The flag of `holdfast up` that gives a directive this value, unless that is secret. */
export function setFlag(name: string, value: string): string[] {
  if (value === '') return ['--set', `${name}=`]
  if (isSecret(name)) return ['--set', `${name}=<the secret>`]
  return ['--set', `${name}=${directiveNamed(name)?.kind.many ? value : quoteIfNeeded(value)}`]
}
