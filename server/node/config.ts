/** What a node is configured with: its directives, its commands as they are named, and its users. */
import { Users } from '../../shared/acl/users.ts'
import { lowerCase } from '../../shared/bytes/ascii.ts'
import type { Command } from '../../shared/command/command.ts'
import { CommandTable } from '../../shared/command/table.ts'
import type { ConfigLine } from '../../shared/config/parse.ts'
import { fromUtf8, utf8 } from '../../shared/config/split-args.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import { failureOf } from '../../shared/disk/attempt.ts'
import type { Files } from '../../shared/ports/files.ts'
import { allCommands } from '../commands/all.ts'
import { createServerConfig } from '../config/server-config.ts'
import type { Settings } from '../config/settings.ts'
import type { Sharing } from '../shared-config/sharing.ts'
import type { NodeContext } from '../subsystems.ts'
import type { ClusterCode } from './cluster/cluster-code.ts'

const DUPLICATE_USER = 'Duplicate user found. A user can only be defined once in config files'

export interface NodeConfig {
  readonly store: ConfigStore
  readonly settings: Settings
  readonly commands: CommandTable
  readonly users: Users
  /** Size of the arena's chunks, in whole MiB. */
  readonly chunkMib?: number
  /** Needed for `cluster-enabled`, and not used without. */
  readonly clusterCode?: ClusterCode
  /** The same for `shared-config`. */
  readonly sharingCode?: { readonly Sharing: typeof Sharing } | undefined
}

/** The defaults. */
export function defaultConfig(list: readonly Command<NodeContext>[] = allCommands): NodeConfig {
  const commands = new CommandTable(list)
  return { ...createServerConfig(), commands, users: new Users(commands) }
}

/**
 * Applies the lines of a configuration file; `dir` changes the working directory at once.
 * @throws ConfigError
 */
export function loadConfig(
  { store, commands, users }: NodeConfig,
  lines: Iterable<ConfigLine>,
  files: Files,
): void {
  store.onRead('dir', ([path]) => failureOf(() => files.changeDirectoryNow(utf8(path!))))
  store.onRead('rename-command', ([from, to]) => rename(commands, from!, to!))
  store.onRead('user', line => {
    const same = store.fileLines('user').filter(([name]) => name === line[0])
    return same.length > 1 ? `Error in user declaration '${line[0]}': ${DUPLICATE_USER}` : users.refusal(line)
  })
  store.load(lines)
  store.put('dir', [fromUtf8(files.directory())])
  users.allChannels = store.text('acl-pubsub-default') === 'allchannels'
  users.requirePassword(store.text('requirepass'))
  users.configure(store)
}

function rename(commands: CommandTable, from: string, to: string): string | null {
  if (commands.get(lowerCase(from)) === undefined) return 'No such command in rename-command'
  return commands.rename(from, to) ? null : 'Target command name already exists'
}
