/** A library of functions, and the first line of its code: `#!lua name=mylib`. */
import { createHash } from 'node:crypto'
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { readFirstLine } from '../flags.ts'
import type { Runnable } from '../job.ts'

export interface ScriptFunction extends Runnable {
  readonly description: string | null
  readonly library: string
}

export interface Library {
  readonly name: string
  /** Includes the first line. */
  readonly code: Uint8Array
  /** Of the code. */
  readonly digest: string
  readonly functions: Map<string, ScriptFunction>
}

export function digestOf(code: Uint8Array): string {
  return createHash('sha256').update(code).digest('hex')
}

/** Memory that a library needs besides its code, as far as Lua does not count it, bytes. */
const OVERHEAD = 400

/** Libraries by name, and their functions by name in lower case. */
export class LibrarySet {
  readonly libraries: Map<string, Library> = new Map()
  readonly functions: Map<string, ScriptFunction> = new Map()
  /** Memory of the libraries in bytes, without their interpreter. */
  bytes = 0

  add(library: Library): void {
    this.bytes += library.code.length + OVERHEAD
    this.libraries.set(library.name, library)
    for (const each of library.functions.values()) this.functions.set(lowerCase(each.name), each)
  }

  delete(name: string): Library | undefined {
    const library = this.libraries.get(name)
    if (library === undefined) return undefined
    this.libraries.delete(name)
    this.bytes -= library.code.length + OVERHEAD
    for (const each of library.functions.keys()) this.functions.delete(lowerCase(each))
    return library
  }

  /** The name of a function of `library` that another library of this set also has. */
  taken(library: Library): string | null {
    for (const each of library.functions.keys()) {
      const other = this.functions.get(lowerCase(each))
      if (other !== undefined && other.library !== library.name) return each
    }
    return null
  }

  /** A new set with the same libraries. */
  copy(): LibrarySet {
    const copy = new LibrarySet()
    for (const library of this.libraries.values()) copy.add(library)
    return copy
  }
}

const NAMES =
  'names can only contain letters, numbers, or underscores(_) and must be at least one character long'
export const BAD_FUNCTION_NAME = `Function ${NAMES}`

/** Whether a library or function may have this name. */
export function isName(name: string): boolean {
  return /^[A-Za-z0-9_]+$/.test(name)
}

/** The library's name, and where its code begins; or an error text without its error code. */
export function readMetadata(code: Uint8Array): { name: string; from: number } | { error: string } {
  const line = readFirstLine(code)
  if (line === null) return { error: 'Missing library metadata' }
  if (line === 'unfinished' || line.words === null) return { error: 'Invalid library metadata' }
  const [engine, ...options] = line.words
  let name: string | null = null
  for (const option of options) {
    if (!/^name=/i.test(option)) return { error: `Invalid metadata value given: ${option}` }
    if (name !== null) return { error: 'Invalid metadata value, name argument was given multiple times' }
    name = option.slice('name='.length)
  }
  if (name === null) return { error: 'Library name was not given' }
  if (!isName(name)) return { error: `Library ${NAMES}` }
  if (lowerCase(engine!) !== '#!lua') return { error: `Engine '${engine!.slice(2)}' not found` }
  return { name, from: line.from }
}
