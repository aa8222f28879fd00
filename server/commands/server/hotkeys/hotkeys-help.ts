/** HOTKEYS HELP. */
import { command } from '../../../../shared/command/command.ts'
import { replyHelp } from '../../../../shared/command/help.ts'
import type { ServerContext } from '../../../engine/context.ts'

export const hotkeysHelp = command<ServerContext>({
  name: 'HELP',
  group: 'server',
  since: '8.6.0',
  arity: 2,
  summary: 'Lists the subcommands with their arguments.',
  complexity: 'O(1)',
  flags: ['loading', 'stale'],
  run({ reply }) {
    replyHelp(reply, 'HOTKEYS', LINES)
  },
})

const LINES = [
  'START <METRICS count [CPU] [NET]> [COUNT k] [DURATION duration] [SAMPLE ratio] [SLOTS count slot...]',
  '    Starts hotkeys tracking with specified metrics.',
  '    * METRICS count [CPU] [NET]',
  '        Specify count of metrics and choose amongst:',
  '        - CPU: Track hotkeys by CPU time percentage',
  '        - NET: Track hotkeys by network bytes percentage',
  '    * COUNT k',
  '        Specifies the value of K for the top-K hotkeys tracking. Default: 10',
  '    * DURATION duration',
  '        Specifies tracking duration in seconds. 0 means tracking will continue until manually stopped. ' +
    'Default: 0',
  '    * SAMPLE ratio',
  '        Keys are tracked with probability 1/ratio. Default: 1 (tracks every key)',
  '    * SLOTS count slot...',
  '        Specify which slots to track keys from. Only available in cluster mode. Default: empty (track ' +
    'all slots)',
  'STOP',
  '    Stop hotkeys tracking. Results are still available via GET',
  'GET',
  '    Get results from hotkeys tracking.',
  'RESET',
  '    Reset memory used for hotkeys tracking. Tracking must have been stopped.',
  '    Results will no longer be available after this command.',
]
