/** `holdfast failover --to`, where the sentinels go by a record and so promote only its voters. */
import { votersOf } from '../../shared/replication/deployment.ts'
import { addressText } from '../tools/connect/address.ts'
import { isOurs } from '../tools/connect/fields.ts'
import { Errand } from './errand.ts'
import { isFedBy, lookAround, seenIn } from './look.ts'
import { sentinelsIn } from './settle.ts'
import { isAt, type Place, Refusal, type Site } from './site.ts'

/** Redis and Valkey can be no members, so on the way back to them the sentinels give up the record. */
export function makeWayFor(site: Site, place: Place): Promise<void> {
  return Errand.run(site, async errand => {
    const member = { kind: 'server', ...place } as const
    const now = await lookAround(errand, site.seeds, [member])
    const [{ record, primary }, successor, where] = [now, seenIn(now, member), addressText(place)]
    if (record === null || primary === null || !isFedBy(successor, primary)) return
    if (isOurs(successor.fields!)) {
      if (votersOf(record).some(voter => voter.id === successor.id || isAt(voter, place))) return
      throw new Refusal(`${where} is no voter; "holdfast members add ${where}" makes it one`)
    }
    for (const sentinel of sentinelsIn(now))
      await errand.ask(sentinel, 'SENTINEL', 'SET', site.name!, 'deployment-id', '')
    site.ports.warn(
      `${where} is Redis or Valkey, so the sentinels no longer go by the record of the members. ` +
        'With Holdfast as the primary, "holdfast members found" gives it back to them.',
    )
  })
}
