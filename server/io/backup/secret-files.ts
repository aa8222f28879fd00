/** The files with the secrets of a store. No message repeats any of their content. */
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { trim, upperCase } from '../../../shared/bytes/ascii.ts'
import { plainText, saysNothing } from '../../../shared/config/edited-text.ts'
import { systemReason } from '../../../shared/io/disk/config-files.ts'
import { StoreError } from '../../backup/store.ts'

const FILE_BYTES_MAX = 64 * 1024
const KEY_LENGTH_MIN = 32
const NAMES = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'] as const

export interface Credentials {
  readonly accessKey: string
  readonly secretKey: string
  readonly sessionToken: string
}

function reading<T>(path: string, read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw new StoreError(`Cannot read ${path}: ${systemReason(error)}`)
  }
}

function linesOf(path: string): string[] {
  const stat = reading(path, () => statSync(path))
  if (!stat.isFile() || stat.size > FILE_BYTES_MAX)
    throw new StoreError(`${path} is not a file of at most 64 KiB`)
  return plainText(reading(path, () => readFileSync(path, 'latin1')))
    .split('\n')
    .map(line => trim(line))
}

/** One on each line. */
export function readKeys(path: string): string[] {
  const keys = linesOf(path).filter(line => !saysNothing(line))
  if (keys.length > 0 && keys.every(key => key.length >= KEY_LENGTH_MIN && /^[ -~]+$/.test(key))) return keys
  throw new StoreError(
    `${path} must have a key of at least ${KEY_LENGTH_MIN} ASCII characters on each line; ` +
      'make one with: openssl rand -hex 32',
  )
}

/** Whether it can stand in a header. */
export function isToken(value: unknown): value is string {
  return typeof value === 'string' && /^[ -~]+$/.test(value)
}

export function readToken(path: string): string {
  const [token, ...more] = linesOf(path).filter(Boolean)
  if (isToken(token) && more.length === 0) return token
  throw new StoreError(`${path} must have a token, as one line of ASCII`)
}

/** From lines `name = value`, or from a directory with a file for each name, such as a mounted Secret. */
export function readCredentials(path: string): Credentials {
  const isDirectory = reading(path, () => statSync(path)).isDirectory()
  const values = isDirectory ? filesIn(path) : profileIn(path)
  const [accessKey = '', secretKey = '', sessionToken = ''] = NAMES.map(name => values.get(name))
  if (accessKey === '' || secretKey === '')
    throw new StoreError(`${path} must have ${NAMES[0]} and ${NAMES[1]}`)
  const odd = NAMES.find(name => /[^!-~]/.test(values.get(name) ?? ''))
  if (odd !== undefined) throw new StoreError(`${odd} in ${path} has a space or a character beyond ASCII`)
  return { accessKey, secretKey, sessionToken }
}

function filesIn(directory: string): Map<string, string> {
  const exists = (path: string): unknown => reading(path, () => statSync(path, { throwIfNoEntry: false }))
  const present = NAMES.filter(name => exists(join(directory, name)))
  return new Map(present.map(name => [name, linesOf(join(directory, name))[0]!]))
}

/** The section `[default]`, or the only one. A comment may follow a heading, or a value after a blank. */
function profileIn(path: string): Map<string, string> {
  const profiles = new Map<string, Map<string, string>>()
  let profile = 'default'
  for (const [at, line] of linesOf(path).entries()) {
    if (line.startsWith('[')) {
      const heading = /^\[([^\]]*)\]/.exec(line)?.[1]
      if (heading === undefined)
        throw new StoreError(`Line ${at + 1} of ${path} begins with [ and lacks the ]`)
      profile = trim(heading).replace(/^profile[ \t]+/, '')
    }
    const [, name, , value] =
      /^(?:export +)?(\w+)[ \t]*=[ \t]*(["']?)(.*?)\2(?:[ \t]+[#;].*)?$/.exec(line) ?? []
    if (name !== undefined) profiles.getOrInsert(profile, new Map()).set(upperCase(name), value!)
  }
  if (profiles.size > 1 && !profiles.has('default'))
    throw new StoreError(`${path} has several profiles, and none is [default]`)
  return profiles.get('default') ?? [...profiles.values()][0] ?? new Map()
}
