/* The jobs of the manual, by name. Each first does what it needs, so any job can follow any other. */
import type { Operator } from '../operator.ts'
import type { Variant } from '../plan.ts'
import type { Scene, Site } from '../scene.ts'
import * as certificates from './certificates.ts'
import * as data from './data.ts'
import * as hosts from './hosts.ts'
import * as settings from './settings.ts'
import * as shards from './shards.ts'
import * as sites from './sites.ts'

/** @param site for a job that either site can have */
export type Job = (scene: Scene, operator: Operator, site: Site) => Promise<void>

export type Jobs = Readonly<Record<string, Job>>

const COMMON: Jobs = {
  replace: hosts.replaceHost,
  'replace-dead': hosts.replaceDeadHost,
  reinstall: hosts.reinstallHost,
  drain: hosts.maintainHost,
  'drain-too-many': hosts.drainTooMany,
  restart: hosts.restartInTurn,
  config: settings.setConfig,
  'revert-config': settings.revertConfig,
  user: settings.setUser,
  'delete-user': settings.deleteUser,
  'quorum-writes': settings.switchQuorumWrites,
  'begin-rotation': settings.beginRotation,
  rotate: settings.rotatePassword,
  'rotate-dead': settings.rotateWithoutHost,
  backups: settings.enableBackups,
  webhook: settings.enableWebhook,
  'restore-moment': data.restoreMoment,
  'undo-flush': data.undoFlush,
  verify: data.verify,
}

const WITH_SENTINELS: Jobs = {
  failover: hosts.failover,
  add: hosts.addHost,
  remove: hosts.removeHost,
  'add-proxy': hosts.addProxy,
  'restore-file': data.restoreFile,
  follow: sites.follow,
  switch: sites.switchSites,
  promote: sites.promote,
  detach: sites.detach,
  'wrong-site': sites.mistakeSite,
}

const WITH_SHARDS: Jobs = {
  failover: shards.failover,
  rebalance: shards.rebalance,
  add: shards.addHost,
  remove: shards.removeHost,
  'remove-dead': shards.removeDeadHost,
  'add-shard': shards.addShard,
  'remove-shard': shards.removeShard,
  'add-proxy': hosts.addProxy,
  'restore-file': data.restoreShards,
  'drain-too-many': shards.drainTooMany,
}

const WITH_TLS: Jobs = { renew: certificates.renew, 'new-ca': certificates.replaceCa }

export function jobsOf(variant: Variant): Jobs {
  return { ...COMMON, ...(variant.shards > 0 ? WITH_SHARDS : WITH_SENTINELS), ...(variant.tls && WITH_TLS) }
}
