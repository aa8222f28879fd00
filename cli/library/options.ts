/*
 * Checks the options of startServer() and startAppliance(), and turns directives into a configuration file.
 */
import { inspect } from 'node:util'
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { fromUtf8, quoteIfNeeded } from '../../shared/config/split-args.ts'
import { isOfShardProxy } from '../core/local/shard-proxy.ts'
import type { Directives } from './api.d.ts'

export const TIMEOUT_MS = 60_000

interface Rule {
  readonly wanted: string
  accepts(value: unknown): boolean
}

export const text: Rule = {
  wanted: 'a string that is not empty',
  accepts: value => typeof value === 'string' && value !== '',
}

export const anyText: Rule = { wanted: 'a string', accepts: value => typeof value === 'string' }

export const directives: Rule = {
  wanted: 'an object of directives',
  accepts: value => typeof value === 'object' && value !== null && !Array.isArray(value),
}

export function oneOf(words: readonly string[]): Rule {
  return { wanted: `one of ${words.join(', ')}`, accepts: value => words.includes(value as string) }
}

export function integer(min: number, max = 2 ** 31 - 1): Rule {
  return {
    wanted: `an integer from ${min} to ${max}`,
    accepts: value => Number.isInteger(value) && (value as number) >= min && (value as number) <= max,
  }
}

/** Not every caller has a compiler, and a misspelt option must not be ignored. */
export function checkOptions<T extends object>(options: T, rules: Record<keyof T, Rule>): void {
  if (!directives.accepts(options))
    throw new TypeError(`The options must be an object, not ${inspect(options)}.`)
  for (const [name, value] of Object.entries(options)) {
    if (!Object.hasOwn(rules, name)) {
      const known = Object.keys(rules).join(', ')
      throw new TypeError(`There is no option ${name}, only ${known}; directives belong in config.`)
    }
    const { accepts, wanted } = rules[name as keyof T]
    if (value !== undefined && !accepts(value)) {
      throw new TypeError(`The option ${name} must be ${wanted}, not ${inspect(value)}.`)
    }
  }
}

/** Directives on which the library relies. */
const TAKEN = new Map([
  ['port', 'startServer() has the option port'],
  ['dir', 'startServer() has the option dir'],
  ['requirepass', 'use the option password'],
])

const TAKEN_IN_CLUSTER = new Map([
  ...TAKEN,
  ['cluster-enabled', 'the option shards sets it'],
  ['cluster-port', 'each node gets a free one'],
])

/** Refuses directives that would make `port`, `url` or `dir` of a server untrue. */
export function checkDirectives(config: Directives, isCluster = false): void {
  for (const name of Object.keys(config)) {
    if (!isCluster && isOfShardProxy(name))
      throw new TypeError(`The directive ${name} needs the option shards of startAppliance().`)
    const instead = (isCluster ? TAKEN_IN_CLUSTER : TAKEN).get(lowerCase(name))
    if (instead !== undefined) throw new TypeError(`The directive ${name} cannot be in config: ${instead}.`)
  }
}

/** The lines of a configuration file, in ASCII. */
export function configText(config: Directives): string {
  const lines = Object.entries(config).flatMap(([name, value]) => {
    if (!/^\w[\w.-]*$/.test(name)) throw new TypeError(`${inspect(name)} is not the name of a directive.`)
    if (value === undefined) return []
    const list: readonly unknown[] = Array.isArray(value) ? value : [value]
    const rows = list.every(Array.isArray) ? (list as unknown[][]) : [list]
    return rows.map(row => `${[name, ...row.map(each => argument(name, each))].join(' ')}\n`)
  })
  return lines.join('')
}

function argument(name: string, value: unknown): string {
  if (typeof value === 'boolean') return value ? 'yes' : 'no'
  if (typeof value === 'string' || typeof value === 'number') return quoteIfNeeded(fromUtf8(String(value)))
  throw new TypeError(`The directive ${name} takes strings, numbers and booleans, not ${inspect(value)}.`)
}
