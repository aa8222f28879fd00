/** REPLCONF SHARED-...: what servers ask each other about users and settings (server/shared-config). */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import { directiveName } from '../../config/shared-directives.ts'
import { verbIn } from '../../peers/peers.ts'
import { maySpeakAsMember, notMember } from '../../replication/rights.ts'
import { type Digests, differencesFrom } from '../../shared-config/drift.ts'
import type { Entry } from '../../shared-config/entry.ts'
import type { Change } from '../../shared-config/protocol.ts'
import { SHARED_PROTOCOL, type Verb } from '../../shared-config/protocol.ts'
import type { NodeContext } from '../../subsystems.ts'

/** These need neither the directive nor the right to change users. */
const QUESTIONS: readonly Verb[] = ['COMPARE', 'ELSEWHERE']

/** Returns false, without a reply, for a request that this server does not know. */
export function answerShared(ctx: NodeContext, args: Args): boolean {
  const { prefix, verbs, decode } = SHARED_PROTOCOL
  const verb = verbIn(args, prefix, verbs)
  if (verb === undefined || (!QUESTIONS.includes(verb) && ctx.node.sharing === null)) return false
  const error = refusal(ctx, verb)
  const body = error === null ? decode(args.text(2), verbs[verb].request) : null
  if (body === null) ctx.reply.error(error ?? `ERR REPLCONF SHARED-${verb}: not a request of a server`)
  else answer(ctx, verb, body)
  return true
}

function refusal({ client, node, server }: NodeContext, verb: Verb): string | null {
  if (!maySpeakAsMember(server, client))
    return `NOPERM ${notMember(server, client, `REPLCONF SHARED-${verb}`)}`
  if (!QUESTIONS.includes(verb) && !server.host.users.get(client.user)?.mayRun('acl|setuser'))
    return `NOPERM REPLCONF SHARED-${verb} is only for users who may run ACL SETUSER`
  if (server.loading) return errors.loading
  if (node.replication.isReplica()) {
    if (verb === 'MERGE' || (verb === 'INDEX' && !node.replication.linkUp())) return errors.readOnly
    // Replicas that follow each other would pass it around for ever.
    if (verb === 'CHANGE' && !node.replication.linkUp()) return 'MASTERDOWN There is no link to a primary'
  }
  return server.busy
}

function answer({ client, node, reply, server }: NodeContext, verb: Verb, body: unknown): void {
  const send = (value: unknown): void => reply.bulkText(JSON.stringify(value))
  if (verb === 'COMPARE') return send(differencesFrom(server, body as Digests))
  if (verb === 'ELSEWHERE') {
    const name = directiveName(body as string)
    // With `shared-config`, a server sees to that directive itself (`ReplacedSecret`).
    const isSafe = name === 'masterauth' && node.sharing !== null
    return send(name !== '' && !isSafe && server.store.givenElsewhere(name))
  }
  const sharing = node.sharing!
  const { ledger } = sharing.state
  if (verb === 'INDEX') return send(ledger.compare(body as string))
  if (verb === 'MERGE') {
    sharing.state.merge(body as Entry[])
    return send(!(body as Entry[]).some(entry => ledger.overrules(entry)))
  }
  // Under `quorum-writes optional` the replica's client may have asked for it.
  client.quorumWrites = true
  server.confirmation.commit.showsAll(client)
  const change = body as Change & { readonly by?: unknown }
  const submit = (): void => sharing.submit(change, () => String(server.replicationLog.end))
  if (server.journal === null) return submit()
  server.journal.forwarded(
    change.by,
    change.does === 'config' ? change.pairs.map(([name]) => name) : [],
    submit,
  )
}
