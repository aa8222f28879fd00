/** Makes a change on all servers: through one if they share it, else on each of both sites, with its file. */
import { NEEDS_FORCE } from '../../../server/config/losses.ts'
import { parsePairs } from '../../../shared/health/fields.ts'
import { hasOwnPrimary } from '../../../shared/replication/sites.ts'
import type { Questioner } from '../../core/connect/questioner.ts'
import type { Target } from '../../core/connect/target.ts'
import { answers, type Deployment, failureOf, type Member, processesOf } from '../../core/deployment/model.ts'
import { surveyOtherSite } from '../../core/deployment/survey.ts'
import { attempt, exitCodes, Refused } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { runJob } from '../../core/operation/command.ts'
import type { JobFlags } from '../../core/operation/flags.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { revertNote } from '../../core/output/hints.ts'
import { warn } from '../../core/output/output.ts'
import { expectOwnPrimary } from '../../core/sites/refusal.ts'
import { refuseHazards } from './hazards.ts'

/** '' if the server does not know it, or does not tell. */
export async function directiveOf(session: Questioner, name: string): Promise<string> {
  return parsePairs(await session.request(['CONFIG', 'GET', name]))[name] ?? ''
}

export async function expectConfig(servers: readonly Questioner[]): Promise<void> {
  const way = 'Remove that line and restart; with init, repeat it with --force --drop, and run its update.sh.'
  for (const session of servers) {
    await session.ask('CONFIG', 'GET', 'port').catch((error: Error) => {
      if (!error.message.includes('ERR unknown command')) throw error
      throw new Mistake(`This needs CONFIG, which rename-command has taken from ${session.where}. ${way}`)
    })
  }
}

/** Without CONFIG it shows in that a server knows the requests of `shared-config`. */
export async function allShare(servers: readonly Questioner[]): Promise<boolean> {
  const shares = async (session: Questioner): Promise<boolean> => {
    const reply = await session.request(['CONFIG', 'GET', 'shared-config'])
    if (Array.isArray(reply)) return reply[1] === 'yes'
    return /^READONLY|not a request of a server/.test(await session.textOf('REPLCONF', 'SHARED-INDEX', ''))
  }
  return (await Promise.all(servers.map(shares))).every(Boolean)
}

export function roleOf(deployment: Deployment): string | undefined {
  return deployment.isCluster ? undefined : (deployment.role ?? undefined)
}

/** The processes of its standby site. */
export async function standbyOf(op: Operation, deployment: Deployment): Promise<Member[]> {
  if (deployment.isCluster || !hasOwnPrimary(deployment.role)) return []
  const other = await surveyOtherSite(op.connections, deployment)
  return other === null ? [] : processesOf(other)
}

export function unreached(member: Member): Mistake {
  const way = 'Start it, or take it out with "holdfast members remove <host>".'
  const failure = failureOf(member)!
  const why = `${failure.message}${failure instanceof Refused ? '' : ` ${way}`}`
  return new Mistake(`Nothing was changed, because a ${member.kind} would miss the change. ${why}`)
}

export interface Preview {
  readonly hazards: readonly string[]
  /** Command lines. */
  readonly reverts: readonly string[]
}

interface Order {
  readonly title: string
  readonly request: readonly string[]
  /** Whether servers with `shared-config` pass it on. */
  readonly isShareable: boolean
  /** The user whose passwords it changes, or whom it disables or deletes. */
  readonly locksOut?: string | undefined
  readonly isForced: boolean | undefined
  /** What a sentinel or a standby's server gets of it, if anything. By default that server gets all. */
  partFor?(member: Member, shares: boolean): readonly string[] | undefined
  preview(sessions: readonly Questioner[], deployment: Deployment): Promise<Preview>
  /** Says that it is done, with these lines on how to revert it. */
  report(notes: string[], members: readonly Member[]): void
}

/** Returns the exit code. */
export function changeEverywhere(target: Target, flags: JobFlags, order: Order): Promise<number> {
  return runJob(order.title, target, { ...flags, quiet: true }, async op => {
    const deployment = await op.survey()
    const members = processesOf(deployment)
    const servers = members.filter(({ kind }) => kind === 'server')
    const sessions = await Promise.all(servers.filter(answers).map(each => op.connections.session(each)))
    if (sessions.length === 0) throw unreached(servers[0]!)
    const shares = await allShare(sessions)
    const isShared = order.isShareable && shares
    if (!isShared || order.request[0] === 'CONFIG') await expectConfig(sessions)
    if (isShared) expectOwnPrimary(roleOf(deployment), 'A change of users or shared settings')
    else {
      await protectNodeLogin(sessions, order)
      members.push(...(await standbyOf(op, deployment)))
    }
    const { hazards, reverts } = await order.preview(sessions, deployment)
    for (const server of isShared ? [] : servers) if (!answers(server)) throw unreached(server)
    refuseHazards(hazards, order.isForced)
    const notes = reverts.map(revertNote)
    const gaps: string[] = []
    const { partFor = ({ kind }) => (kind === 'server' ? order.request : undefined) } = order
    const steps = (isShared ? [servers.find(answers)!] : members).flatMap((member, at) => {
      const request = servers.includes(member) ? order.request : partFor(member, shares)
      if (request === undefined) return []
      const change = () =>
        isShared
          ? changeShared(sessions[0]!, order)
          : changeOne(op, member, request, at === 0, order.isForced)
      const then = isShared ? 'tells the others' : 'saves it'
      const what = `Change ${subjectOf(request)} on ${member.where}, which ${then}.`
      return [{ what, take: async () => gaps.push(...(await change())) }]
    })
    await op.perform(steps).catch(failure => {
      // The change may itself have cost the reply.
      if (!(failure instanceof Refused)) notes.forEach(warn)
      throw failure
    })
    gaps.forEach(warn)
    if (!op.dryRun) order.report(notes, members)
    return gaps.length === 0 ? exitCodes.ok : exitCodes.problems
  })
}

/** Without values and rules, which may be secrets. */
function subjectOf(request: readonly string[]): string {
  if (request[0] === 'ACL') return `the user ${request[2]}`
  const pairs = request.slice(request.indexOf('SET') + 1)
  return pairs.filter((_, at) => at % 2 === 0).join(', ')
}

async function protectNodeLogin(sessions: readonly Questioner[], { locksOut }: Order): Promise<void> {
  if (sessions.length === 1 || locksOut !== ((await directiveOf(sessions[0]!, 'masteruser')) || 'default'))
    return
  const way = 'change passwords with "holdfast rotate-password"'
  throw new Mistake(`The servers log in to each other as ${locksOut}, and might be locked out; ${way}.`)
}

/** Only a server that asks for the consent knows how it is given. */
function send(
  server: { ask(...words: string[]): Promise<unknown> },
  request: readonly string[],
  isForced = false,
): Promise<unknown> {
  return server.ask(...request).catch((error: Error) => {
    if (!error.message.includes(NEEDS_FORCE)) throw error
    if (!isForced) throw new Refused(error.message.replace(NEEDS_FORCE, 'Add --force if you mean it'))
    return server.ask(...request, 'force', 'yes')
  })
}

/** Returns what is left undone. A setting may be why there is no quorum, so there is a way without one. */
async function changeShared(session: Questioner, { request, isForced }: Order): Promise<string[]> {
  const reply = await attempt(send(session, request, isForced))
  if (!(reply instanceof Mistake)) return []
  if (!reply.message.includes(': NOREPLICAS')) throw reply
  if (!isForced) throw new Refused(`${reply.message} With --force it takes effect without a quorum.`)
  await session.ask('CLIENT', 'QUORUM', 'OFF')
  await send(session, request, isForced)
  return ['No quorum has confirmed the change; repeat it when there is one.']
}

/** Returns what is left undone. */
async function changeOne(
  op: Operation,
  member: Member,
  request: readonly string[],
  isFirst: boolean,
  isForced?: boolean,
): Promise<string[]> {
  const asker = { ask: (...words: string[]) => op.ask(member, ...words) }
  const changed = failureOf(member) ?? (await attempt(send(asker, request, isForced)))
  if (changed instanceof Mistake && isFirst) throw changed
  if (changed instanceof Mistake) return [`${changed.message} It lacks the change until you repeat this.`]
  if (member.kind === 'sentinel') return []
  const save = async (session: Questioner): Promise<unknown> =>
    request[0] === 'ACL' && (await directiveOf(session, 'aclfile')) !== ''
      ? session.ask('ACL', 'SAVE')
      : session.ask('CONFIG', 'REWRITE')
  const saved = await attempt(op.connections.session(member).then(save))
  return saved instanceof Mistake ? [`${saved.message} It loses the change at a restart.`] : []
}
