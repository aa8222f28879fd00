/**
 * The arguments of one request, as positions in the bytes in which they arrived. Commands read the bytes
 * directly; nothing becomes a JavaScript string unless a command asks for it. One object serves a connection
 * permanently, so an argument is valid only while its command runs: copy what is needed for longer (`bytes`,
 * `clone`).
 */
import { upperCase } from '../bytes/ascii.ts'
import { copyBytes } from '../bytes/copy.ts'
import { parseDouble } from '../bytes/double.ts'
import { parseInt64, parseSafeInteger } from '../bytes/integer.ts'
import { equalBytes, latin1, writeLatin1 } from '../bytes/text.ts'

/** The keyword that a server takes this word for. */
export function keywordOf(word: string): string {
  return upperCase(word.split('\0', 1)[0]!)
}

/** Positions of the arguments of one request inside `buf`. `argc` counts the command name. */
export class Args {
  buf: Uint8Array
  argc: number
  /** Byte offset of argument i in `buf`. */
  off: Int32Array
  /** Byte length of argument i. */
  len: Int32Array
  /** The original bytes of the request, `[start, end)` of `buf`; an inline request has none (`end` = 0). */
  start: number
  end: number

  constructor(capacity = 8) {
    this.buf = EMPTY
    this.argc = 0
    this.off = new Int32Array(capacity)
    this.len = new Int32Array(capacity)
    this.start = 0
    this.end = 0
  }

  /** Makes room for `count` arguments and keeps the existing ones. */
  reserve(count: number): void {
    if (count <= this.off.length) return
    const capacity = Math.max(count, this.off.length * 2)
    const off = new Int32Array(capacity)
    const len = new Int32Array(capacity)
    off.set(this.off.subarray(0, this.argc))
    len.set(this.len.subarray(0, this.argc))
    this.off = off
    this.len = len
  }

  /** Size of the request in bytes; without original bytes, the size of its arguments. */
  extent(): number {
    const { argc, len, start, end } = this
    if (end > start) return end - start
    let bytes = 0
    for (let i = 0; i < argc; i++) bytes += len[i]!
    return bytes
  }

  /**
   * Argument i, or its first `most` bytes, as text: one character per byte (latin1), so that any bytes can be
   * converted back.
   */
  text(i: number, most = 0x7fffffff): string {
    return latin1(this.buf, this.off[i]!, Math.min(this.len[i]!, most))
  }

  /** A copy of argument i's bytes. */
  bytes(i: number): Uint8Array {
    const off = this.off[i]!
    const copy = Buffer.allocUnsafeSlow(this.len[i]!)
    copy.set(this.buf.subarray(off, off + copy.length))
    return copy
  }

  /** Argument i's bytes in place; valid only while the command runs. */
  view(i: number): Uint8Array {
    const off = this.off[i]!
    return this.buf.subarray(off, off + this.len[i]!)
  }

  /**
   * Whether argument i is the ASCII word `upper`, ignoring case. `upper` is written in capitals.
   *
   * A keyword ends at a zero byte, as in Redis and Valkey, which compare it as a C string; valkey-cli relies
   * on that. Commands and the code that finds their keys for ACL must agree, so both use this or `keyword`.
   */
  is(i: number, upper: string): boolean {
    const n = upper.length
    const length = this.len[i]!
    if (length < n) return false
    const buf = this.buf
    const off = this.off[i]!
    if (length > n && buf[off + n] !== 0) return false
    for (let k = 0; k < n; k++) {
      let c = buf[off + k]!
      if (c >= 97 && c <= 122) c -= 32
      if (c !== upper.charCodeAt(k)) return false
    }
    return true
  }

  /** The word that `is` takes argument i for; the beginning of it, if it is longer than any keyword. */
  keyword(i: number): string {
    const len = this.len[i]!
    if (len === 0) return ''
    const off = this.off[i]!
    const slot = (len * 37 + this.buf[off]! * 11 + this.buf[off + len - 1]!) & 255
    if (!this.is(i, recentKeywords[slot]!)) recentKeywords[slot] = keywordOf(this.text(i, KEYWORD_MAX))
    return recentKeywords[slot]!
  }

  /** Whether arguments i and k have the same bytes. */
  same(i: number, k: number): boolean {
    const { buf, off, len } = this
    return equalBytes(buf, off[i]!, len[i]!, buf, off[k]!, len[k]!)
  }

  /** Argument i as an integer in canonical form; NaN when it is not one, or outside +-2^53. */
  integer(i: number): number {
    return parseSafeInteger(this.buf, this.off[i]!, this.len[i]!)
  }

  /** Argument i as a signed 64-bit integer in canonical form, or null. */
  int64(i: number): bigint | null {
    return parseInt64(this.buf, this.off[i]!, this.len[i]!)
  }

  /** `int64` as a number, which is rounded beyond 2^53; NaN when it is none. */
  long(i: number): number {
    const small = this.integer(i)
    return Number.isNaN(small) ? Number(this.int64(i) ?? Number.NaN) : small
  }

  /** Argument i as a double; NaN when it is none. */
  double(i: number): number {
    return parseDouble(this.buf, this.off[i]!, this.len[i]!)
  }

  /** A copy with its own bytes, for queued and blocked commands. */
  clone(): Args {
    const copy = new Args(Math.max(1, this.argc))
    let size = 0
    for (let i = 0; i < this.argc; i++) size += this.len[i]!
    const buf = Buffer.allocUnsafeSlow(size)
    let at = 0
    for (let i = 0; i < this.argc; i++) {
      const off = this.off[i]!
      const len = this.len[i]!
      copyBytes(this.buf, off, buf, at, len)
      copy.off[i] = at
      copy.len[i] = len
      at += len
    }
    copy.buf = buf
    copy.argc = this.argc
    return copy
  }

  /** Makes `copy` the same request, with its original bytes; these must exist, and fit into `copy.buf`. */
  copyTo(copy: Args, at = 0): Args {
    const { argc, start, end, off, len } = this
    copy.reserve(argc)
    copyBytes(this.buf, start, copy.buf, at, end - start)
    for (let i = 0; i < argc; i++) {
      copy.off[i] = at + off[i]! - start
      copy.len[i] = len[i]!
    }
    copy.argc = argc
    copy.start = at
    copy.end = at + end - start
    return copy
  }

  /**
   * The arguments from the i-th on, with the same bytes: for a command inside a command (COMMAND GETKEYS).
   */
  from(i: number): Args {
    const rest = new Args(Math.max(1, this.argc - i))
    rest.buf = this.buf
    rest.argc = this.argc - i
    rest.off.set(this.off.subarray(i, this.argc))
    rest.len.set(this.len.subarray(i, this.argc))
    return rest
  }

  /** Arguments made from values, for commands that the server makes itself; texts are latin1. */
  static of(...values: (string | Uint8Array)[]): Args {
    return Args.ofList(values)
  }

  /** `of` for any number of values: spreading 100,000 of them into a call overflows the stack. */
  static ofList(values: readonly (string | Uint8Array)[]): Args {
    const args = new Args(Math.max(1, values.length))
    let size = 0
    for (const value of values) size += value.length
    const buf = Buffer.allocUnsafe(size)
    let at = 0
    for (const value of values) {
      if (typeof value === 'string') writeLatin1(buf, at, value)
      else buf.set(value, at)
      args.off[args.argc] = at
      args.len[args.argc++] = value.length
      at += value.length
    }
    args.buf = buf
    return args
  }
}

const KEYWORD_MAX = 64
/** Clients repeat a few keywords, and comparing one is much cheaper than making its string. */
const recentKeywords: string[] = new Array<string>(256).fill('')
const EMPTY: Uint8Array = Buffer.alloc(0)
