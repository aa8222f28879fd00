/**
 * What applications would notice after a switch. Commands that change users and settings reach the standby,
 * but what only a site's files say does not.
 */
import { SHARED_DIRECTIVES } from '../../../server/config/shared-directives.ts'
import { describeSkew, skewBetween } from '../../../shared/health/clocks.ts'
import type { Member, Site } from '../../core/deployment/model.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { addressText } from '../../core/io/address.ts'
import { directivesOf } from '../../core/operation/directives.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { size } from '../../core/output/output.ts'
import { answeringIn, follows, leaderOf } from '../../core/sites/pair.ts'
import { readUsers, userChanges } from '../settings/holdings.ts'

interface Difference {
  /** A clause. */
  readonly text: string
  /** It would lock applications out, let others in, or cost data. */
  readonly isGrave: boolean
}

/** Any server of the standby may become the primary. */
export async function differencesOf(op: Operation, active: Site, standby: Site): Promise<Difference[]> {
  const primary = leaderOf(active)
  const found = new Map<string, Difference>()
  if (primary === null) return []
  for (const follower of answeringIn(standby).filter(follows))
    for (const each of await compare(op, primary, follower)) found.set(each.text, each)
  return [...found.values()]
}

/** A sentence about a server of the standby whose clock is not the primary's, or null. */
export function clockDifference(active: Site, standby: Site): string | null {
  const primary = leaderOf(active)
  if (primary === null) return null
  for (const server of answeringIn(standby)) {
    const skew = skewBetween(server.info!.raw, primary.info!.raw)
    if (skew !== 0) return describeSkew(addressText(server), addressText(primary), skew)
  }
  return null
}

async function compare(op: Operation, primary: Member, follower: Member): Promise<Difference[]> {
  const read = async (server: Member) =>
    Promise.all([readUsers(await op.connections.session(server)), directivesOf(op, server, '*')])
  const answers = await attempt(Promise.all([read(primary), read(follower)]))
  if (answers instanceof Mistake) {
    const text = `the users and settings could not be compared (${answers.message.replace(/\.$/, '')})`
    return [{ text, isGrave: true }]
  }
  const [[users, settings], [itsUsers, itsSettings]] = answers
  const differences = userChanges(users, itsUsers, 'the active site').map(
    (what): Difference => ({ text: `the standby ${what}`, isGrave: true }),
  )
  if (!settings.port || !itsSettings.port)
    differences.push({ text: 'the settings cannot be compared without CONFIG', isGrave: false })
  const { used } = primary.info!.memory
  for (const [name, value] of Object.entries(settings)) {
    const its = itsSettings[name] ?? value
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
