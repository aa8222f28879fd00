// The commands on all filters and sketches, for a ServerRoom.
import { bloomCommands } from '../../server/commands/bloom/index.ts'
import { countMinCommands } from '../../server/commands/count-min/index.ts'
import { cuckooCommands } from '../../server/commands/cuckoo/index.ts'
import { tDigestCommands } from '../../server/commands/t-digest/index.ts'
import { topKCommands } from '../../server/commands/top-k/index.ts'

export const sketchCommands = [
  ...bloomCommands,
  ...cuckooCommands,
  ...countMinCommands,
  ...topKCommands,
  ...tDigestCommands,
]
