/** How a tool ends. Whatever keeps it from its work is a Mistake, with exit code 1. */
import { systemReason } from '../../../shared/io/disk/config-files.ts'
import { Mistake } from './mistake.ts'

export const exitCodes = {
  ok: 0,
  failed: 1,
  /** `status` or `check` did its work, and has found problems. */
  problems: 2,
} as const

/** A server has answered, but not with what was asked: it runs, and its state is unknown. */
export class Refused extends Mistake {
  readonly isRefusal = true
}

/** Runs `act`; an error of the operating system becomes "Cannot <what>: <reason>." */
export function orCannot<T>(what: string, act: () => T): T {
  try {
    return act()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).errno === undefined) throw error
    throw new Mistake(`Cannot ${what}: ${systemReason(error)}.`)
  }
}

/** The result of `work`, or its Mistake as a value. */
export async function attempt<T>(work: Promise<T>): Promise<T | Mistake> {
  try {
    return await work
  } catch (error) {
    if (error instanceof Mistake) return error
    throw error
  }
}

/** Ends a text from elsewhere with exactly one full stop. */
export function sentence(text: string): string {
  return `${text.replace(/[. \r\n]+$/, '')}.`
}
