/*
 * `holdfast up --standby-of`. A new appliance gets the logins, users, shared settings and certificate of the
 * other, starts empty, and is paired. From then on the servers know their role, and the flag does nothing.
 */

import { resolve } from 'node:path'
import { SHARED_DIRECTIVES } from '../../server/config/shared-directives.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { Access, accessOf } from '../core/local/access.ts'
import { hasConfig, keptLayout, keptMode } from '../core/local/directory.ts'
import { writeLines } from '../core/local/edit-config.ts'
import type { Layout } from '../core/local/layout.ts'
import { LocalAppliance } from '../core/local/local.ts'
import { authorityOf, type TlsFlags } from '../core/local/tls.ts'
import { operate } from '../core/operation/operation.ts'
import { realPath } from '../core/output/hints.ts'
import { follow } from '../jobs/site/follow.ts'
import { targetIn } from '../jobs/site/target.ts'
import type { LoginFlags } from './logins.ts'
import { inheritAccess } from './passwords.ts'

export interface StandbyFlags extends TlsFlags, LoginFlags {
  readonly standbyOf?: string
  readonly quorumWrites?: string
}

/**
 * The appliance on which a new one is modelled; undefined without the flag, or if this one exists.
 * @throws Mistake if the two could not be paired
 */
export function modelOf(flags: StandbyFlags, dataDirectory: string, shards: number): Layout | undefined {
  const { standbyOf, quorumWrites, tls, cert } = flags
  if (standbyOf === undefined) return undefined
  if (shards > 0) throw new Mistake('A cluster cannot be a standby: only an appliance with sentinels can.')
  if (realPath(standbyOf) === (realPath(dataDirectory) ?? dataDirectory))
    throw new Mistake('--standby-of names this appliance; give the standby its own --data and ports.')
  if (keptLayout(dataDirectory).nodes.some(hasConfig)) return undefined
  activeIn(standbyOf)
  const model = keptLayout(resolve(standbyOf))
  if (quorumWrites === 'no' || keptMode(model.dataDirectory) === 'no')
    throw new Mistake('A standby and the appliance that it follows both need quorum writes.')
  if ((tls || cert !== undefined) && authorityOf(model) === undefined)
    throw new Mistake(`The appliance in ${standbyOf} has no TLS, so its standby cannot have it.`)
  const all = accessOf(model.nodes)
  const differs = (given: string | undefined, access: Access): boolean =>
    given !== undefined && given !== access.password(all)
  if (
    flags.setPassword ||
    (flags.user === undefined && differs(flags.password, all[0]!)) ||
    (flags.sentinelUser === undefined && differs(flags.sentinelPassword, all.at(-1)!))
  )
    throw new Mistake(`A standby gets the passwords of the appliance in ${standbyOf}; give it no others.`)
  return model
}

function activeIn(data: string): LocalAppliance {
  const active = data === '' ? undefined : LocalAppliance.in(data)
  // The text is not repeated, because it may be a URL with a password.
  if (active === undefined)
    throw new Mistake('--standby-of must name the data directory of another appliance.')
  if (active.isCluster) throw new Mistake(`${data} holds a cluster, which cannot have a standby.`)
  if (active.running.length === 0)
    throw new Mistake(`The appliance in ${data} must run while it gets a standby.`)
  return active
}

export function resemble({ nodes }: Layout, model: Layout): void {
  inheritAccess(nodes, model.nodes)
  const lines = new Access(model.nodes[0]!).lines.filter(
    ([name = '']) => SHARED_DIRECTIVES.has(name) || name === 'databases' || name === 'rename-command',
  )
  for (const node of nodes) if (node.kind === 'server') writeLines(node, lines)
}

/** @throws Mistake */
export async function pair(data: string, standbyOf: string, signal: AbortSignal): Promise<void> {
  const active = targetIn(activeIn(standbyOf))
  const standby = targetIn(LocalAppliance.in(data)!)
  console.log(`Copying the data of ${standbyOf} ...`)
  await operate(standby, { signal, title: 'site follow' }, op => follow(op, active))
}
