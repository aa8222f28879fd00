/** The two deployments of a growth, as a survey finds them. */
import { type Growth, readGrowth } from '../../../shared/resp/proxy-growth.ts'
import { type Cluster, type Server, type Site, serves } from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { Refusal } from '../../core/operation/refusal.ts'
import { servingCluster } from '../cluster/job.ts'

export interface Sides {
  readonly site: Site
  readonly primary: Server
  readonly cluster: Cluster
  readonly record: Growth | null
}

export async function lookAtOld(from: Operation): Promise<Omit<Sides, 'cluster'>> {
  const site = await from.site()
  const primary = site.acting
  if (primary === null || !serves(primary)) throw new Mistake('The deployment has no primary that serves.')
  if (primary.info!.quorum === null)
    throw new Refusal(
      'the deployment has no quorum writes; "holdfast config set quorum-writes durable" adds them',
    )
  const text = await askForRecord(from, primary)
  const record = readGrowth(text)
  if (record === null && text !== '') throw new Mistake(`${primary.where} answers ${text}.`)
  return { site, primary, record }
}

export async function lookAtBoth(from: Operation, to: Operation): Promise<Sides> {
  return { ...(await lookAtOld(from)), cluster: await servingCluster(to) }
}

/**
 * The reply may be an error.
 * @throws Refusal if the server knows of no growth, and so would go on serving after one
 */
export async function askForRecord(op: Operation, server: Server): Promise<string> {
  const text = await (await op.connections.session(server)).textOf('PROXY', 'GROWTH')
  if (/^ERR (syntax|unknown)/.test(text)) throw new Refusal(`${server.where} must be upgraded first`)
  if (/^NO(PERM|AUTH)/.test(text)) throw new Refusal(`${server.where} answers ${text}`)
  return text
}
