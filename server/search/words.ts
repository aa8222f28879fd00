/**
 * A cursor over the arguments of a request or a stored definition. Whatever is wrong throws a SearchError.
 */
import { upperCase } from '../../shared/bytes/ascii.ts'
import { parseDouble } from '../../shared/bytes/double.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { Args } from '../../shared/resp/args.ts'
import { quoted, SearchError } from './error.ts'

export const NO_VALUE = 'Expected an argument, but none provided'
const NO_NUMBER = 'Could not convert argument to expected type'
const OUT_OF_BOUNDS = 'Value is outside acceptable bounds'

const KEYWORD_MAX = 32
const NUMBER_MAX = 512
/** A request is read at once, into texts, maps and sets on the JavaScript heap. */
const ARGUMENTS_MAX = 2 ** 20
const REQUEST_BYTES_MAX = 32 * 2 ** 20

/** @throws SearchError */
export function checkRequestSize({ argc, len }: Args): void {
  if (argc > ARGUMENTS_MAX) throw new SearchError(`ERR A request may have at most ${ARGUMENTS_MAX} arguments`)
  let bytes = 0
  for (let i = 0; i < argc; i++) bytes += len[i]!
  if (bytes > REQUEST_BYTES_MAX)
    throw new SearchError(`ERR A request may have at most ${REQUEST_BYTES_MAX} bytes`)
}

/** The arguments from `first` on. */
export function textsOf(args: Args, first: number): string[] {
  return Array.from({ length: args.argc - first }, (_, n) => args.text(first + n))
}

/** NaN for a text that is no number. */
export function numberOf(text: string): number {
  return text.length > NUMBER_MAX ? Number.NaN : parseDouble(latin1Bytes(text), 0, text.length)
}

export class Words {
  private readonly words: readonly string[]
  private at = 0
  /** The keyword that was taken last, for errors. */
  private option = ''

  constructor(words: readonly string[]) {
    this.words = words
  }

  get done(): boolean {
    return this.at >= this.words.length
  }

  /** A coming word in upper case; '' after the last. */
  peek(ahead = 0): string {
    return upperCase(this.words[this.at + ahead]?.slice(0, KEYWORD_MAX) ?? '')
  }

  /** Passes the next word if it is this keyword. */
  take(keyword: string): boolean {
    if (this.done || this.peek() !== keyword) return false
    this.keyword()
    return true
  }

  /** The next word in upper case, which the errors of the following ones name. */
  keyword(): string {
    const keyword = this.peek()
    this.text()
    return (this.option = keyword)
  }

  text(): string {
    if (this.done) throw this.bad(NO_VALUE)
    return this.words[this.at++]!
  }

  /** The next word in upper case, which must be one of these. */
  oneOf<Choice extends string>(choices: readonly Choice[]): Choice {
    const choice = this.peek() as Choice
    const word = this.text()
    if (!choices.includes(choice)) throw this.bad(`${quoted(word)} is none of ${choices.join(', ')}`)
    return choice
  }

  number(least = Number.NEGATIVE_INFINITY, most = Number.POSITIVE_INFINITY): number {
    const word = this.text()
    const number = numberOf(word)
    if (number >= least && number <= most) return number
    if (Number.isNaN(number)) throw this.bad(NO_NUMBER)
    throw this.bad(most >= Number.MAX_SAFE_INTEGER ? OUT_OF_BOUNDS : `${OUT_OF_BOUNDS} (${least} to ${most})`)
  }

  /** An integer. */
  count(least = 0, most: number = Number.MAX_SAFE_INTEGER): number {
    const count = this.number(least, most)
    if (!Number.isInteger(count)) throw this.bad(NO_NUMBER)
    return count
  }

  /** A count, and that many words. */
  list(): string[] {
    const count = this.count()
    if (count > this.words.length - this.at) throw this.bad(NO_VALUE)
    return this.words.slice(this.at, (this.at += count))
  }

  bad(why: string): SearchError {
    return new SearchError(`Bad arguments for ${this.option || 'the command'}: ${why}`)
  }

  /** The error for the next word. */
  unknown(): SearchError {
    return new SearchError(`Unknown argument ${quoted(this.text())}`)
  }
}
