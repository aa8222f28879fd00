/** FCALL and FCALL_RO: call a function of a library. */
import { type Command, type CommandFlag, command, countedKeys } from '../../../shared/command/command.ts'
import type { ScriptFunction } from '../../scripting/functions/library.ts'
import { ownerOf } from '../../scripting/functions/owners.ts'
import { countKeys } from '../../scripting/scripting.ts'
import type { NodeContext } from '../../subsystems.ts'

function calling(name: string, readOnly: boolean): Command<NodeContext> {
  const [spec] = readOnly ? countedKeys(2, 'RO', 'access') : countedKeys(2, 'RW', 'access', 'update')
  const notes = `The function may ${readOnly ? 'read' : 'read and change'} any of these keys.`
  const own: CommandFlag[] = readOnly ? ['readonly'] : ['may_replicate']
  return command<NodeContext>({
    name,
    group: 'scripting',
    since: '7.0.0',
    arity: -3,
    summary: `Runs a library's ${readOnly ? '`no-writes` ' : ''}function as one step.`,
    complexity: 'That of the function.',
    syntax: 'function numkeys:integer [key...] [arg...]',
    flags: [...own, 'noscript', 'stale', 'skip_monitor', 'no_mandatory_keys', 'movablekeys'],
    keys: [{ ...spec!, notes }],
    run(ctx, args) {
      const { reply, server, node } = ctx
      const { monitors } = server
      // Monitors see the function call before the commands that it calls.
      if (monitors.size > 0) monitors.show(ctx.client, ctx.client.lastCommand!, args)
      const { scripting } = node
      const called = scripting.functions.find(args.text(1))
      if (called === undefined) return reply.error('ERR Function not found')
      const owner = ownerOf(server.metadata, scripting.functions.libraries.get(called.library)!)
      if (owner !== null && owner !== ctx.client.user) return reply.error(notShared(called))
      const keys = countKeys(ctx, args, 'ERR Bad number of keys provided')
      if (keys >= 0) scripting.callFunction(ctx, called, args, keys, readOnly)
    },
  })
}

/** Any confined user can take a free name, and its code would run with the caller's rights. */
function notShared({ name, library }: ScriptFunction): string {
  return (
    `NOPERM The function '${name}' belongs to another user. To load it for all, a user needs the rule ` +
    `~${library}, and one such as ~${name} for each function of that library`
  )
}

export const functionCalls: Command<NodeContext>[] = [calling('FCALL', false), calling('FCALL_RO', true)]
