/** The numbers and words in a request about a filter or sketch. What is wrong is thrown as a Refusal. */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors, wrongArity } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { hasLimits } from '../has-limits.ts'
import { Refusal } from './sketch-command.ts'

/** An integer of 64 bits, rounded beyond 2^53. */
export function integerAt(args: Args, i: number, error: string): number {
  const n = args.long(i)
  if (Number.isNaN(n)) throw new Refusal(error)
  return n
}

export function within(n: number, least: number, most: number, error: string): number {
  if (n < least || n > most) throw new Refusal(error)
  return n
}

/** `integerAt` and `within`, with one error for both. */
export function integerWithin(args: Args, i: number, least: number, most: number, error: string): number {
  return within(integerAt(args, i, error), least, most, error)
}

export function doubleAt(args: Args, i: number, error: string): number {
  const n = args.double(i)
  if (Number.isNaN(n)) throw new Refusal(error)
  return n
}

/** Between 0 and 1, and neither. */
export function fraction(n: number, error: string): number {
  if (n <= 0 || n >= 1) throw new Refusal(error)
  return n
}

export function badArity(args: Args): Refusal {
  return new Refusal(wrongArity(lowerCase(args.keyword(0))))
}

/** The position of the value of the option at argument i. */
export function valueAfter(args: Args, i: number): number {
  if (i + 1 === args.argc) throw badArity(args)
  return i + 1
}

/** Refuses a word that is no option. Redis passes over it, so its log may have one. */
export function strayWord(ctx: ServerContext): void {
  if (hasLimits(ctx)) throw new Refusal(errors.syntax)
}

/**
 * Letter n of argument i as a capital, or ''. Redis knows the options of BF.INSERT and CF.INSERT by those.
 */
export function letterAt(args: Args, i: number, n: number): string {
  return n < args.len[i]! ? String.fromCharCode(args.buf[args.off[i]! + n]! & ~0x20) : ''
}
