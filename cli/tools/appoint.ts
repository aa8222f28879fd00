/** Makes a server the primary by hand, where the sentinels cannot: of its replicas, and for the sentinels. */
import { isIP } from 'node:net'
import { answerOf } from '../../shared/health/observation.ts'
import { Mistake } from '../mistake.ts'
import { type Fields, keyCount } from './connect/fields.ts'
import { Session } from './connect/session.ts'
import type { Target } from './connect/target.ts'
import { attempt } from './failure.ts'
import type { Asked, Survey } from './status/survey.ts'

type Server = Asked<Fields>

/** Without a sync set. After a restart the offsets may be unknown. */
export function byMostData(a: Fields, b: Fields): number {
  const offset = (info: Fields): number => Number(info.slave_repl_offset ?? info.master_repl_offset) || 0
  const [ofA, ofB] = [keyCount(a), keyCount(b)]
  const byRecord = Number(b.deployment_record !== undefined) - Number(a.deployment_record !== undefined)
  return Number(ofB > 0) - Number(ofA > 0) || byRecord || offset(b) - offset(a) || ofB - ofA
}

/** Before anything is changed. A sentinel that knows the command misses its arguments. */
export async function refuseUnfitSentinels({ sentinels }: Survey, target: Target): Promise<void> {
  for (const { address, where } of sentinels.filter(answerOf)) {
    const error = await Session.with(address, 'sentinel', target, each =>
      each.errorOf('SENTINEL', 'RELOCATE'),
    )
    if (error?.startsWith('ERR wrong number')) continue
    const manual = 'use REPLICAOF on the servers, then SENTINEL REMOVE and MONITOR'
    throw new Mistake(
      `Nothing was changed: ${where} lacks SENTINEL RELOCATE, or this user may not run it; ${manual}.`,
    )
  }
}

/** By its name where the sentinels know their servers by names, else by its IP address. */
async function placeOf({ address }: Server, { newest }: Survey, target: Target): Promise<[string, string]> {
  if ('path' in address) throw new Mistake(`${address.path} is a unix socket; name a server as host:port.`)
  const usesNames = isIP(newest.primary.ip ?? '') === 0
  const host = usesNames ? address.host : await Session.with(address, 'server', target, async s => s.remoteIp)
  return [host, String(address.port)]
}

/** The replicas come first: a member of a sync set needs them to call before it can be elected. */
export async function appointAmong(
  servers: readonly Server[],
  primary: Server,
  survey: Survey,
  target: Target,
): Promise<void> {
  const place = await placeOf(primary, survey, target)
  const tell = ({ address }: Server, words: string[]) =>
    Session.with(address, 'server', target, async session => {
      await session.ask('REPLICAOF', ...words)
      // It may have no file.
      await attempt(session.ask('CONFIG', 'REWRITE'))
    })
  const isMember = Number(answerOf(primary)!.quorum_generation) > 0
  // A refusal must not find the others following it already.
  if (!isMember) await tell(primary, ['NO', 'ONE'])
  for (const server of servers) if (server !== primary && answerOf(server) !== null) await tell(server, place)
  if (isMember) await tell(primary, ['NO', 'ONE'])
}

/** @param forgets whether the sentinels drop the servers that they cannot reach */
export async function tellSentinels(
  primary: Server,
  survey: Survey,
  target: Target,
  forgets = false,
): Promise<void> {
  const words = [survey.name, ...(await placeOf(primary, survey, target)), ...(forgets ? ['FORGET'] : [])]
  for (const { address } of survey.sentinels.filter(answerOf)) {
    await Session.with(address, 'sentinel', target, session => session.ask('SENTINEL', 'RELOCATE', ...words))
  }
}
