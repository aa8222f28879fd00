/* What the scenarios of full syncs share. */
import { dataDigest } from '../../../server/keyspace/digest.ts'
import type { Machine } from '../world/machine.ts'

/** The replica forgets its history, as after a divergence, and connects again. */
export function resync({ node }: Machine): void {
  node.turns.begin()
  node.replication.history.known = false
  node.replication.link.suspend()
}

/** It follows its primary, and its append only file is complete. */
export function isBack({ isReady, node }: Machine): boolean {
  const { aof } = node.persistence
  return isReady && node.replication.linkUp() && aof.state === 'on' && aof.isSettled
}

export function walksOf({ node }: Machine): number {
  return node.server.stats.totalForks
}

export function digestOf({ node }: Machine): string {
  return dataDigest(node.server.keyspace)
}

/** The files of the append only file that are not its manifest, named there, or a torn end that is kept. */
export function straysOf({ node }: Machine): string[] {
  const { base, incremental } = node.persistence.aof.files.manifest
  const named = ['appendonly.aof.manifest', base?.name, ...incremental.map(({ name }) => name)]
  return (node.disks.appends.namesNow('appendonlydir') as string[]).filter(
    name => !named.includes(name) && !name.includes('.cut-'),
  )
}
