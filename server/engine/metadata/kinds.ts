/** The kinds of metadata that this release reads and writes. A name is stored, so it is never used again. */

interface KindRow {
  /** The format of the values. An entry of another version is kept and passed on, but not read. */
  readonly version: number
  /**
   * Whether the entries speak of the shard and its keys, and so end when the node leaves the shard. The
   * others stay, like function libraries.
   */
  readonly isOfShard: boolean
}

export type Kind =
  | 'migration'
  | 'slots'
  | 'open-slot'
  | 'outbox'
  | 'inbox'
  | 'backup-slots'
  | 'backup-config'
  | 'backup-term'
  | 'backup-limit'
  | 'backup-flush'
  | 'restore'
  | 'deployment'
  | 'site'
  | 'marker-names'
  | 'user'
  | 'setting'
  | 'script'
  | 'script-copy'
  | 'kept-login'
  | 'abandoned'
  | 'notified'
  | 'growth'
  | 'index'
  | 'index-alias'
  | 'index-synonym'
  | 'dictionary-word'
  | 'index-stamp'
  | 'library-owner'
  | 'library-stamp'

export const KINDS: Readonly<Record<Kind, KindRow>> = {
  /** server/cluster/migration/marker.ts */
  migration: { version: 1, isOfShard: true },
  /** server/cluster/migration/outcomes.ts */
  slots: { version: 1, isOfShard: true },
  /** server/cluster/routing/open-slots.ts */
  'open-slot': { version: 1, isOfShard: true },
  /** These two: server/cluster/messages */
  outbox: { version: 1, isOfShard: true },
  inbox: { version: 1, isOfShard: true },
  /** server/backup/slot-claim.ts */
  'backup-slots': { version: 1, isOfShard: true },
  /** server/backup/own-config.ts */
  'backup-config': { version: 1, isOfShard: true },
  /** server/backup/terms.ts */
  'backup-term': { version: 1, isOfShard: true },
  /** server/backup/reach.ts */
  'backup-limit': { version: 1, isOfShard: true },
  /** server/backup/misses.ts */
  'backup-flush': { version: 1, isOfShard: true },
  /** server/commands/replication/replconf-restore.ts */
  restore: { version: 1, isOfShard: true },
  /** server/deployment/deployment.ts */
  deployment: { version: 1, isOfShard: true },
  /** server/site */
  site: { version: 1, isOfShard: true },
  /** marker-names.ts */
  'marker-names': { version: 1, isOfShard: false },
  /** These three: server/shared-config/entry.ts */
  user: { version: 1, isOfShard: false },
  setting: { version: 1, isOfShard: false },
  script: { version: 1, isOfShard: false },
  /** server/scripting/script-copies.ts */
  'script-copy': { version: 1, isOfShard: false },
  /** server/engine/proxied/kept-logins.ts */
  'kept-login': { version: 1, isOfShard: true },
  /** server/engine/proxied/resends/abandoned.ts */
  abandoned: { version: 1, isOfShard: true },
  /** server/engine/proxied/messages/kept-notifications.ts */
  notified: { version: 1, isOfShard: true },
  /** server/commands/connection/proxy-growth.ts */
  growth: { version: 1, isOfShard: true },
  /** These four: server/search/stored.ts */
  index: { version: 1, isOfShard: false },
  'index-alias': { version: 1, isOfShard: false },
  'index-synonym': { version: 1, isOfShard: false },
  'dictionary-word': { version: 1, isOfShard: false },
  /** server/search/cluster/register.ts. They would overrule the indexes of the node's next cluster. */
  'index-stamp': { version: 1, isOfShard: true },
  /** server/scripting/functions/owners.ts */
  'library-owner': { version: 1, isOfShard: false },
  /** server/libraries/library-map.ts. They would overrule the libraries of the node's next cluster. */
  'library-stamp': { version: 1, isOfShard: true },
}
