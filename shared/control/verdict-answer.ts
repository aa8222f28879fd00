/** A verdict as the API answers it. */
import type { Verdict } from '../health/verdict.ts'
import { flag, list, orNull, shape, text } from './answers.ts'

export const VERDICT: object = shape({
  status: { type: 'string', enum: ['healthy', 'warning', 'critical'] },
  title: { ...text, description: 'The cause of the worst problem.' },
  takes_writes: flag,
  problems: list(shape({ severity: text, code: text, address: orNull(text), message: text })),
})

export function verdictAnswer({ takesWrites, ...verdict }: Verdict): object {
  return { ...verdict, takes_writes: takesWrites }
}
