/** What the operations on sites have in common. They may be interrupted and repeated. */
import type { Errand } from '../members/errand.ts'
import type { Seen } from '../members/look.ts'
import { nameOf, Refusal } from '../members/venue.ts'
import { Mistake } from '../mistake.ts'
import type { Site } from './look.ts'

export interface Wishes {
  readonly dryRun?: boolean | undefined
  readonly force?: boolean | undefined
  readonly ignoreClocks?: boolean | undefined
  readonly minority?: boolean | undefined
}

export interface Outcome {
  /** The target, as it was last seen. */
  readonly site: Site
  /** False if there was nothing to do. */
  readonly isChanged: boolean
}

/**
 * Sends a subcommand of SITE.
 * @throws Refusal if repeating it would not help, and another Mistake if it may
 */
export async function command(errand: Errand, server: Seen, ...words: string[]): Promise<void> {
  const error = await errand.with(server, session => session.errorOf('SITE', ...words))
  if (error === null) return
  const why = `${nameOf(server)} says: ${error.replace(/^(ERR|TRYAGAIN) |\.$/g, '')}`
  // After a failover or a change of the epoch, the next look decides.
  const isFinal = /^(ERR|NOPERM)/.test(error) && !errand.advance(why)
  throw isFinal ? new Refusal(why) : new Mistake(why)
}
