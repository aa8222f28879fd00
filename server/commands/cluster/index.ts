/** The commands of cluster mode. */
import type { Command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { asking } from './asking.ts'
import { cluster } from './cluster.ts'
import { readonly } from './readonly.ts'
import { readwrite } from './readwrite.ts'

export const clusterCommands: Command<NodeContext>[] = [asking, cluster, readonly, readwrite]
