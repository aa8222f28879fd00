/** The checks before two deployments are paired. Each throws a Refusal that names the cause. */

import type { Fields } from '../../../shared/health/fields.ts'
import { hasData, type Member, type Site } from '../../core/deployment/model.ts'
import { attempt, Refused } from '../../core/errors/failure.ts'
import { isLoopbackHost } from '../../core/io/address.ts'
import { directivesOf, failureOfCall } from '../../core/operation/directives.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { nameOf, Refusal } from '../../core/operation/refusal.ts'
import { count } from '../../core/output/output.ts'
import { answeringIn } from '../../core/sites/pair.ts'
import { STALE } from '../members/checks.ts'

/** The directives in which all servers of both sites must agree. */
const ALIKE = ['tls-replication', 'databases', 'shared-config']

interface Candidate {
  readonly server: Member
  readonly config: Fields
}

/** Each site comes with the operation that can log in there. */
export async function refuseUnlikeSites(
  standby: [Operation, Site],
  active: [Operation, Site],
): Promise<void> {
  const [ours, theirs] = [await candidatesOf(...standby), await candidatesOf(...active)]
  for (const { server } of ours) refuseData(server)
  for (const each of [...ours, ...theirs]) refuseUnlike(each, theirs[0]!)
  for (const { server } of theirs) await refuseLogin(standby[0], ours[0]!.server, server)
  for (const { server } of ours) await refuseLogin(active[0], theirs[0]!.server, server)
}

function candidatesOf(op: Operation, site: Site): Promise<Candidate[]> {
  return Promise.all(
    answeringIn(site).map(async server => {
      const name = nameOf(server)
      if (server.info!.isCluster)
        throw new Refusal(`${name} is a node of a cluster, and only deployments with sentinels can be sites`)
      const known = await attempt(op.ask<unknown[]>(server, 'COMMAND', 'INFO', 'SITE'))
      if (Array.isArray(known) && !known[0])
        throw new Refusal(`${name} runs a release that knows no sites; upgrade it first`)
      const config = await directivesOf(op, server, ...ALIKE, 'quorum-writes', 'appendonly')
      if ((config['quorum-writes'] ?? server.info!.quorumMode) === 'no')
        throw new Refusal(
          `${name} has no quorum writes, which sites need; see "holdfast quorum-writes --help"`,
        )
      if (config.appendonly !== 'yes' && !server.info!.files.hasAof)
        throw new Refusal(`${name} has no append only file, which sites need`)
      return { server, config }
    }),
  )
}

function refuseData(server: Member): void {
  const { keys, indexes } = server.info!
  if (!hasData(server) && !indexes) return
  const data = keys > 0 ? count(keys, 'key') : 'functions or indexes'
  throw new Refusal(`a new standby must be empty, and ${nameOf(server)} has ${data}`)
}

function refuseUnlike({ server, config }: Candidate, model: Candidate): void {
  const [one, other] = [nameOf(server), nameOf(model.server)]
  const name = ALIKE.find(each => config[each] && model.config[each] && config[each] !== model.config[each])
  if (name !== undefined)
    throw new Refusal(`${one} has ${name} ${config[name]}, and ${other} has ${model.config[name]}`)
  if (isLoopbackHost(server.host) !== isLoopbackHost(model.server.host))
    throw new Refusal(`${one} and ${other} must reach each other, and one of them has a loopback address`)
}

async function refuseLogin(op: Operation, caller: Member, called: Member): Promise<void> {
  const failure = await failureOfCall(op, caller, called)
  if (failure === null) return
  if (failure instanceof Refused)
    throw new Refusal(
      `${nameOf(called)} does not take the masteruser and masterauth of ${nameOf(caller)}; ` +
        'both sites need the same, which --standby-of gives to a new one. ' +
        STALE,
    )
  if (!/certificate/.test(failure.message)) throw failure
  throw new Refusal(`the sites must trust each other's certificates. ${failure.message}`)
}
