/** CLIENT NO-TOUCH: whether this connection's reads update the access clock of keys. */
import { clientState } from '../../client/client.ts'
import { onOffArg } from '../../client/filter.ts'
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'

export const clientNoTouch = command<CommandContext>({
  name: 'NO-TOUCH',
  group: 'connection',
  since: '7.2.0',
  arity: 3,
  summary: "Keeps this connection's requests from counting as uses of keys, for eviction.",
  complexity: 'O(1)',
  syntax: 'enabled=(ON|OFF)',
  flags: ['noscript', 'loading', 'stale'],
  route: 'setting',
  run({ client, reply }, args) {
    const on = onOffArg(args, 2, reply)
    if (on === null) return
    if (on) client.set(clientState.noTouch)
    else client.clear(clientState.noTouch)
    reply.ok()
  },
})
