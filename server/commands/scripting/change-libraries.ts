/**
 * What FUNCTION LOAD, DELETE, FLUSH and RESTORE share: the caller's rights, the log, and the other shards.
 */
import { selectorsOf } from '../../../shared/acl/reach.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { replyAfter } from '../../catalog/forwarding.ts'
import { logTogether } from '../../catalog/logging.ts'
import { digestOf, readMetadata } from '../../scripting/functions/library.ts'
import { ownerOf, setOwner, type Unmarked } from '../../scripting/functions/owners.ts'
import type { NodeContext } from '../../subsystems.ts'

/** For a confined user, whose libraries' names are also kept in the metadata. */
const NAME_BYTES_MAX = 256
const LONG_NAME = `ERR The name of a library may have at most ${NAME_BYTES_MAX} bytes`

interface LibraryChange {
  /** The libraries that it loads. */
  readonly codes?: readonly Unmarked[]
  /** Those that it deletes, unless it loads them again. */
  readonly deleted?: Iterable<string>
  /** Whether an administrator leaves a library to its owner if the code is the same, as in a restore. */
  readonly keepsOwners?: boolean
  /** Makes the whole change or none of it; returns an error without its code, or null. */
  make(): string | null
  /** For the log, if that is not the request itself. */
  logged?(): Args
  /** The reply, if it is not OK. */
  result?(): string
}

/** By name, the digest that a library is to have, or null if it is to go. */
function wantedBy({ codes = [], deleted = [] }: LibraryChange): Map<string, string | null> {
  const wanted = new Map<string, string | null>([...deleted].map(name => [name, null]))
  for (const { code } of codes) {
    const head = readMetadata(code)
    if ('name' in head) wanted.set(head.name, digestOf(code))
  }
  return wanted
}

export function changeLibraries(ctx: NodeContext, args: Args, change: LibraryChange): void {
  const { client, node, reply, server } = ctx
  const { metadata } = server
  const {
    libraries: shared,
    scripting: { functions },
  } = node
  const wanted = wantedBy(change)
  const selectors = selectorsOf(ctx, args, client.db)
  const isGranted = (name: string): boolean =>
    selectors?.some(each => each.allowsKeyTo(latin1Bytes(name), 'write')) ?? true

  // Only a user that may load a library for all is believed about its owner.
  const named = new Map(change.codes?.map(({ code, owner }) => [digestOf(code), owner]))
  // Another user's library may be loaded again as it is. That is no change, so it is not among these.
  const owners = new Map<string, string | null>()
  /** The owner of each library that the user may change, if it may not name all its functions. */
  const limitedTo = new Map<string, string | null>()
  for (const [name, digest] of wanted) {
    const present = functions.libraries.get(name)
    const owner = present === undefined ? client.user : ownerOf(metadata, present)
    const isSame = present?.digest === digest
    limitedTo.set(name, isSame ? owner : client.user)
    if (isGranted(name)) owners.set(name, named.get(digest!) ?? (isSame && change.keepsOwners ? owner : null))
    else if (present === undefined && name.length > NAME_BYTES_MAX) return reply.error(LONG_NAME)
    else if (owner === client.user) owners.set(name, owner)
    else if (!isSame) return reply.error(notOwner(name))
  }
  const names = [...owners.keys()]
  const { isReplica, applying } = server.keyspace.state
  const isOurs = !isReplica && !applying && !server.loading
  const lackOfRoom = isOurs ? shared?.lackOfRoom(names, !names.every(isGranted)) : null
  if (lackOfRoom) return reply.error(lackOfRoom)

  const isRepeated = shared?.claim(wanted) === true
  const error = change.make()
  if (error !== null && !isRepeated) return reply.error(`ERR ${error}`)
  if (error !== null || !isOurs) {
    if (error === null) ctx.dirty++
    return replyAfter(ctx, done => done(null), change.result)
  }

  ctx.dirty++
  ctx.omitRequest()
  logTogether(node, () => {
    node.replication.wiring.engine.propagation.write(client.db, change.logged?.() ?? args)
    for (const [name, owner] of owners) {
      const library = functions.libraries.get(name)
      const mayName = library?.functions.keys().every(isGranted)
      setOwner(metadata, name, library, mayName ? owner : limitedTo.get(name)!)
    }
    shared?.stamp(names)
  })
  replyAfter(ctx, done => (shared === null ? done(null) : shared.spread(names, done)), change.result)
}

function notOwner(name: string): string {
  return `NOPERM Another user has loaded the library '${name}'. To change it, a user needs the rule ~${name}`
}
