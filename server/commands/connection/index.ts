/** Connection commands that only a server has. */
import type { Command } from '../../../shared/command/command.ts'
import { client } from '../../../shared/commands/connection/client.ts'
import type { NodeContext } from '../../subsystems.ts'
import { clientQuorum } from '../replication/quorum.ts'
import { clientImportSource } from './client-import-source.ts'
import { proxy } from './proxy.ts'
import { select } from './select.ts'

export const connectionCommands: Command<NodeContext>[] = [
  select,
  proxy,
  { ...client, subcommands: [...client.subcommands!, clientImportSource, clientQuorum] },
]
