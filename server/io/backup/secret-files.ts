/** The files with the secrets of a store. No message repeats any of their content. */
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'ini'
import { trim, upperCase } from '../../../shared/bytes/ascii.ts'
import { plainText, saysNothing, unreadableText } from '../../../shared/config/edited-text.ts'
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
  const text = plainText(reading(path, () => readFileSync(path, 'latin1')))
  const unreadable = unreadableText(text)
  if (unreadable !== null) throw new StoreError(`${path}: ${unreadable}`)
  return text.split('\n').map(line => trim(line))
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

/** The section `[default]`, the only one, or else the lines outside any. A line may begin with `export`. */
function profileIn(path: string): Map<string, string> {
  const lines = linesOf(path)
  // The parser would give the values after such a line to the section before it.
  const odd = lines.findIndex(line => line.startsWith('[') && !line.endsWith(']'))
  if (odd >= 0) throw new StoreError(`Line ${odd + 1} of ${path} begins with [ and does not end with ]`)
  const file = parse(lines.join('\n'))
  const sections = Object.values(file).filter(each => typeof each === 'object')
  const usual =
    file.default ?? file['profile default'] ?? (sections.length > 1 ? null : (sections[0] ?? file))
  if (usual === null) throw new StoreError(`${path} has several profiles, and none is [default]`)
  return new Map(
    Object.entries(usual).map(([name, value]) => [upperCase(name.replace(/^export +/, '')), String(value)]),
  )
}
