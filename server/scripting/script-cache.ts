/**
 * The scripts that a server knows, by digest. Scripts that came only with EVAL are kept while they are among
 * the 500 most recently used (as in Redis 7.4), because clients that write values into their scripts would
 * otherwise fill the memory. SCRIPT LOAD keeps a script permanently.
 */
import { lowerCase } from '../../shared/bytes/ascii.ts'
import { sameBytes } from '../../shared/bytes/copy.ts'
import { sha1Into } from '../../shared/bytes/sha1.ts'
import { latin1 } from '../../shared/bytes/text.ts'
import { type Viewed, withView } from '../../shared/bytes/view.ts'
import type { Args } from '../../shared/resp/args.ts'
import { readShebang } from './flags.ts'
import type { Runnable } from './job.ts'
import type { Lua } from './lua/lua.ts'

export interface Script extends Runnable {
  /** The digest `name`: 40 lower-case hexadecimal digits. */
  readonly digits: Viewed
  /** Includes the first line. */
  readonly body: Uint8Array
  readonly lua: Lua
  /** Whether it came with SCRIPT LOAD. */
  loaded: boolean
}

const EVALUATED_MAX = 500
/** Memory that a script needs besides its text, as far as Lua does not count it, bytes. */
const OVERHEAD = 200
export const DIGEST_LENGTH = 40
const digest = Buffer.alloc(20)
/** Number of slots for scripts recently found by digest. */
const RECENT = 64

export class ScriptCache {
  /** How many scripts have been evicted for new ones since the statistics began. */
  evicted = 0
  /** Size of the texts and their overhead outside Lua, in bytes. */
  bytes = 0
  /** May add the script with a digest that is asked for. */
  onMiss: (sha: string) => Script | undefined = () => undefined
  private readonly scripts = new Map<string, Script>()
  /** The scripts that came only with EVAL, the least recently used first. */
  private readonly evaluated = new Map<string, Script>()
  /** Indexed by some letters of the digest. */
  private readonly recent: (Script | null)[]
  /** The last script that was found by its text. */
  private last: Script | null = null
  /** The most recently used script in `evaluated`. */
  private latest: Script | null = null

  constructor() {
    this.recent = new Array<Script | null>(RECENT).fill(null)
  }

  get size(): number {
    return this.scripts.size
  }

  /** The script whose digest is argument i, in any case. */
  get({ buf, off, len }: Args, i: number): Script | undefined {
    if (len[i] !== DIGEST_LENGTH) return undefined
    const at = off[i]!
    const place = (buf[at]! * 31 + buf[at + 1]! * 7 + buf[at + 2]!) % RECENT
    const recent = this.recent[place]!
    if (recent !== null && sameBytes(recent.digits, 0, buf, at, DIGEST_LENGTH)) {
      this.use(recent)
      return recent
    }
    const script = this.peek(lowerCase(latin1(buf, at, DIGEST_LENGTH)))
    if (script === undefined) return undefined
    this.recent[place] = script
    this.use(script)
    return script
  }

  /** The script with this digest; does not count as a use. */
  peek(sha: string): Script | undefined {
    return this.scripts.get(sha) ?? this.onMiss(sha)
  }

  /** The script with the text `buf[off, off + length)`, or null; then also its digest. */
  find(buf: Uint8Array, off: number, length: number): Script | string {
    const { last } = this
    if (last !== null && last.body.length === length && same(last.body, buf, off)) {
      this.use(last)
      return last
    }
    const sha = digestOf(buf, off, length)
    const script = this.scripts.get(sha)
    if (script === undefined) return sha
    this.use(script)
    this.last = script
    return script
  }

  /** Moves the script to the end of the order. */
  private use(script: Script): void {
    if (script.loaded || script === this.latest) return
    this.evaluated.delete(script.name)
    this.evaluated.set(script.name, script)
    this.latest = script
  }

  /** Compiles and stores a script; returns an error text when that fails. */
  add(sha: string, body: Uint8Array, loaded: boolean, lua: Lua): Script | string {
    const shebang = readShebang(body)
    if (typeof shebang === 'string') return shebang
    const code = lua.compile(body.subarray(shebang.from))
    if (typeof code === 'string') return `ERR Error compiling script (new function): ${code}`
    const digits = withView(Buffer.from(sha, 'latin1'))
    const script = { name: sha, digits, body, flags: shebang.flags, code, lua, loaded }
    this.scripts.set(sha, script)
    this.bytes += body.length + OVERHEAD
    if (!loaded) {
      this.use(script)
      if (this.evaluated.size > EVALUATED_MAX) this.evict()
    }
    return script
  }

  /** Keeps the script permanently. */
  keep(script: Script): void {
    script.loaded = true
    this.evaluated.delete(script.name)
  }

  private evict(): void {
    for (const script of this.evaluated.values()) {
      this.evaluated.delete(script.name)
      this.scripts.delete(script.name)
      this.recent.fill(null)
      if (this.last === script) this.last = null
      if (this.latest === script) this.latest = null
      this.bytes -= script.body.length + OVERHEAD
      script.lua.forget(script.code)
      this.evicted++
      return
    }
  }

  /** Removes all scripts. */
  clear(): void {
    this.scripts.clear()
    this.evaluated.clear()
    this.recent.fill(null)
    this.last = null
    this.latest = null
    this.bytes = 0
  }
}

export function digestOf(buf: Uint8Array, off: number, length: number): string {
  sha1Into(digest, 0, buf, off, off + length)
  return digest.toString('hex')
}

function same(body: Uint8Array, buf: Uint8Array, off: number): boolean {
  return (body as Buffer).compare(buf, off, off + body.length) === 0
}
