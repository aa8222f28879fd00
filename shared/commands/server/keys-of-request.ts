/** The keys of a request given as arguments, for COMMAND GETKEYS and GETKEYSANDFLAGS. */
import type { CommandContext } from '../../command/context.ts'
import { flagBit } from '../../command/entry.ts'
import { FoundKeys } from '../../command/found-keys.ts'
import type { Args } from '../../resp/args.ts'

/** The keys; null after an error reply. */
export function keysOfRequest({ commands, reply }: CommandContext, request: Args): FoundKeys | null {
  const entry = commands.find(request)?.resolve(request)
  if (!entry) {
    reply.error('ERR Invalid command specified')
    return null
  }
  if (!entry.keys.any) {
    reply.error('ERR The command has no key arguments')
    return null
  }
  if (!entry.takes(request.argc)) {
    reply.error('ERR Invalid number of arguments specified for command')
    return null
  }
  const keys = new FoundKeys()
  entry.keys.find(request, keys)
  if (keys.count > 0 || (entry.flags & flagBit.no_mandatory_keys) !== 0) return keys
  reply.error('ERR Invalid arguments specified for command')
  return null
}
