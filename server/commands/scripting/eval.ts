/** EVAL, EVAL_RO, EVALSHA and EVALSHA_RO: run a script given as text or by its digest. */
import { clientState } from '../../../shared/client/client.ts'
import { type Command, type CommandFlag, command, countedKeys } from '../../../shared/command/command.ts'
import { DIGEST_LENGTH } from '../../scripting/script-cache.ts'
import { countKeys } from '../../scripting/scripting.ts'
import type { NodeContext } from '../../subsystems.ts'

const NOT_KNOWN = 'NOSCRIPT No matching script. Please use EVAL.'

/** Makes one of these commands: its name, whether the script may write, and the documentation. */
function evaluation(name: string, since: string, readOnly: boolean, bySha: boolean): Command<NodeContext> {
  const [spec] = readOnly ? countedKeys(2, 'RO', 'access') : countedKeys(2, 'RW', 'access', 'update')
  const notes = `The script may ${readOnly ? 'read' : 'read and change'} any of these keys.`
  const script = bySha ? 'the cached Lua script with a SHA-1 digest' : 'Lua source code'
  const own: CommandFlag[] = readOnly ? ['readonly'] : ['may_replicate']
  return command<NodeContext>({
    name,
    group: 'scripting',
    since,
    arity: -3,
    summary: `Runs ${script} as one step${readOnly ? ', refusing its writes' : ''}.`,
    complexity: 'That of the script.',
    syntax: `${bySha ? 'sha1' : 'script'} numkeys:integer [key...] [arg...]`,
    flags: [...own, 'noscript', 'stale', 'skip_monitor', 'no_mandatory_keys', 'movablekeys'],
    keys: [bySha ? spec! : { ...spec!, notes }],
    run(ctx, args) {
      const { reply, server, node } = ctx
      const { monitors } = server
      // Monitors see the script before the commands that it calls.
      if (monitors.size > 0) monitors.show(ctx.client, ctx.client.lastCommand!, args)
      if (bySha && args.len[1] !== DIGEST_LENGTH) return reply.error(NOT_KNOWN)
      const keys = countKeys(ctx, args)
      if (keys < 0) return
      const { scripting } = node
      if (ctx.client.has(clientState.debugging) && !ctx.inTransaction) {
        if (bySha) return reply.error('ERR Please use EVAL instead of EVALSHA for debugging')
        return scripting.debug(ctx, args, keys, readOnly)
      }
      const script = bySha
        ? (scripting.cache.get(args, 1) ?? NOT_KNOWN)
        : scripting.load(args.buf, args.off[1]!, args.len[1]!, false)
      if (typeof script === 'string') return reply.error(script)
      if (ctx.client.link !== null) scripting.copies.add(script, bySha)
      scripting.run(ctx, script, args, keys, readOnly)
    },
  })
}

export const evaluations: Command<NodeContext>[] = [
  evaluation('EVAL', '2.6.0', false, false),
  evaluation('EVAL_RO', '7.0.0', true, false),
  evaluation('EVALSHA', '2.6.0', false, true),
  evaluation('EVALSHA_RO', '7.0.0', true, true),
]
