/**
 * HOTKEYS from Redis 8.6 (Valkey has none): finds the keys that take the most time and bytes during a
 * session.
 */
import { command } from '../../../../shared/command/command.ts'
import { helpCommand } from '../../../../shared/command/help.ts'
import type { NodeContext } from '../../../subsystems.ts'
import { hotkeysGet } from './hotkeys-get.ts'
import { hotkeysReset } from './hotkeys-reset.ts'
import { hotkeysStart } from './hotkeys-start.ts'
import { hotkeysStop } from './hotkeys-stop.ts'

export const hotkeys = command<NodeContext>({
  name: 'HOTKEYS',
  group: 'server',
  since: '8.6.0',
  arity: -2,
  summary: 'Finds the keys that cost the most processor time or traffic.',
  complexity: 'That of the subcommand.',
  flags: [],
  route: 'node',
  subcommands: [
    hotkeysGet,
    helpCommand({ group: 'server', since: '8.6.0' }),
    hotkeysReset,
    hotkeysStart,
    hotkeysStop,
  ],
})
