/** Makes a server the primary by hand, where the sentinels cannot: of its replicas, and for the sentinels. */
import { isIP } from 'node:net'
import { isSameServer } from '../../../shared/health/observation.ts'
import type { Info } from '../../core/connect/info.ts'
import {
  answers,
  generationOf,
  type Place,
  type Server,
  serves,
  type Watch,
} from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { replicate } from '../../core/operation/directives.ts'
import type { Operation, Step } from '../../core/operation/operation.ts'
import { nameOf, Refusal } from '../../core/operation/refusal.ts'
import { isWaiting } from '../../core/sites/pair.ts'
import { activeSite } from '../../core/sites/refusal.ts'

/** Without a sync set. After a restart the offsets may be unknown. */
export function byMostData(a: Info, b: Info): number {
  const offset = (info: Info): number =>
    (Number.isNaN(info.appliedOffset) ? info.offset : info.appliedOffset) || 0
  const byRecord = Number(b.hasRecord) - Number(a.hasRecord)
  return Number(b.keys > 0) - Number(a.keys > 0) || byRecord || offset(b) - offset(a) || b.keys - a.keys
}

/** Before anything is changed. A sentinel that knows the command misses its arguments. */
export async function refuseUnfitSentinels(op: Operation, { sentinels }: Watch): Promise<void> {
  for (const sentinel of sentinels.filter(answers)) {
    const error = await op.errorOf(sentinel, 'SENTINEL', 'RELOCATE')
    if (error?.startsWith('ERR wrong number')) continue
    if (error?.startsWith('DENIED')) throw new Refusal(`${sentinel.where} says: ${error.slice(0, -1)}`)
    const manual = 'use REPLICAOF on the servers, then SENTINEL REMOVE and MONITOR'
    throw new Refusal(`${sentinel.where} lacks SENTINEL RELOCATE, or this user may not run it; ${manual}`)
  }
}

/** By its name where the sentinels know their servers by names, else by its IP address. */
function placeOf({ address, ip }: Server, { newest }: Watch): Place {
  if ('path' in address) throw new Mistake(`${address.path} is a unix socket; name a server as host:port.`)
  return { host: isIP(newest.primary.ip ?? '') === 0 ? address.host : ip!, port: address.port }
}

export function appointment(
  op: Operation,
  watch: Watch,
  primary: Server,
  servers: readonly Server[],
): Step[] {
  const place = placeOf(primary, watch)
  const lead = { what: `Make ${primary.where} the primary.`, take: () => replicate(op, primary, null) }
  const follow = servers
    .filter(server => server !== primary)
    .map(server => ({
      what: `Let ${server.where} follow ${primary.where}.`,
      take: () => replicate(op, server, place),
    }))
  // A member of a sync set needs the replicas to call before it can be elected. Any other server may
  // refuse, and must not find them following it already.
  return generationOf(primary) > 0 ? [...follow, lead] : [lead, ...follow]
}

/** @param forgets whether the sentinels drop the servers that they cannot reach */
export function relocation(op: Operation, watch: Watch, primary: Server, forgets = false): Step[] {
  const { host, port } = placeOf(primary, watch)
  return watch.sentinels.filter(answers).map(sentinel => ({
    what: `Tell ${nameOf(sentinel)} that ${primary.where} is the primary.`,
    take: () =>
      op.ask(sentinel, 'SENTINEL', 'RELOCATE', watch.name, host, port, ...(forgets ? ['FORGET'] : [])),
  }))
}

/**
 * The wanted server, once it leads and every sentinel that answers names it; else what is lacking. It takes
 * writes then, unless it waits for the other site, which no job of this site can hasten. That is a warning.
 */
export async function serving(op: Operation, isWanted: (named: Server) => boolean): Promise<Server | string> {
  const { primary, watch } = await activeSite(op, 'This')
  if (!isWanted(primary)) return `the sentinels still name ${primary.where}`
  const { quorum, authority } = primary.info ?? {}
  const awaitsSite = quorum?.isLeader === true && isWaiting(primary)
  if (!serves(primary) && !awaitsSite)
    return `it does not lead: ${quorum?.trouble ?? (authority?.reason || 'it is down')}`
  const behind = watch.sentinels.find(({ row }) => row && !isSameServer(row, watch.newest.primary))
  if (behind !== undefined) return `${nameOf(behind)} names another primary`
  if (awaitsSite) op.warn(`${primary.where} leads, but serves nothing yet: ${authority!.reason}`)
  return primary
}
