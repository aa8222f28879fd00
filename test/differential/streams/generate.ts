/*
 * Streams of requests from a seed. They are made from syntaxes and sometimes damaged, because two servers
 * that accept the same requests may still refuse invalid ones differently.
 */

import { largeWords } from './collection-words.ts'
import { produce, type Syntax, type Vocabulary } from './grammar.ts'
import { Random } from './random.ts'
import { vocabulary } from './vocabulary.ts'

export type Request = readonly string[]

/** Requests that are only valid after the one before them; shrinking keeps the two together. */
export const attached = new WeakSet<Request>()

export interface StreamOptions {
  seed: number
  length: number
  syntaxes: readonly Syntax[]
  /** The share of requests that are damaged. */
  spoiled?: number
  /** Whether collections grow to thousands of members. */
  large?: boolean
  /** Words beside the usual ones. */
  words?: Vocabulary
}

export function makeStream({
  seed,
  length,
  syntaxes,
  spoiled = 0.06,
  large = false,
  words: more = {},
}: StreamOptions): Request[] {
  const random = new Random(seed)
  const words = { ...vocabulary(Date.now()), ...(large ? largeWords : {}), ...more }
  // Fewer than a listpack may have: 7.2 looks at how many members arrive at once, 7.0 at how many there are.
  const most = large ? 120 : 4
  const total = syntaxes.reduce((sum, syntax) => sum + syntax.weight, 0)
  const stream: Request[] = []
  while (stream.length < length) {
    let at = random.real() * total
    const syntax = syntaxes.find(({ weight }) => (at -= weight) < 0) ?? syntaxes[0]!
    for (const [at, argv] of produce(syntax, words, random, most).entries()) {
      if (syntax.spoilable && random.chance(spoiled)) spoil(argv, random, words.junk!)
      if (random.chance(0.2)) changeCase(argv, random)
      if (at > 0) attached.add(argv)
      stream.push(argv)
    }
  }
  return stream
}

function spoil(argv: string[], random: Random, junk: (random: Random) => string): void {
  const at = random.integer(1, argv.length)
  switch (random.integer(0, 5)) {
    case 0:
      if (argv.length > 1) argv.pop()
      break
    case 1:
      argv.push(junk(random))
      break
    case 2:
      argv.splice(at, 0, junk(random))
      break
    case 3:
      if (at < argv.length) argv[at] = junk(random)
      break
    case 4:
      argv.push(withoutZeros(argv[at] ?? argv[0]!))
      break
    default:
      argv.splice(1)
  }
}

/** In Redis, a message that contains an invalid option ends at the option's first zero byte. */
function withoutZeros(text: string): string {
  return text.replaceAll('\0', '0')
}

/** The words of the command and its options, which are in capitals. */
function changeCase(argv: string[], random: Random): void {
  argv.forEach((arg, at) => {
    if (/^[A-Z]+$/.test(arg))
      argv[at] = random.chance(0.5) ? arg.toLowerCase() : arg[0] + arg.slice(1).toLowerCase()
  })
}
