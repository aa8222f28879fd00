/*
 * The `deployment-id` of an appliance. A directory of an earlier release starts without one, exactly as it
 * did then, and gets it when it is healthy.
 */

import { randomBytes } from 'node:crypto'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { trim } from '../../../shared/bytes/ascii.ts'
import { existsChecked } from '../../../shared/io/disk/checked-files.ts'
import { readEdited } from '../../../shared/io/disk/config-files.ts'
import type { DeploymentRecord } from '../../../shared/replication/deployment.ts'
import { readSiteRecord, supersedes } from '../../../shared/replication/sites.ts'
import { Access } from './access.ts'
import { writeLines } from './edit-config.ts'
import { type Layout, masterName, type Node, proxyIn } from './layout.ts'

/** The servers' state is bound to the ID, so it must outlast the loss of their configuration. */
const ID_FILE = 'deployment-id'

function idOf(node: Node): string {
  return new Access(node).value(node.kind === 'server' ? 'deployment-id' : 'sentinel deployment-id')
}

export function configuredId({ nodes }: Layout): string | undefined {
  return nodes.map(idOf).find(Boolean)
}

/** The first call for a directory makes it up. */
export function deploymentId(plan: Layout, isNew = false): string {
  const path = join(plan.dataDirectory, ID_FILE)
  const kept = existsSync(path) ? trim(readEdited(path)) : ''
  const id = (isNew ? '' : (configuredId(plan) ?? kept)) || randomBytes(8).toString('hex')
  if (id !== kept) writeFileSync(path, `${id}\n`)
  return id
}

/** The other site, as the sentinels have last saved it; null without one. */
export function keptPartner(nodes: readonly Node[]): DeploymentRecord | null {
  const sentinels = nodes.filter(({ kind }) => kind === 'sentinel')
  const [pair] = sentinels
    .flatMap(node => readSiteRecord(new Access(node).value('sentinel known-site')) ?? [])
    .sort((a, b) => (supersedes(a, b) ? -1 : 1))
  if (!pair?.standby) return null
  const id = sentinels.map(idOf).find(Boolean)
  return pair.active.id === id ? pair.standby : pair.standby.id === id ? pair.active : null
}

function hasState(node: Node): boolean {
  return existsChecked(new Access(node).dataPath('quorum-state-file', 'quorum.state'))
}

/**
 * If no server has its state, a new deployment begins. The old record, which the sentinels or a backup may
 * still have, then binds nobody. One of two sites keeps its ID, because the other has the data.
 * @param fresh the nodes whose files have just been written
 */
export function applyIdentity(plan: Layout, fresh: readonly Node[]): void {
  if (fresh.length < plan.nodes.length && configuredId(plan) === undefined) return
  const isNew = !plan.nodes.some(hasState) && keptPartner(plan.nodes) === null
  const id = deploymentId(plan, isNew)
  for (const node of plan.nodes.filter(each => isNew || idOf(each) === ''))
    writeLines(node, [
      node.kind === 'server' ? ['deployment-id', id] : ['sentinel', 'deployment-id', masterName, id],
    ])
}

/** Just before its start, because the nodes may have got their ID in this run. */
export function identifyProxy(plan: Layout): void {
  const id = configuredId(plan)
  if (id !== undefined) writeLines(proxyIn(plan.dataDirectory), [['deployment-id', id]])
}
