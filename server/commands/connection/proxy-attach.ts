/** The work of PROXY, which a server loads when the first proxy comes. */
import { certifiedUser, logIn, logInBy, logInByCertificate, logOut } from '../../../shared/acl/log-in.ts'
import { hashOf } from '../../../shared/acl/user.ts'
import { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { clientState } from '../../../shared/client/client.ts'
import { isLocal } from '../../../shared/client/local.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import { parsed } from '../../../shared/replication/schema.ts'
import { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import {
  ANY_COMMAND,
  type Attachment,
  PROXY_VERSION,
  RECOVERED_BYTES_MAX,
  SECRET_CHARS,
} from '../../../shared/resp/proxy-protocol.ts'
import { abandonment } from '../../../shared/resp/proxy-resends.ts'
import { Feeds } from '../../engine/proxied/messages/feeds.ts'
import { PopHolds } from '../../engine/proxied/pop-holds.ts'
import { ProxyLink } from '../../engine/proxied/proxy-link.ts'
import type { ProxyLinks } from '../../engine/proxied/proxy-links.ts'
import { MAY_LOG } from '../../engine/proxied/recorder.ts'
import { Refusals } from '../../engine/proxied/refusals.ts'
import { AbandonedRequests, keyOf } from '../../engine/proxied/resends/abandoned.ts'
import { Doubts } from '../../engine/proxied/resends/doubts.ts'
import { EVERYTHING } from '../../log/commit.ts'
import { followRecipe } from '../../log/recipe.ts'
import { PART, visitParts } from '../../log/reply-parts.ts'
import { ID_BYTES, type SessionTable } from '../../log/session-table.ts'
import type { NodeContext } from '../../subsystems.ts'
import { answerGrowth, recordOf } from './proxy-growth.ts'
import { answerAboutShards, SHARD_VERBS } from './proxy-shards.ts'

const ATTACHMENT_MAX = 16_384
const ADDRESS = /^[\d[/][!-~]{0,200}:\d+$/
/** Among the commands for administrators, and among the others: the exceptions in `mayRepeat`. */
const HARMLESS = /^(role|proxy|client\|kill)$|\|(get|list|len)$/
const UNLOGGED_EFFECT = /^migrate$|\|kill$/
/** What only a proxy that may run PROXY can report. */
const REPORTS = new Map([
  ['ABANDON', abandon],
  ['CLOSING', holdPops],
])

export function runProxy(ctx: NodeContext, args: Args): void {
  const { client, node, reply, server } = ctx
  equip(node.replication.wiring.engine.proxyLinks)
  if (args.argc === 3 && args.is(1, 'SCRIPT') && client.link !== null) {
    if (server.busy !== null) return reply.error(server.busy)
    if (['eval', 'eval_ro', 'script|load'].some(name => mayRun(ctx, name)))
      node.scripting.load(args.buf, args.off[2]!, args.len[2]!, false)
    return reply.ok()
  }
  if (args.argc === 2 && args.is(1, 'TRUNK')) {
    if (client.commandsRun > 0 || !node.makeTrunk(client))
      reply.error('ERR PROXY TRUNK must be the first request of a TCP connection')
    return
  }
  if (args.argc === 3 && args.is(1, 'SLOTS') && client.link?.isRouted) {
    client.link.expectedSlots = args.text(2)
    return reply.ok()
  }
  const verb = args.keyword(1)
  const tell = args.argc === 3 ? REPORTS.get(verb) : undefined
  if ((tell !== undefined || SHARD_VERBS.includes(verb)) && client.link === null) {
    if (mayRun(ctx, 'proxy')) return tell ? tell(ctx, args.text(2)) : answerAboutShards(ctx, args)
    const isAnonymous = client.has(clientState.unauthenticated)
    return reply.error(isAnonymous ? errors.noAuth : `NOPERM User ${client.user} may not run PROXY`)
  }
  if (verb === 'GROWTH' && client.link === null) return grow(ctx, args)
  if (args.argc === 3 && args.is(1, 'FORGET')) return forget(ctx, args.text(2, ATTACHMENT_MAX))
  const wish = args.argc === 3 && args.is(1, 'ATTACH') ? readAttachment(args.text(2, ATTACHMENT_MAX)) : null
  if (wish === null) return reply.error(errors.syntax)
  const error = closure(ctx, wish) ?? refusal(ctx, wish) ?? attach(ctx, wish)
  // It tells the proxy that this process has not ended.
  if (error !== null) reply.error(error.startsWith('TRYAGAIN') ? `${error} (run ${server.runId})` : error)
}

function equip(links: ProxyLinks): void {
  if (links.hasProxies) return
  links.hasProxies = true
  links.feeds = new Feeds(links.server, links.waiting)
  links.abandoned = new AbandonedRequests(links.server)
  links.doubts = new Doubts(links.server, links.open)
  links.popHolds = new PopHolds(links.server)
}

/** The record tells the proxies where to send passwords, so PROXY alone is not right enough. */
function grow(ctx: NodeContext, args: Args): void {
  const { client, node, reply, server } = ctx
  if (client.has(clientState.unauthenticated)) return reply.error(errors.noAuth)
  if (!mayRun(ctx, 'proxy') || !mayRun(ctx, 'replicaof'))
    return reply.error(`NOPERM User ${client.user} may not run PROXY and REPLICAOF`)
  const error = unreadiness(ctx, true) ?? (server.authority.may('mark') ? null : 'TRYAGAIN It hands over')
  const answer =
    error === null ? answerGrowth(ctx, node.replication.wiring.engine.proxyLinks, args) : { error }
  if (typeof answer !== 'string') return reply.error(answer.error)
  client.quorumWrites = true
  awaitCommit(ctx)
  node.replication.wake()
  reply.bulkText(answer)
}

function idOf(secret: string): string {
  return Buffer.from(hashOf(latin1Bytes(secret)), 'hex').toString('latin1', 0, ID_BYTES)
}

/** The sessions with these secrets have ended. */
function forget(ctx: NodeContext, secrets: string): void {
  const links = ctx.node.replication.wiring.engine.proxyLinks
  const error = unwritable(ctx)
  if (error !== null) return ctx.reply.error(error)
  for (let at = 0; at < secrets.length; at += SECRET_CHARS)
    links.end(idOf(secrets.slice(at, at + SECRET_CHARS)))
  ctx.reply.ok()
}

function unwritable(ctx: NodeContext): string | null {
  return unreadiness(ctx, true) ?? (ctx.server.authority.may('write') ? null : 'TRYAGAIN It is paused')
}

/** A session has ended without the replies to these requests. Those that have run are kept for a resend. */
function abandon(ctx: NodeContext, json: string): void {
  const { host, node, reply, server } = ctx
  const left = parsed(json, abandonment)
  if (left === null) return reply.error(errors.syntax)
  const links = node.replication.wiring.engine.proxyLinks
  const [id, setId] = [idOf(left.secret), links.reign.setId()]
  const error = unwritable(ctx)
  if (error !== null) return reply.error(error)
  links.open.get(id)?.supersede()
  const entry = left.ticket.split(':')[0] === setId ? server.sessionTable.entries.get(id) : undefined
  const replies = entry?.after(left.answered, largeReplies(server.sessionTable, id)) ?? []
  const names = left.names[server.store.text('tls-auth-clients-user') as 'CN' | 'URI'] ?? []
  const user = left.user || (certifiedUser(host.users, names)?.name ?? 'default')
  for (const [number, digest] of left.requests) {
    if (entry === undefined || number > entry.last) break
    links.abandoned.keep(keyOf(setId, left.addr, user, digest), `${id}${number}`, {
      sentAt: left.isPooled ? 0 : ctx.now - left.ageMs,
      offset: entry.offset,
      isLast: number === entry.last,
      reply: replies[number - left.answered - 1] ?? Buffer.alloc(0),
    })
  }
  links.end(id)
  awaitCommit(ctx)
  reply.ok()
}

/** A proxy that stops is about to close connections of these hosts. */
function holdPops({ node, reply }: NodeContext, hosts: string): void {
  node.replication.wiring.engine.proxyLinks.popHolds.add(hosts.split(' '))
  reply.ok()
}

/** What the log has, and what it lacks, is final only when its end is committed. */
function awaitCommit({ client, server }: NodeContext): void {
  client.awaited = EVERYTHING
  client.logged = server.replicationLog.end
}

function readAttachment(text: string): Attachment | null {
  try {
    const wish: Attachment = JSON.parse(text)
    const names = Object.values(wish.names).flatMap(list => list.map(name => name))
    const texts = [
      wish.secret,
      wish.user,
      wish.password,
      wish.addr,
      wish.laddr ?? '',
      wish.ticket,
      wish.wroteIn,
      wish.shard ?? '',
      ...names,
    ]
    const numbers = [
      wish.version,
      wish.clientId,
      wish.tag,
      wish.wroteTo,
      wish.attempt,
      wish.answered,
      wish.loginAgeMs ?? 0,
      wish.freshMs ?? 0,
      ...Object.values(wish.doubts),
    ]
    return texts.every(each => typeof each === 'string') && numbers.every(Number.isSafeInteger) ? wish : null
  } catch {
    return null
  }
}

/** A server says this also when it is no longer the primary, because no other knows it. */
function closure({ node }: NodeContext, wish: Attachment): string | null {
  const links = node.replication.wiring.engine.proxyLinks
  const id = links.killed.size > 0 ? idOf(wish.secret) : ''
  if (!links.killed.has(id)) return null
  // This reply may be lost, and the next primary would take a missing entry for "nothing has run".
  if (!hasDoubts(wish)) links.end(id)
  return 'CLOSED The server has closed this connection'
}

function refusal(ctx: NodeContext, wish: Attachment): string | null {
  const { client, host, node, server } = ctx
  const { store } = server
  if (client.commandsRun > 0) return 'ERR PROXY ATTACH must be the first request of a connection'
  if (wish.version < PROXY_VERSION) return 'DENIED This proxy is older than Holdfast 0.7.0: upgrade it'
  if (wish.followsGrowth !== true && node.replication.wiring.gates.grown.isDecided)
    return 'DENIED This deployment has moved to shards, and this proxy is too old to follow: upgrade it'
  if (server.inCluster && wish.shard === undefined)
    return "DENIED This server is a node of a cluster: start the proxy with 'shards' in place of 'sentinels'"
  if (wish.shard !== node.cluster?.state.myself.shardId) return 'TRYAGAIN It belongs to another shard'
  const { id, state } = node.deployment
  const ours = [undefined, id, node.quorum.memberState.site?.record.standby?.id]
  if (id !== '' && !ours.includes(wish.deployment)) return 'TRYAGAIN It belongs to another deployment'
  if (!server.inCluster && (state === 'unfounded' || state === 'outsider'))
    return "TRYAGAIN It lacks the deployment's data"
  if (wish.isRemote && store.bool('protected-mode') && host.users.default.noPassword)
    return 'DENIED The server is in protected mode: without a password it accepts only clients on loopback'
  if (wish.lacksCertificate && store.text('tls-auth-clients') === 'yes')
    return 'DENIED The server demands a client certificate (tls-auth-clients)'
  // A new session may only want to log in, and ask for the nodes. After a request with a key, it waits here.
  return unreadiness(ctx, hasDoubts(wish), wish.attempt > 1)
}

/** Why this server cannot speak for the primary now. */
function unreadiness(
  { node, server }: NodeContext,
  asksForOutcomes: boolean,
  needsCluster = false,
): string | null {
  const { authority } = server
  if (server.loading || node.replication.isReplica()) return 'TRYAGAIN It is loading, or is no primary'
  if (needsCluster && node.cluster?.topology.isUp === false) return 'TRYAGAIN The cluster is down'
  if (authority.state === 'fenced') return `TRYAGAIN ${authority.reason}`
  if (node.pairing.site?.hold) return `TRYAGAIN Its site is not serving: ${node.pairing.site.hold}`
  if (server.busy !== null) return asksForOutcomes ? 'TRYAGAIN A script is running' : null
  const isStuck = node.replication.wiring.gates.quorum?.writesRefused()
  if (isStuck || authority.state === 'unconfirmed') return 'TRYAGAIN It has no quorum'
  return node.replication.wiring.engine.proxyLinks.awaitsTable
    ? 'TRYAGAIN It hands over, or shuts down'
    : null
}

function hasDoubts({ doubts }: Attachment): boolean {
  return Object.keys(doubts).length > 0
}

/** Replies with the fields of `Welcome` (proxy/core/upstream.ts), or returns an error. */
function attach(ctx: NodeContext, wish: Attachment): string | null {
  const { client, node, reply, server } = ctx
  const links = node.replication.wiring.engine.proxyLinks
  const id = idOf(wish.secret)
  const old = links.open.get(id)
  if (old !== undefined && old.attempt >= wish.attempt) return 'TRYAGAIN The session has a newer connection'
  old?.supersede()
  // The end of its last connection may only now have been noticed.
  if (links.killed.has(id)) return closure(ctx, wish)
  const setId = links.reign.setId()
  if (lacksWrites(ctx, wish)) return 'LOST The primary lacks writes of this connection'
  const [mayGoOn, replies] = recover(ctx, wish, id, setId)
  const link = new ProxyLink(links, client, id, wish, isLocal(client) && !wish.isRemote)
  if (wish.attempt > 1) link.refusals = new Refusals(queue => node.scripting.lacksScript(queue))
  introduce(ctx, wish, link)
  // It is older than the first password, so the proxy has no AUTH to repeat.
  if (client.has(clientState.unauthenticated) && link.keepsLogin('default', ''))
    logIn(client, ctx.host.users.default)
  if (link.isBelieved && wish.clientId > 0) server.clients.renumber(client, wish.clientId)
  links.open.set(id, link)
  node.replication.wiring.engine.backpressure.budget.proxyAttached()
  client.link = link
  client.set(clientState.proxied)
  if (wish.knowsDatabases === true) client.set(clientState.knowsDatabases)
  // It has been logged in, so the limit on the output to strangers does not apply.
  if (replies.length > 0) client.everAuthenticated = true
  if (setId !== '') links.announce()
  const { commit } = server.confirmation
  const confirms = commit.rule?.applies(client) ?? false
  // The next primary would not know a resume token that is older than its table.
  const isTableNew = confirms && commit.offset <= server.sessionTable.completeFrom
  if (setId !== '' && (hasDoubts(wish) || isTableNew)) awaitCommit(ctx)
  reply.array(9)
  reply.bulkText(setId && `${setId}:${server.replicationLog.end}`)
  reply.integer(Number(link.isBelieved))
  reply.integer(Number(mayGoOn))
  reply.integer(Number(confirms))
  reply.bulkBytes(Buffer.concat(replies))
  reply.integer(PROXY_VERSION)
  reply.bulkText(server.runId)
  reply.integer(client.id)
  reply.bulkText(link.isBelieved ? recordOf(server) : '')
  return null
}

function lacksWrites({ node, server }: NodeContext, { wroteIn, wroteTo }: Attachment): boolean {
  const { history } = node.replication
  const { end } = server.replicationLog
  return wroteTo > Math.max(0, wroteIn === history.id ? end : Math.min(end, history.sharedEnd(wroteIn)))
}

/** The replies that the proxy lacks, and whether the requests after them may be sent again. */
function recover(
  { commands, server }: NodeContext,
  wish: Attachment,
  id: string,
  setId: string,
): [boolean, Uint8Array[]] {
  const { entries, completeFrom } = server.sessionTable
  const [tokenSet, tokenOffset] = wish.ticket.split(':')
  const wasRecorded = setId !== '' && tokenSet === setId && hasDoubts(wish)
  const entry = wasRecorded ? entries.get(id) : undefined
  const isKnown = entry !== undefined || (wasRecorded && completeFrom <= Number(tokenOffset))
  const replies = entry?.after(wish.answered, largeReplies(server.sessionTable, id)) ?? []
  const settled = wish.answered + replies.length
  const isHarmless = ([name, last]: [string, number]): boolean => {
    const [container, sub = ''] = name.split('|')
    const found = commands.find(Args.of(container!))
    if (last <= settled) return true
    return found === null
      ? name !== ANY_COMMAND && isKnown
      : mayRepeat(found.subcommands?.get(sub) ?? found, isKnown)
  }
  return [settled >= (entry?.last ?? 0) && Object.entries(wish.doubts).every(isHarmless), replies]
}

/** Makes a session's large replies by their numbers, as far as the proxy can take them. */
function largeReplies({ parts }: SessionTable, id: string): (n: number) => Uint8Array | null {
  const { buf, start, end } = parts.sessions.get(id)?.queue ?? new ByteQueue()
  const byNumber = new Map<number, { kind: number; body: Buffer }[]>()
  visitParts(buf, start, end, (kind, number, from, to) => {
    byNumber.getOrInsert(number, []).push({ kind, body: buf.subarray(from, to) })
  })
  let room = RECOVERED_BYTES_MAX
  return number => {
    const own = byNumber.get(number) ?? []
    const recipe = own.pop()
    const reply =
      recipe?.kind === PART.recipe
        ? followRecipe(
            recipe.body,
            own.map(({ body }) => body),
          )
        : null
    room -= reply?.length ?? 0
    return room < 0 ? null : reply
  }
}

/** `isKnown`: that the request has left nothing in the log. */
function mayRepeat({ flags, name, subcommands }: CommandEntry, isKnown: boolean): boolean {
  if (subcommands !== null) return [...subcommands.values()].every(each => mayRepeat(each, isKnown))
  if ((flags & flagBit.admin) !== 0) return HARMLESS.test(name)
  return !UNLOGGED_EFFECT.test(name) && (isKnown || (flags & MAY_LOG) === 0)
}

/** Makes the connection the client's, without any login of the proxy, and notes how far that is believed. */
function introduce(ctx: NodeContext, wish: Attachment, link: ProxyLink): void {
  const { user, password, addr, laddr = '', names } = wish
  const { client, host, now, server } = ctx
  if (user !== '' || password !== '') logInBy(ctx, Args.of('PROXY', password), user || 'default', 1)
  const isBelieved = mayRun(ctx, 'proxy')
  // To vouch for a certificate or a login is to log in as anybody.
  const mayVouch = isBelieved && mayRun(ctx, 'acl|setuser')
  client.everAuthenticated = false
  logOut(client, host.users)
  if (isBelieved && ADDRESS.test(addr)) client.addr = addr
  if (isBelieved && ADDRESS.test(laddr)) client.shownLaddr = laddr
  const field = server.store.text('tls-auth-clients-user')
  if (mayVouch && field !== 'off') logInByCertificate(client, host.users, names[field] ?? [], now)
  link.isBelieved = isBelieved
  if (mayVouch && wish.loginAgeMs !== undefined)
    link.vouchedLoginAt = server.keyspace.state.steadyNow - wish.loginAgeMs
}

function mayRun({ client, host }: NodeContext, name: string): boolean {
  return !client.has(clientState.unauthenticated) && host.users.get(client.user)?.mayRun(name) === true
}
