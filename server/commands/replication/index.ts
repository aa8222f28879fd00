/** The replication commands, by name. */

import type { Command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { deployment } from './deployment.ts'
import { failover } from './failover.ts'
import { psync, sync } from './psync.ts'
import { quorum } from './quorum.ts'
import { replconf } from './replconf.ts'
import { replicaof, slaveof } from './replicaof.ts'
import { role } from './role.ts'
import { site } from './site.ts'
import { wait, waitaof } from './wait.ts'

export const replicationCommands: Command<NodeContext>[] = [
  replicaof,
  slaveof,
  psync,
  sync,
  replconf,
  role,
  wait,
  waitaof,
  failover,
  quorum,
  deployment,
  site,
]
