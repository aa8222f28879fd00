/** A job as a command line: what it prints, and what it says at Ctrl-C. */

import type { Target } from '../connect/target.ts'
import { spelled } from '../output/hints.ts'
import { print, warn, warnOnInterrupt } from '../output/output.ts'
import type { JobFlags } from './flags.ts'
import { type Operation, operate } from './operation.ts'
import { WAIT_SECONDS } from './patience.ts'

const INTERRUPTED = 'Interrupted. The servers go on with what has begun; the same command finishes it.'

/**
 * @param title the words after `holdfast`
 * @param interrupted for a job that a second run would not finish, but do again
 */
export async function runJob<T>(
  title: string,
  target: Target,
  { dryRun, wait = WAIT_SECONDS, json, quiet }: JobFlags,
  work: (op: Operation) => Promise<T>,
  interrupted: string = INTERRUPTED,
): Promise<T> {
  const say = json ? warn : (line: string): void => print(spelled(line))
  const tell = dryRun || !(quiet || json) ? say : undefined
  if (!dryRun) warnOnInterrupt(interrupted)
  const result = await operate(target, { title, dryRun, tell, waitMs: wait * 1000 }, work)
  if (dryRun) say('Nothing was changed (--dry-run).')
  return result
}
