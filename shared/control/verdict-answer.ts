/** A verdict as the API answers it. */
import type { Outlook } from '../health/roster.ts'
import type { Verdict } from '../health/verdict.ts'
import { flag, integer, list, number, orNull, shape, text } from './answers.ts'

const PROBLEM = { severity: text, code: text, address: orNull(text), message: text, remedy: text }
const PROBLEMS = list(shape(PROBLEM))

const JUDGED = {
  status: { type: 'string', enum: ['healthy', 'warning', 'critical'] },
  title: { ...text, description: 'The cause of the worst problem.' },
  takes_writes: flag,
  problems: PROBLEMS,
  causes: list(shape({ ...PROBLEM, effects: PROBLEMS })),
  notes: PROBLEMS,
}

export const VERDICT: object = shape(JUDGED)

/** That on a deployment or a cluster. */
export const WHOLE_VERDICT: object = shape(
  {
    ...JUDGED,
    members: list(
      shape(
        {
          kind: text,
          address: text,
          machine: text,
          role: orNull(text),
          listed: flag,
          drained: flag,
          state: text,
        },
        { zone: text, version: text, url: text },
      ),
    ),
    resilience: orNull(
      shape(
        {
          tolerated: { ...integer, description: 'How many machines may fail together now.' },
          planned: { ...integer, description: 'The same if every member worked.' },
          lacks: list(text),
          machines: list(shape({ name: text, lacks: list(text) })),
        },
        { zones: list(shape({ name: text, lacks: list(text) })) },
      ),
    ),
  },
  {
    needs_password: { ...flag, description: 'The servers demand one of applications.' },
    site: shape({
      role: text,
      epoch: integer,
      partner: text,
      lag: orNull(shape({ seconds: number, bytes: integer })),
    }),
  },
)

export function verdictAnswer({
  takesWrites,
  needsPassword,
  ...verdict
}: Verdict & Partial<Outlook>): object {
  return { ...verdict, takes_writes: takesWrites, needs_password: needsPassword }
}
