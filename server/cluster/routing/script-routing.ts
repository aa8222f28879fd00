/**
 * Routes the commands that a script calls. The script itself was routed by its declared keys, and cannot
 * follow a redirection: a command that this node does not serve is an error.
 */
import { type Client, clientState } from '../../../shared/client/client.ts'
import type { CommandEntry } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { declaredSlot, NO_SLOT } from './request-keys.ts'
import { clusterErrors, type Router } from './router.ts'

/** A running script, as far as routing needs it. */
export interface RoutedScript {
  /** EVAL, FCALL or one of their relatives. */
  readonly request: Args
  /** It has a first line, or is a function, without the flag allow-cross-slot-keys. */
  readonly oneSlot: boolean
  /** The slot that it is bound to, once it has called a command with keys; -1 before. */
  slot: number
}

/** The error for a command that a script calls, without its code; or null. */
export function routeCall(
  router: Router,
  client: Client,
  entry: CommandEntry,
  args: Args,
  script: RoutedScript,
): string | null {
  if (client.has(clientState.master)) return null
  const error = router.route(client, entry, args, entry.flags)
  if (error !== null) return inScript(error, entry)
  if (!script.oneSlot || router.slot === NO_SLOT) return null
  if (script.slot === NO_SLOT) script.slot = declaredSlot(script.request)
  if (script.slot === NO_SLOT) script.slot = router.slot
  router.stats.bind(script.slot)
  return script.slot === router.slot
    ? null
    : 'Script attempted to access keys that do not hash to the same slot'
}

function inScript(error: string, { name }: CommandEntry): string {
  // Without the advice.
  switch (error.split(':')[0]) {
    case clusterErrors.down:
      return 'Script attempted to execute a command while the cluster is down'
    case clusterErrors.downForWrites:
      return 'Script attempted to execute a write command while the cluster is down and readonly'
    case clusterErrors.crossSlot:
      return `Command '${name}' in script attempted to access keys that don't hash to the same slot`
    default:
      return 'Script attempted to access a non local key in a cluster node'
  }
}
