/** CONFIG GET and CONFIG SET, for the directives in which a cluster differs from each of its nodes. */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { nameMatcher } from '../../../shared/bytes/name-matcher.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { parseMemory } from '../../../shared/config/numbers.ts'
import { Args } from '../../../shared/resp/args.ts'
import { bulkOf, contentOf, elementsOf } from './merge.ts'
import { wordsOf } from './task.ts'

/** A backup script would copy the file that these name, and get the keys of one shard. */
const FILES = ['dir', 'dbfilename', 'appenddirname', 'appendfilename']
const MAP = '%'.charCodeAt(0)

/** Whether a CONFIG GET needs the replies of all shards. */
export function asksForMaxmemory(args: Args): boolean {
  return wordsOf(args).some((pattern, i) => i > 1 && nameMatcher(pattern, true)('maxmemory'))
}

/** Gives each shard an equal part of the `maxmemory` in a CONFIG SET, because CONFIG GET shows their sum. */
export function dividedAmong(shards: number, args: Args): Args {
  const parts = wordsOf(args).map((word, i) => {
    const total = i % 2 === 1 && args.is(i - 1, 'MAXMEMORY') ? parseMemory(word) : null
    return total === null ? word : String((total + BigInt(shards - 1)) / BigInt(shards))
  })
  return Args.ofList(parts)
}

/** The reply to CONFIG GET. A shard that has not answered is taken to have the first one's `maxmemory`. */
export function mergeConfig(replies: readonly Uint8Array[], args: Args, shards: number): Uint8Array {
  const file = wordsOf(args).find((word, i) => i > 1 && FILES.includes(lowerCase(word)))
  if (file !== undefined) {
    const cause = `Each shard has its own '${lowerCase(file)}', so no file has all the keys`
    return latin1Bytes(`-ERR ${cause}. For a backup, see "holdfast backups"\r\n`)
  }
  const all = replies.map(pairsOf)
  const shownValue = (name: string, value: string): string => {
    if (lowerCase(name) === 'cluster-enabled') return 'no'
    if (lowerCase(name) !== 'maxmemory') return value
    const limits = Array.from({ length: shards }, (_, i) => BigInt(all[i]?.get(name) ?? value))
    return limits.includes(0n) ? '0' : String(limits.reduce((a, b) => a + b))
  }
  const pairs = [...all[0]!].filter(([name]) => !FILES.includes(name))
  const head = replies[0]![0] === MAP ? `%${pairs.length}` : `*${2 * pairs.length}`
  const body = pairs.map(([name, value]) => bulkOf(name) + bulkOf(shownValue(name, value)))
  return latin1Bytes(`${head}\r\n${body.join('')}`)
}

function pairsOf(reply: Uint8Array): Map<string, string> {
  const texts = elementsOf(reply).map(contentOf)
  return new Map(texts.flatMap((text, i) => (i % 2 === 0 ? [[text, texts[i + 1]!] as const] : [])))
}
