/** What a cache does by itself where a store waits for `holdfast cluster`: it forms and records shards. */

import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { sha1Into } from '../../../shared/bytes/sha1.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { ConfigStore } from '../../../shared/config/store.ts'
import { readRecord } from '../../../shared/replication/deployment.ts'
import type { Options } from '../../cluster/core/options.ts'
import type { ClusterState } from '../../cluster/core/state.ts'
import { isIpv4, isIpv6 } from '../../cluster/names.ts'
import { isAmong, tracked } from '../../deployment/changes.ts'
import type { Deployment } from '../../deployment/deployment.ts'

/** A tool that is forming the shard has this long to record it in its own way. */
const UNRECORDED_MS = 5000
/** With `cache-first-shards` no tool does, and only the slower replica is waited for. */
const GATHERING_MS = 1000
/** A record with fewer was made while a node was down. Other changes are for `holdfast cluster`. */
const SHARD_NODES = 3

/**
 * The nodes.conf that `cache-first-shards` stands for; '' unless that lists this node. The IDs follow from
 * the addresses, so all nodes come to the same. To a cluster that has gone on it is a file that is out of
 * date, and is corrected like that of any node that was down.
 */
export function firstNodesFile(store: ConfigStore, { announced, tls }: Options): string {
  const shards = store
    .text('cache-first-shards')
    .split(' ')
    .map(shard => shard.split(','))
  const port = tls ? announced.tlsPort : announced.tcpPort
  const own = `${announced.hostname || announced.ip}:${port}@${announced.busPort}`
  if (!shards.flat().includes(own)) return ''
  const idOf = (node: string): string => {
    const digest = Buffer.alloc(20)
    sha1Into(digest, 0, latin1Bytes(`${store.text('deployment-id')} ${node}`))
    return digest.toString('hex')
  }
  const firstSlot = (shard: number): number => Math.round((shard * SLOT_COUNT) / shards.length)
  const lines = shards.flatMap((nodes, shard) =>
    nodes.map((node, at) => {
      const primary = idOf(nodes[0]!)
      const host = node.slice(0, node.lastIndexOf(':'))
      const isName = !isIpv4(host) && !isIpv6(host)
      const address = isName ? `${node.slice(host.length)},${host}` : `${node},`
      const flag = node === own ? 'myself,' : isName ? 'noaddr,' : ''
      const role = at === 0 ? 'master -' : `slave ${primary}`
      const slots = at === 0 ? ` ${firstSlot(shard)}-${firstSlot(shard + 1) - 1}` : ''
      return `${idOf(node)} ${address},shard-id=${primary} ${flag}${role} 0 0 ${shard + 1} connected${slots}`
    }),
  )
  return lines.join('\n')
}

/**
 * For the cron. A primary without a record makes one when most nodes of its shard follow it, and lists the
 * others when they come.
 */
export function keepRecorded(
  store: ConfigStore,
  deployment: Deployment,
  state: Readonly<ClusterState>,
): () => void {
  const waitMs = store.text('cache-first-shards') === '' ? UNRECORDED_MS : GATHERING_MS
  let dueAt = Number.POSITIVE_INFINITY
  return () => {
    const { myself, now } = state
    const { id, record: last } = deployment
    const isComplete = (last?.members.length ?? 0) >= SHARD_NODES
    if (id === '' || isComplete || !myself.isVoter || myself.ip === '') {
      dueAt = Number.POSITIVE_INFINITY
      return
    }
    const { present } = deployment
    const listed = last === null ? [] : tracked(last, present).members
    const added = present
      .filter(node => !isAmong(listed, node))
      .map(({ id, host, port }) => ({ kind: 'server', role: 'voter', id, host: host || myself.ip, port }))
    dueAt = added.length > 0 ? Math.min(dueAt, now + waitMs) : Number.POSITIVE_INFINITY
    const nodes = 1 + state.peers().filter(node => node.shardId === myself.shardId).length
    if (now < dueAt || 2 * present.length <= nodes) return
    const { generation, version } = last ?? { generation: 1, version: 0 }
    const next = { ...last, id, generation, version: version + 1, members: [...listed, ...added] }
    // A replica may announce any text as its address.
    const record = readRecord(JSON.stringify(next))
    if (record !== null) deployment[last === null ? 'found' : 'change'](record)
  }
}
