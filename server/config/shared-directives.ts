/**
 * The directives on which the servers of a deployment must agree, because clients would notice a difference
 * after a failover. All others are a node's own. None of these is secret, and a valid value cannot be
 * refused, so every server can take what another has taken.
 */

import { lowerCase, wordsOf } from '../../shared/bytes/ascii.ts'
import { dataStructures } from './directives/data-structures.ts'
import { search } from './directives/search.ts'
import { directives } from './table.ts'

export const SHARED_DIRECTIVES: ReadonlySet<string> = new Set([
  ...wordsOf(`
    maxmemory maxmemory-policy maxmemory-samples maxmemory-eviction-tenacity maxmemory-clients lfu-log-factor
    lfu-decay-time active-expire-effort lazyfree-lazy-eviction lazyfree-lazy-expire lazyfree-lazy-server-del
    lazyfree-lazy-user-del timeout tcp-keepalive client-query-buffer-limit client-output-buffer-limit
    proto-max-bulk-len tracking-table-max-keys notify-keyspace-events busy-reply-threshold acllog-max-len
    acl-pubsub-default appendfsync min-replicas-to-write min-replicas-max-lag repl-backlog-size
    repl-backlog-ttl repl-timeout repl-ping-replica-period slowlog-log-slower-than slowlog-max-len
    slowlog-entry-max-argc slowlog-entry-max-string-len commandlog-request-larger-than
    commandlog-large-request-max-len commandlog-reply-larger-than commandlog-large-reply-max-len
    latency-monitor-threshold latency-tracking latency-tracking-info-percentiles cluster-node-timeout
    cluster-require-full-coverage cluster-allow-reads-when-down cluster-allow-pubsubshard-when-down
    cluster-preferred-endpoint-type site-backlog-size`),
  ...[...dataStructures, ...search]
    .filter(each => !each.immutable && each.ignored === null)
    .map(({ name }) => name),
])

/** The first name of a directive; '' for an unknown one. */
export function directiveName(typed: string): string {
  const wanted = lowerCase(typed)
  return directives.find(({ name, aliases }) => name === wanted || aliases.includes(wanted))?.name ?? ''
}

/** Whether CONFIG SET of it reaches all servers. `requirepass` does as a change of the user `default`. */
export function isShared(typed: string): boolean {
  const name = directiveName(typed)
  return name === 'requirepass' || SHARED_DIRECTIVES.has(name)
}
