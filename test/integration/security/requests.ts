/*
 * Requests made from the syntax that each command declares, so that a new command is covered without a line
 * here. Options come in any order and more than once, and values are often named like options.
 */
import { allCommands } from '../../../server/commands/all.ts'
import { KeyFinder } from '../../../shared/command/keys.ts'
import { type Argument, parseSyntax } from '../../../shared/command/syntax.ts'
import type { Random } from '../../differential/streams/random.ts'

export interface Form {
  /** The command's name, and the subcommand's. */
  words: string[]
  parts: Argument[]
  tokens: string[]
  hasKeys: boolean
  blocks: boolean
  writes: boolean
  group: string
}

/** What a request is filled with, besides the names of its options. */
export interface Words {
  keys: readonly string[]
  texts: readonly string[]
  numbers: readonly string[]
}

const tokensOf = (parts: Argument[]): string[] =>
  parts.flatMap(({ token, parts }) => [...(token ? [token] : []), ...tokensOf(parts)])

export const forms: Form[] = allCommands.flatMap(command =>
  (command.subcommands ?? [command]).map(leaf => {
    const parts = parseSyntax(leaf.syntax ?? '')
    return {
      words: leaf === command ? [leaf.name] : [command.name, leaf.name],
      parts,
      tokens: tokensOf(parts),
      hasKeys: new KeyFinder(leaf.keys, leaf.getKeys).any,
      blocks: leaf.flags.includes('blocking'),
      writes: leaf.flags.includes('write'),
      group: leaf.group,
    }
  }),
)

/** These open connections, end or hold up the server, or change what the connection receives. */
const DISTURBING =
  /^(MIGRATE|REPLICAOF|SLAVEOF|FAILOVER|P?SYNC|REPLCONF|SHUTDOWN|DEBUG|MONITOR|QUIT|RESET|MULTI|EXEC|DISCARD|WAIT|BG|SAVE|PFSELFTEST|[PS]?(UN)?SUBSCRIBE|CLIENT (KILL|PAUSE|REPLY|TRACKING)|CONFIG (SET|REWRITE)|SCRIPT DEBUG|ACL (DELUSER|SETUSER))/
export const harmless = forms.filter(({ words }) => !DISTURBING.test(words.join(' ')))

export function makeRequest(form: Form, words: Words, random: Random): string[] {
  const value = ({ type }: Argument): string => {
    if (type === 'integer' || type === 'double' || type === 'unix-time') return random.pick(words.numbers)
    if (form.tokens.length > 0 && random.chance(0.25)) return random.pick(form.tokens)
    return random.pick(type === 'key' ? words.keys : random.chance(0.3) ? words.numbers : words.texts)
  }
  const one = (part: Argument): string[] => {
    const token = part.token === null ? [] : [part.token]
    if (part.type === 'pure-token') return token
    const body = () =>
      part.type === 'oneof'
        ? one(random.pick(part.parts))
        : part.type === 'block'
          ? all(part.parts)
          : [value(part)]
    return [...token, ...body(), ...(part.multiple && random.chance(0.3) ? body() : [])]
  }
  const all = (parts: Argument[]): string[] => {
    const made: string[][] = []
    const firstOption = parts.findIndex(({ token, optional }) => optional || token !== null)
    for (const part of parts) {
      if (!part.optional) made.push(one(part))
      // Any number of times, and anywhere among the options before it.
      else
        while (random.chance(0.4))
          made.splice(random.integer(Math.min(firstOption, made.length), made.length), 0, one(part))
    }
    return made.flat()
  }
  return [...form.words, ...all(form.parts)]
}

/** Makes a small and a large key of each type, named like it. */
export function filling(texts: readonly string[] = ['a', 'b']): string[][] {
  return ['', '-large'].flatMap(size => {
    const members = [...texts, ...Array.from({ length: size === '' ? 2 : 140 }, (_, i) => String(i))]
    const longer = size === '' ? members : [...members, 'x'.repeat(100)]
    return [
      ['SET', `string${size}`, size === '' ? '10' : longer.join('')],
      ['RPUSH', `list${size}`, ...longer],
      ['SADD', `set${size}`, ...longer],
      ['HSET', `hash${size}`, ...longer.flatMap(member => [member, '1'])],
      ['GEOADD', `zset${size}`, ...longer.flatMap((member, i) => ['1', String(1 + i / 100), member])],
      ['PFADD', `hll${size}`, ...longer],
      ...members.slice(0, 8).map((member, i) => ['XADD', `stream${size}`, String(i + 1), member, member]),
      ...texts.flatMap(name => [
        ['XGROUP', 'CREATE', `stream${size}`, name, '0'],
        ['XREADGROUP', 'GROUP', name, name, 'COUNT', '3', 'STREAMS', `stream${size}`, '>'],
      ]),
    ]
  })
}

export const filledKeys = [...new Set(filling().map(request => request[1]!))].filter(key =>
  /^[a-z]/.test(key),
)
