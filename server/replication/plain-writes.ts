/**
 * Tells from the lengths and the names alone whether a piece of the stream may be logged before it is applied
 * (`late-apply.ts`). It must have whole commands and transactions that only write keys, and that this server
 * knows: a file with an unknown command could not be loaded.
 */
import { type CommandEntry, flagBit } from '../../shared/command/entry.ts'
import type { CommandTable } from '../../shared/command/table.ts'
import { Args } from '../../shared/resp/args.ts'
import { controlKind } from '../log/control-records.ts'

const [LF, CR, DOLLAR, STAR, ZERO] = [10, 13, 36, 42, 48]
/** No length in a short read has more. */
const DIGITS_MAX = 4

export class PlainWrites {
  private readonly commands: CommandTable
  /** Has the first two words of a command. */
  private readonly args = new Args()
  private at = 0

  constructor(commands: CommandTable) {
    this.commands = commands
    this.args.reserve(2)
  }

  areWhole(bytes: Uint8Array, n: number): boolean {
    const { args } = this
    let inTransaction = false
    args.buf = bytes
    for (this.at = 0; this.at < n;) {
      const entry = this.passCommand(bytes, n) ? this.commands.find(args) : null
      if (entry === null || !entry.takes(args.argc)) return false
      if (entry.name === (inTransaction ? 'exec' : 'multi')) inTransaction = !inTransaction
      else if (entry.name === 'ping' ? !isOfReplies(args) : !writesKeys(entry)) return false
    }
    return !inTransaction
  }

  /** False if it is incomplete or malformed. */
  private passCommand(bytes: Uint8Array, n: number): boolean {
    const { args } = this
    args.argc = this.passLine(bytes, n, STAR)
    for (let i = 0; i < args.argc; i++) {
      const length = this.passLine(bytes, n, DOLLAR)
      const end = this.at + length
      if (length < 0 || end + 2 > n || bytes[end] !== CR || bytes[end + 1] !== LF) return false
      if (i < 2) {
        args.off[i] = this.at
        args.len[i] = length
      }
      this.at = end + 2
    }
    return args.argc > 0 && args.len[0]! > 0
  }

  /** Returns the number after that first byte, or -1. */
  private passLine(bytes: Uint8Array, n: number, first: number): number {
    const start = this.at + 1
    let number = 0
    let at = start
    for (; at < n && bytes[at] !== CR; at++) {
      const digit = bytes[at]! - ZERO
      if (digit < 0 || digit > 9 || at - start === DIGITS_MAX || (number === 0 && at > start)) return -1
      number = 10 * number + digit
    }
    this.at = at + 2
    return at > start && this.at <= n && bytes[start - 1] === first && bytes[at + 1] === LF ? number : -1
  }
}

function writesKeys({ flags, keys, run, subcommands }: CommandEntry): boolean {
  return (flags & flagBit.write) !== 0 && keys.any && run !== null && subcommands === null
}

function isOfReplies(args: Args): boolean {
  const kind = controlKind(args)
  return kind === 'proxy' || kind === 'reply'
}
