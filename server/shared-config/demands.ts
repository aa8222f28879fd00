/**
 * Makes the gates treat a shared change like a write: it waits for the data, a handover, a lease, a quorum.
 * As on a single server, it does not wait for an operator's CLIENT PAUSE WRITE.
 */
import { NODE_USER } from '../../shared/acl/node-user.ts'
import { type CommandEntry, flagBit } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import { isShared } from '../config/shared-directives.ts'
import { LEAVES_KEYS } from '../engine/admission/demands.ts'
import type { Server } from '../engine/server.ts'

const NAME_MAX = 64

/** Undefined for other requests. */
export function demandsOfChange(server: Server, entry: CommandEntry, args: Args): number | undefined {
  if ((entry.flags & flagBit.noscript) === 0 || !isChange(entry, args)) return undefined
  const { clients, keyspace, pauses } = server
  // After CLIENT QUORUM OFF an operator can change what keeps a quorum from forming.
  const isHeld = pauses.holdsSettings || server.metadata.get('growth', 'moved') !== undefined
  const waits = !keyspace.state.isReplica && (clients.current?.quorumWrites !== false || isHeld)
  return (
    (entry.flags & ~(flagBit.loading | flagBit.allow_busy)) |
    (waits ? flagBit.may_replicate | LEAVES_KEYS : 0)
  )
}

function isChange({ name }: CommandEntry, args: Args): boolean {
  switch (name) {
    case 'replconf':
      return args.argc === 3 && args.is(1, 'SHARED-CHANGE')
    case 'config|set':
      for (let i = 2; i < args.argc; i += 2) if (isShared(args.text(i, NAME_MAX))) return true
      return false
    case 'acl|setuser':
      return args.text(2, NAME_MAX) !== NODE_USER
    case 'ft.config|set':
    case 'acl|deluser':
    case 'acl|setrole':
    case 'acl|delrole':
    case 'acl|load':
    case 'script|load':
    case 'script|flush':
      return true
    default:
      return false
  }
}
