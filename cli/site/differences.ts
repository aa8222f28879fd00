/**
 * What applications would notice after a switch. Commands that change users and settings reach the standby,
 * but what only a site's files say does not.
 */
import { SHARED_DIRECTIVES } from '../../server/config/shared-directives.ts'
import { describeSkew, skewBetween } from '../../shared/health/clocks.ts'
import type { Errand } from '../members/errand.ts'
import type { Seen } from '../members/look.ts'
import { Mistake } from '../mistake.ts'
import { addressText } from '../tools/connect/address.ts'
import { attempt } from '../tools/failure.ts'
import { size } from '../tools/output.ts'
import { directivesLike, readUsers, userChanges } from '../tools/settings/holdings.ts'
import { follows, type Site } from './look.ts'

interface Difference {
  /** A clause. */
  readonly text: string
  /** It would lock applications out, let others in, or cost data. */
  readonly isGrave: boolean
}

/** Any server of the standby may become the primary. */
export async function differencesOf(errand: Errand, { primary }: Site, standby: Site): Promise<Difference[]> {
  const found = new Map<string, Difference>()
  if (primary === null) return []
  for (const follower of standby.answering.filter(follows))
    for (const each of await compare(errand, primary, follower)) found.set(each.text, each)
  return [...found.values()]
}

/** A sentence about a server of the standby whose clock is not the primary's, or null. */
export function clockDifference({ primary }: Site, standby: Site): string | null {
  if (primary === null) return null
  for (const server of standby.answering) {
    const skew = skewBetween(server.fields, primary.fields)
    if (skew !== 0) return describeSkew(addressText(server), addressText(primary), skew)
  }
  return null
}

async function compare(errand: Errand, primary: Seen, follower: Seen): Promise<Difference[]> {
  const read = (server: Seen) =>
    errand.with(server, each => Promise.all([readUsers(each), directivesLike('*')(each)]))
  const answers = await attempt(Promise.all([read(primary), read(follower)]))
  if (answers instanceof Mistake) {
    const text = `the users and settings could not be compared (${answers.message.replace(/\.$/, '')})`
    return [{ text, isGrave: true }]
  }
  const [[users, settings], [itsUsers, itsSettings]] = answers
  const differences = userChanges(users, itsUsers, 'the active site').map(
    (what): Difference => ({ text: `the standby ${what}`, isGrave: true }),
  )
  const used = Number(primary.fields!.used_memory)
  for (const [name, value] of settings) {
    const its = itsSettings.get(name) ?? value
    if (!SHARED_DIRECTIVES.has(name) || its === value) continue
    const isGrave = name === 'maxmemory' && Number(its) > 0 && Number(its) < used
    const active = isGrave ? `uses ${size(used)}` : `has ${value || 'none'}`
    differences.push({
      text: `the standby has ${name} ${its || '""'}, and the active site ${active}`,
      isGrave,
    })
  }
  return differences
}
