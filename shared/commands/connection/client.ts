/** CLIENT: queries and controls connections. */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { helpCommand } from '../../command/help.ts'
import { clientCaching } from './client-caching.ts'
import { clientCapa } from './client-capa.ts'
import { clientGetname } from './client-getname.ts'
import { clientGetredir } from './client-getredir.ts'
import { clientId } from './client-id.ts'
import { clientInfo } from './client-info.ts'
import { clientKill } from './client-kill.ts'
import { clientList } from './client-list.ts'
import { clientNoEvict } from './client-no-evict.ts'
import { clientNoTouch } from './client-no-touch.ts'
import { clientPause } from './client-pause.ts'
import { clientReply } from './client-reply.ts'
import { clientSetinfo } from './client-setinfo.ts'
import { clientSetname } from './client-setname.ts'
import { clientTracking } from './client-tracking.ts'
import { clientTrackinginfo } from './client-trackinginfo.ts'
import { clientUnblock } from './client-unblock.ts'
import { clientUnpause } from './client-unpause.ts'

export const client = command<CommandContext>({
  name: 'CLIENT',
  group: 'connection',
  since: '2.4.0',
  arity: -2,
  summary: 'Shows and controls connections.',
  complexity: 'That of the subcommand.',
  flags: ['sentinel'],
  subcommands: [
    clientCaching,
    clientCapa,
    clientGetname,
    clientGetredir,
    helpCommand({ group: 'connection', since: '5.0.0', flags: ['sentinel'] }),
    clientId,
    clientInfo,
    clientKill,
    clientList,
    clientNoEvict,
    clientNoTouch,
    clientPause,
    clientReply,
    clientSetinfo,
    clientSetname,
    clientTracking,
    clientTrackinginfo,
    clientUnblock,
    clientUnpause,
  ],
})
