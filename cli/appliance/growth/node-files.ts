/* What a growth to shards writes, removes and moves in the directory of an appliance. */
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { randomHex } from '../../core/io/ports.ts'
import { accessOf, type Line, sharedKeyOf, topicOf } from '../../core/local/access.ts'
import {
  keptMode,
  keptProxyPort,
  keptServers,
  writeConfigs,
  writeShards,
} from '../../core/local/directory.ts'
import { markEdited, PRIVATE, writeLines } from '../../core/local/edit-config.ts'
import { deploymentId } from '../../core/local/identity.ts'
import { BACKUPS, type Layout, layout } from '../../core/local/layout.ts'
import { PARTIAL_COVERAGE } from '../../core/local/shard-proxy.ts'
import { applyTls, wishedTls } from '../../core/local/tls.ts'
import { USUAL } from '../../core/local/wording.ts'
import { folderIn } from '../../jobs/backups/source.ts'
import { holdsCache, Spares } from '../cache.ts'
import { formedMark } from '../cluster-start.ts'
import { usualMaxmemory } from '../directives.ts'
import { stopOrphans } from '../down.ts'
import { inheritAccess } from '../passwords.ts'
import { aimProxy, writeProxyConfig } from '../proxy-setup.ts'
import { isProxyWish } from '../proxy-wishes.ts'
import { StoredSetup } from '../stored-setup.ts'
import { FORMER, type Wish, WishFiles } from './wish.ts'

/** The directives that say where a server is, or who. The nodes get all others. */
const OF_PLACE = [
  /^((tls-|control-|primary-)?port|unixsocket|deployment-id|cluster-(enabled|port))$/,
  /^(replica|slave)(of|-announce-.*|-priority)$/,
  /^(dir|include|(pid|log|acl)file|cluster-config-file|.*-state-file)$/,
]

export function layoutOf(wish: Wish, dataDirectory: string): Layout {
  const isCache = holdsCache(layout(USUAL, dataDirectory))
  return layout({ ...USUAL, ...wish }, dataDirectory, keptMode(dataDirectory), undefined, isCache)
}

export function writeNodes(plan: Layout, old: Layout, wish: Wish): void {
  const servers = accessOf(keptServers(old))
  const password = servers[0]!.password(servers)
  // Only the server that has got a shared password has it in clear.
  const model = servers.find(each => each.value('requirepass') === password) ?? servers[0]!
  const { setup } = new StoredSetup(servers)
  const hasUsualLimit =
    setup.text('maxmemory') === setup.with([usualMaxmemory(servers.length)]).text('maxmemory')
  const limits: Line[] = [
    ...(hasUsualLimit ? [usualMaxmemory(plan.nodes.length)] : []),
    ...wish.lines.filter(line => !isProxyWish(line)),
  ].slice(-1)
  const inherited = model.lines.filter(line => !OF_PLACE.some(topics => topics.test(topicOf(line))))
  const id = randomHex(8)
  writeConfigs(plan)
  for (const node of plan.nodes) {
    writeLines(node, [...inherited, PARTIAL_COVERAGE, ['deployment-id', id]])
    writeLines(node, limits)
  }
  inheritAccess(plan.nodes, [model.node])
  for (const access of accessOf(plan.nodes)) markEdited(access, limits.map(sharedKeyOf))
  const pems = wishedTls({}, old)
  if (pems !== null) applyTls(plan, plan.nodes, pems)
}

/** Only after the old primary has dropped the growth. */
export async function removeNodes(plan: Layout): Promise<void> {
  const { dataDirectory, nodes } = plan
  await stopOrphans(nodes)
  for (const node of nodes) {
    const folder = folderIn(node.directory)
    if (folder) rmSync(join(dataDirectory, BACKUPS, folder), { recursive: true, force: true })
    new Spares(dataDirectory).drop(node)
    rmSync(node.directory, { recursive: true, force: true })
  }
  rmSync(formedMark(plan), { force: true })
  new WishFiles(dataDirectory).remove()
}

/** From its first write on, the directory is that of a cluster. It may be repeated. */
export function becomeCluster(plan: Layout, wish: Wish): void {
  writeShards(plan.dataDirectory, plan.shards)
  deploymentId(plan)
  writeProxyConfig(plan, keptProxyPort(plan) ?? 0, wish.lines.filter(isProxyWish))
  aimProxy(plan, plan.nodes)
}

/** The last step. */
export async function putFormerAside(dataDirectory: string): Promise<void> {
  const { nodes } = layout(USUAL, dataDirectory)
  await stopOrphans(nodes)
  mkdirSync(join(dataDirectory, FORMER), { recursive: true, mode: PRIVATE })
  for (const node of nodes) {
    new Spares(dataDirectory).drop(node)
    if (existsSync(node.directory)) renameSync(node.directory, join(dataDirectory, FORMER, node.name))
  }
  new WishFiles(dataDirectory).remove()
}

/** At a start, if the last run has ended between `becomeCluster` and `putFormerAside`. */
export async function finishFiles(wish: Wish, dataDirectory: string): Promise<void> {
  becomeCluster(layoutOf(wish, dataDirectory), wish)
  await putFormerAside(dataDirectory)
}
