/** Every command of the server: the shared ones and each family's own. */
import type { Command } from '../../shared/command/command.ts'
import { serverOnlyCommands, sharedCommands } from '../../shared/commands/list.ts'
import { arrayCommands } from './array/index.ts'
import { bitmapCommands } from './bitmap/index.ts'
import { bloomCommands } from './bloom/index.ts'
import { clusterCommands } from './cluster/index.ts'
import { connectionCommands } from './connection/index.ts'
import { countMinCommands } from './count-min/index.ts'
import { cuckooCommands } from './cuckoo/index.ts'
import { geoCommands } from './geo/index.ts'
import { hashCommands } from './hash/index.ts'
import { hyperloglogCommands } from './hyperloglog/index.ts'
import { jsonCommands } from './json/index.ts'
import { keysCommands } from './keys/index.ts'
import { listCommands } from './list/index.ts'
import { replicationCommands } from './replication/index.ts'
import { scriptingCommands } from './scripting/index.ts'
import { searchCommands } from './search/index.ts'
import { serverCommands } from './server/index.ts'
import { setCommands } from './set/index.ts'
import { sortedSetCommands } from './sorted-set/index.ts'
import { streamCommands } from './stream/index.ts'
import { stringCommands } from './string/index.ts'
import { tDigestCommands } from './t-digest/index.ts'
import { timeSeriesCommands } from './time-series/index.ts'
import { topKCommands } from './top-k/index.ts'
import { transactionCommands } from './transactions/index.ts'
import { vectorSetCommands } from './vector-set/index.ts'

// biome-ignore lint/suspicious/noExplicitAny: shared commands ask less of their context.
export const allCommands: Command<any>[] = [
  // The server's CLIENT, among the connection commands, has a subcommand more.
  ...sharedCommands.filter(({ name }) => name !== 'CLIENT'),
  ...serverOnlyCommands,
  ...clusterCommands,
  ...connectionCommands,
  ...serverCommands,
  ...transactionCommands,
  ...replicationCommands,
  ...scriptingCommands,
  ...keysCommands,
  ...stringCommands,
  ...bitmapCommands,
  ...geoCommands,
  ...streamCommands,
  ...hyperloglogCommands,
  ...listCommands,
  ...hashCommands,
  ...setCommands,
  ...sortedSetCommands,
  ...arrayCommands,
  ...jsonCommands,
  ...searchCommands,
  ...vectorSetCommands,
  ...bloomCommands,
  ...cuckooCommands,
  ...countMinCommands,
  ...topKCommands,
  ...tDigestCommands,
  ...timeSeriesCommands,
]
