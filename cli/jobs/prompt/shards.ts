/** `holdfast cli` in a cluster, where one node has only a part of the keys. */
import { type Session, textOf } from '../../core/connect/session.ts'

/** Commands about all keys, which a node runs on its own ones. */
export const ABOUT_ALL_KEYS = /^(keys|scan|dbsize|randomkey|flushall|flushdb)( |$)/

/** A user who may not run INFO may run HELLO. */
export async function isClusterNode(session: Session): Promise<boolean> {
  const { isCluster } = await session.infoIfAllowed('cluster')
  if (isCluster !== null) return isCluster
  const hello = await session.call('HELLO')
  return 'items' in hello && hello.items.some(item => textOf(item) === 'cluster')
}
