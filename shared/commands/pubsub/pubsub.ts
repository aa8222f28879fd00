/** PUBSUB: queries subscriptions. */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { helpCommand } from '../../command/help.ts'
import { pubsubChannels } from './pubsub-channels.ts'
import { pubsubNumpat } from './pubsub-numpat.ts'
import { pubsubNumsub } from './pubsub-numsub.ts'
import { pubsubShardchannels } from './pubsub-shardchannels.ts'
import { pubsubShardnumsub } from './pubsub-shardnumsub.ts'

export const pubsub = command<CommandContext>({
  name: 'PUBSUB',
  group: 'pubsub',
  since: '2.8.0',
  arity: -2,
  summary: 'Shows what clients subscribe to.',
  complexity: 'That of the subcommand.',
  flags: [],
  subcommands: [
    pubsubChannels,
    helpCommand({ group: 'pubsub', since: '6.2.0' }),
    pubsubNumpat,
    pubsubNumsub,
    pubsubShardchannels,
    pubsubShardnumsub,
  ],
})
