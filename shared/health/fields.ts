/** Replies that are names with values: INFO, and the lists of SENTINEL and CONFIG GET. */
import { numbered } from '../replication/numbered-fields.ts'

export type Fields = Readonly<Record<string, string | undefined>>

export function parseInfo(text: string): Fields {
  const fields: Record<string, string> = Object.create(null)
  for (const line of text.split(/[\r\n]+/)) {
    const colon = line.indexOf(':')
    if (colon > 0 && line.lastIndexOf('#', colon) < 0) fields[line.slice(0, colon)] = line.slice(colon + 1)
  }
  return fields
}

/** The value of a line of INFO such as `keys=1,expires=0`. */
export function parseParts(value: string): Fields {
  return Object.fromEntries([...value.matchAll(/([^,=]+)=([^,]*)/g)].map(([, name, part]) => [name, part]))
}

/** The lines whose names match `pattern`: its first group, and the parts of the value. */
export function linesOf(info: Fields, pattern: RegExp): [name: string, parts: Fields][] {
  return Object.keys(info)
    .filter(name => pattern.test(name))
    .map(name => [pattern.exec(name)![1]!, parseParts(info[name] ?? '')])
}

/** A reply of the form name, value, name, value. */
export function parsePairs(reply: unknown): Fields {
  const words = Array.isArray(reply) ? reply.map(String) : []
  const pairs: [string, string | undefined][] = []
  for (let at = 0; at < words.length; at += 2) pairs.push([words[at]!, words[at + 1]])
  return Object.fromEntries(pairs)
}

/** A reply that lists such replies. */
export function parseRows(reply: unknown): Fields[] {
  return Array.isArray(reply) ? reply.map(parsePairs) : []
}

/** The address in a row of SENTINEL, or in a primary's line about a replica. */
export function addressIn({ ip = '', port }: Fields): { host: string; port: number } {
  return { host: ip, port: Number(port) & 0xffff }
}

export function hasFlag({ flags = '' }: Fields, flag: string): boolean {
  return flags.split(',').includes(flag)
}

/** The replicas in a primary's INFO. One without a port is a backup in progress. */
export function listedReplicas(info: Fields): Fields[] {
  return numbered(info, 'slave')
    .map(parseParts)
    .filter(({ port }) => Number(port) > 0)
}

export function keyCount(info: Fields): number {
  return linesOf(info, /^db(\d+)$/).reduce((sum, [, { keys }]) => sum + Number(keys), 0)
}

export function isSentinel(info: Fields): boolean {
  return (info.redis_mode ?? info.server_mode) === 'sentinel'
}

/** Sentinels of some releases name only the version of Node. */
export function isOurs(info: Fields): boolean {
  return (info.holdfast_version ?? info.node_version) !== undefined
}

/** `Valkey 9.1.0`. */
export function product(info: Fields): string {
  const { holdfast_version, valkey_version, redis_version = '' } = info
  if (isOurs(info)) return holdfast_version === undefined ? 'Holdfast' : `Holdfast ${holdfast_version}`
  return valkey_version === undefined ? `Redis ${redis_version}` : `Valkey ${valkey_version}`
}
