/** What a node needs for `cluster-enabled yes`. Only then does `boot.ts` load this file. */
import { Routing } from '../../cluster/routing/routing.ts'
import { SharedLibraries } from '../../libraries/shared-libraries.ts'
import { ClusterMode } from './cluster-mode.ts'

export interface ClusterCode {
  readonly Routing: typeof Routing
  /** Without it the node has no bus. */
  readonly ClusterMode?: typeof ClusterMode
  readonly SharedLibraries?: typeof SharedLibraries
}

export const clusterCode: ClusterCode = { Routing, ClusterMode, SharedLibraries }
