/**
 * What FUNCTION LOAD, DELETE, FLUSH and RESTORE share: the caller's rights, the log, and the other shards.
 */
import { selectorsOf } from '../../../shared/acl/reach.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { replyAfter } from '../../catalog/forwarding.ts'
import { logTogether } from '../../catalog/logging.ts'
import { digestOf, readMetadata } from '../../scripting/functions/library.ts'
import { ownerOf, setOwner } from '../../scripting/functions/owners.ts'
import type { NodeContext } from '../../subsystems.ts'

interface LibraryChange {
  /** The libraries that it loads. */
  readonly codes?: readonly Uint8Array[]
  /** Those that it deletes, unless it loads them again. */
  readonly deleted?: Iterable<string>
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
  for (const code of codes) {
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

  const owners = new Map<string, string | null>()
  for (const [name, digest] of wanted) {
    const present = functions.libraries.get(name)
    const owner = present === undefined ? client.user : ownerOf(metadata, present)
    if (isGranted(name)) owners.set(name, null)
    else if (owner === client.user || present!.digest === digest) owners.set(name, owner)
    else return reply.error(notOwner(name))
  }

  const isRepeated = shared?.claim(wanted) === true
  const error = change.make()
  if (error !== null && !isRepeated) return reply.error(`ERR ${error}`)
  const { isReplica, applying } = server.keyspace.state
  if (error !== null || isReplica || applying || server.loading) {
    if (error === null) ctx.dirty++
    return replyAfter(ctx, done => done(null), change.result)
  }

  ctx.dirty++
  ctx.omitRequest()
  logTogether(node, () => {
    node.replication.wiring.engine.propagation.write(client.db, change.logged?.() ?? args)
    for (const [name, owner] of owners) setOwner(metadata, name, functions.libraries.get(name), owner)
    shared?.stamp([...wanted.keys()])
  })
  replyAfter(
    ctx,
    done => (shared === null ? done(null) : shared.spread([...wanted.keys()], done)),
    change.result,
  )
}

function notOwner(name: string): string {
  return `NOPERM Another user has loaded the library '${name}'. To change it, a user needs the rule ~${name}`
}
