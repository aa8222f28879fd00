/**
 * The libraries of functions. They have an interpreter of their own, created with the first library. What
 * they keep in their variables lasts until they are loaded again, as with a new data set.
 */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import type { Clock } from '../../../shared/ports/clock.ts'
import type { Lua } from '../lua/lua.ts'
import type { Registration } from '../lua/redis/host.ts'
import type { Runner } from '../runner.ts'
import {
  BAD_FUNCTION_NAME,
  digestOf,
  isName,
  type Library,
  LibrarySet,
  readMetadata,
  type ScriptFunction,
} from './library.ts'

/** The longest time that loading a library may take, microseconds. */
const LOAD_MAX_US = 500_000

export type Policy = 'append' | 'replace' | 'flush'

const NOT_LOADING = 'redis.register_function can only be called on FUNCTION LOAD command'

export class Functions {
  /** Null until the first library. */
  interpreter: Lua | null = null
  private readonly runner: Runner
  private readonly clock: Clock
  private readonly make: () => Lua
  private set = new LibrarySet()

  constructor(runner: Runner, clock: Clock, make: () => Lua) {
    this.runner = runner
    this.clock = clock
    this.make = make
  }

  /** After each change this is another map. */
  get libraries(): ReadonlyMap<string, Library> {
    return this.set.libraries
  }

  get count(): number {
    return this.set.functions.size
  }

  /** Memory of the libraries in bytes, without their interpreter. */
  get bytes(): number {
    return this.set.bytes
  }

  /** The same on two servers with the same libraries; empty without any. */
  get digest(): string {
    const digests = [...this.set.libraries.values()].map(({ digest }) => digest).sort()
    return digests.length === 0 ? '' : digestOf(Buffer.from(digests.join())).slice(0, 16)
  }

  /** The code of each library, for files and full syncs. */
  codes(): Uint8Array[] {
    return [...this.set.libraries.values()].map(library => library.code)
  }

  /** The function with this name, in any case. */
  find(name: string): ScriptFunction | undefined {
    return this.set.functions.get(lowerCase(name))
  }

  /** FUNCTION LOAD: returns an error text, or null. */
  load(code: Uint8Array, replace: boolean): string | null {
    const library = this.compile(code, replace ? null : this.set)
    if ('error' in library) return library.error
    const next = this.set.copy()
    next.delete(library.name)
    const taken = next.taken(library)
    if (taken !== null) {
      this.release(library)
      return `Function ${taken} already exists`
    }
    const old = this.set.libraries.get(library.name)
    next.add(library)
    this.set = next
    if (old !== undefined) this.release(old)
    return null
  }

  delete(name: string): boolean {
    if (!this.set.libraries.has(name)) return false
    this.set = this.set.copy()
    this.release(this.set.delete(name)!)
    return true
  }

  /** Removes all libraries and their interpreter. */
  flush(): void {
    this.set = new LibrarySet()
    this.interpreter = null
  }

  /** Adds all of these libraries, or none: then returns an error text. */
  take(codes: Uint8Array[], policy: Policy): string | null {
    if (codes.length === 0) {
      if (policy === 'flush') this.flush()
      return null
    }
    const next = policy === 'flush' ? new LibrarySet() : this.set.copy()
    const fresh: Library[] = []
    const gone: Library[] = policy === 'flush' ? [...this.set.libraries.values()] : []
    const added = new LibrarySet()
    const fail = (error: string): string => {
      for (const library of fresh) this.release(library)
      return error
    }
    for (const code of codes) {
      const library = this.compile(code, null)
      if ('error' in library) return fail(library.error)
      fresh.push(library)
      const there = next.libraries.get(library.name)
      if (added.libraries.has(library.name) || (there !== undefined && policy === 'append')) {
        return fail(`Library ${library.name} already exists`)
      }
      if (there !== undefined) gone.push(there)
      added.add(library)
    }
    for (const library of fresh) next.delete(library.name)
    for (const library of fresh) {
      const taken = next.taken(library)
      if (taken !== null) return fail(`Function ${taken} already exists`)
      next.add(library)
    }
    this.set = next
    for (const library of gone) this.release(library)
    return null
  }

  /** Creates a separate set of functions, for a data set that is being loaded. */
  beside(): Functions {
    return new Functions(this.runner, this.clock, this.make)
  }

  /** Replaces the libraries by those of `other`; null: none. */
  adopt(other: Functions | null): void {
    this.set = other?.set ?? new LibrarySet()
    this.interpreter = other?.interpreter ?? null
  }

  private release(library: Library): void {
    for (const { code } of library.functions.values()) this.interpreter!.forget(code)
  }

  /**
   * Runs the code of a library, which registers its functions. `among`: the libraries whose names are taken.
   */
  private compile(code: Uint8Array, among: LibrarySet | null): Library | { error: string } {
    const metadata = readMetadata(code)
    if ('error' in metadata) return metadata
    const { name, from } = metadata
    if (among?.libraries.has(name)) return { error: `Library '${name}' already exists` }
    this.interpreter ??= this.make()
    const library: Library = { name, code, digest: digestOf(code), functions: new Map() }
    const error = this.execute(this.interpreter, library, code.subarray(from))
    if (error === null && library.functions.size > 0) return library
    this.release(library)
    return { error: error ?? 'No functions registered' }
  }

  private execute(lua: Lua, library: Library, code: Uint8Array): string | null {
    const { runner, clock } = this
    const main = lua.compile(code)
    if (typeof main === 'string') return `Error compiling function: ${main}`
    // The time begins with the first look, which follows the translation of a long library.
    let start: number | undefined
    runner.onLook = () => {
      const now = clock.monotonicUs()
      start ??= now
      return now - start >= LOAD_MAX_US
    }
    runner.register = what => register(library, what)
    const error = lua.load(main)
    runner.register = () => NOT_LOADING
    if (error === null) return null
    // Valkey's reply, since Redis blames the name of the library.
    return error === `ERR ${BAD_FUNCTION_NAME}` ? BAD_FUNCTION_NAME : `Error registering functions: ${error}`
  }
}

/** Adds a function to a library; returns why that is impossible, or null. */
function register(library: Library, what: Registration): string | null {
  const { name, description, flags, callback } = what
  if (!isName(name)) return BAD_FUNCTION_NAME
  if (library.functions.has(name)) return 'Function already exists in the library'
  library.functions.set(name, { name, description, flags, code: callback, library: library.name })
  return null
}
