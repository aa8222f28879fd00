/*
 * The notation of the sweep. A case is a line of requests, separated by ` ; `. A word in 'quotes' may have
 * spaces. A word that names a fixture has it built first.
 *
 *   set@       a copy of the fixture for each request; without such a fixture, a key that does not exist
 *   set~       a copy for requests that change it a little: they share a large one, and never a small one
 *   out        a key that is deleted after the case
 *   $i         how many requests this copy has had, or without a copy the number of the request in its batch
 *   $any       a number below the size that looks random
 *   $n $half   the size, and half of it
 *   $value     ten bytes for each element
 *   $reply     the last reply to `once`
 *   <<a $k>>   these words for each $k below the size, at most 1000 times
 */
import { encode, random } from '../row.ts'

export const sizes = { small: 16, large: 100_000, huge: 1_000_000 }
export type SizeName = keyof typeof sizes

/** The requests that build a value of `n` elements. */
export type Fixture = (key: string, n: number) => Iterable<string[]>

/** Only `line` is measured. */
export interface Case {
  line: string
  /** Fixtures that the lines do not name. */
  on?: string
  /** Runs first. */
  once?: string
  /** Runs ahead of a batch, once for each of its requests. */
  before?: string
  /** Runs last. */
  after?: string
  /** The case leaves no key, so a batch is one request. */
  flushes?: boolean
  /** The request uses up what `once` made: a batch is one request, and `once` runs before each. */
  usesUp?: boolean
  /** A subscription on another connection. */
  listener?: string
  /** The most requests in a batch. */
  batch?: number
}

/** Cases that share their fixtures. */
export interface Suite {
  group: string
  fixtures: Record<string, Fixture>
  cases: Case[]
  /** Divides the larger sizes, for fixtures that are slow to build. */
  divisor?: number
}

/** A text has a case in each line. `A|B rest` stands for `A rest` and `B rest`. */
export function cases(...entries: (string | Case)[]): Case[] {
  return entries
    .flatMap(entry =>
      typeof entry === 'string'
        ? entry
            .trim()
            .split(/\n\s*/)
            .map(line => ({ line }))
        : entry,
    )
    .flatMap(entry => {
      const [choice] = /[A-Z_][\w.-]*(\|[A-Z_][\w.-]*)+/.exec(entry.line) ?? ['']
      return choice.split('|').map(word => ({ ...entry, line: entry.line.replace(choice, word) }))
    })
}

export function wordsOf(line: string): string[] {
  return [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word)
}

export const nameOf = ({ line, on }: Case): string => line.replaceAll('\n', ' ') + (on ? ` (${on})` : '')

/** In lower case: each request's first word, and its first two as `config|get`. */
export function commandsOf({ line }: Case): string[] {
  return line.split(' ; ').flatMap(request => {
    const [first, second] = wordsOf(request.toLowerCase())
    return [first!, `${first}|${second}`]
  })
}

export function allWordsOf({ line, on = '', once = '', before = '' }: Case): string[] {
  return [...new Set(wordsOf(`${on} ${once} ${before} ${line}`))]
}

export function fixturesOf(each: Case, { fixtures }: Suite): string[] {
  return allWordsOf(each)
    .map(word => word.replace(/[@~]$/, ''))
    .filter(word => Object.hasOwn(fixtures, word))
}

export function hasSize(each: Case, suite: Suite): boolean {
  return fixturesOf(each, suite).length > 0 || /\$value|\$n\b|<</.test(`${each.line} ${each.listener}`)
}

/** What differs between the requests of a batch. */
export interface Turn {
  copy: number
  i: number
  serial: number
}

/** A line as RESP in Latin-1, and the number of its replies. */
export interface Template {
  replies: number
  fill(turn: Turn): string
}

export function compile(line: string, n: number, reply = ''): Template {
  const repeat = (_: string, words: string) =>
    Array.from({ length: Math.min(n, 1000) }, (_, k) => words.replaceAll('$k', `${k}`)).join(' ')
  const requests = line
    .replace(/<<(.*?)>>/g, repeat)
    .replace(/\$n\b/g, `${n}`)
    .replaceAll('$half', `${n / 2}`)
    .split(' ; ')
    .map(wordsOf)
  const bulk = (word: string) => encode([word]).slice(4)
  const varying: [ahead: string, word: string][] = []
  let fixed = ''
  for (const words of requests) {
    fixed += `*${words.length}\r\n`
    for (const word of words) {
      if (/\w[@~]$|\$i\b|\$any/.test(word)) {
        varying.push([fixed, word])
        fixed = ''
      } else fixed += bulk(word === '$reply' ? reply : word === '$value' ? noise(n * 10, 0) : word)
    }
  }
  const vary = (word: string, { copy, i, serial }: Turn) =>
    /[@~]$/.test(word)
      ? word + copy
      : word.replaceAll('$i', `${i}`).replaceAll('$any', `${Math.floor(random(serial) * n)}`)
  return {
    replies: requests.length,
    fill: turn => varying.reduce((text, [ahead, word]) => text + ahead + bulk(vary(word, turn)), '') + fixed,
  }
}

export function noise(length: number, seed: number): string {
  const bytes = Buffer.allocUnsafe(length)
  for (let at = 0; at < length; at++) bytes[at] = random(at + seed * length) * 256
  return bytes.toString('latin1')
}

/** A fixture of requests that begin with `head`, where `$key` is the key, and add `step` elements each. */
export function filled(head: string, element: (k: number, n: number) => unknown[], step = 1000): Fixture {
  return function* (key, n) {
    const first = wordsOf(head.replaceAll('$key', key))
    for (let from = 0; from < n; from += step) {
      const words = [...first]
      for (let k = from; k < Math.min(n, from + step); k++)
        for (const word of element(k, n)) words.push(`${word}`)
      yield words
    }
  }
}

/** A fixture of other fixtures and single requests. */
export function steps(...parts: (Fixture | string)[]): Fixture {
  return function* (key, n) {
    for (const part of parts) {
      if (typeof part === 'string') yield wordsOf(part.replaceAll('$key', key).replaceAll('$n', `${n}`))
      else yield* part(key, n)
    }
  }
}

/** A fixture with fewer elements, for what is never that large. */
export function fewer(divisor: number, fixture: Fixture): Fixture {
  return (key, n) => fixture(key, Math.max(sizes.small, n / divisor))
}
