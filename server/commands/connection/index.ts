/** Connection commands that only a server has. */
import type { Command } from '../../../shared/command/command.ts'
import { client } from '../../../shared/commands/connection/client.ts'
import type { ServerContext } from '../../engine/context.ts'
import { clientImportSource } from './client-import-source.ts'
import { select } from './select.ts'

export const connectionCommands: Command<ServerContext>[] = [
  select,
  { ...client, subcommands: [...client.subcommands!, clientImportSource] },
]
