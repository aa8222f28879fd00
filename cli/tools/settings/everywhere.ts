/** Makes a change on all servers: through one if they share it, else on each, with its file. */

import { answerOf } from '../../../shared/health/observation.ts'
import { revertNote } from '../../hints.ts'
import { Mistake } from '../../mistake.ts'
import { expectOwnPrimary } from '../../site/refusal.ts'
import type { Address } from '../connect/address.ts'
import { parsePairs } from '../connect/fields.ts'
import { Session } from '../connect/session.ts'
import type { Target } from '../connect/target.ts'
import { attempt, exitCodes, Refused } from '../failure.ts'
import { warn } from '../output.ts'
import { refuseHazards } from './hazards.ts'
import type { Members } from './members.ts'

/** '' if the server does not know it. */
export async function directiveOf(session: Session, name: string): Promise<string> {
  return parsePairs(await session.ask('CONFIG', 'GET', name))[name] ?? ''
}

async function saveUsers(session: Session): Promise<void> {
  await session.ask(
    ...((await directiveOf(session, 'aclfile')) === '' ? ['CONFIG', 'REWRITE'] : ['ACL', 'SAVE']),
  )
}

/** Opens sessions for the time of `use`, all before the first change, which may be that of their password. */
export async function withSessions<T>(
  members: readonly { readonly address: Address }[],
  kind: 'server' | 'sentinel',
  target: Target,
  use: (sessions: Session[]) => Promise<T>,
): Promise<T> {
  const opened = await Promise.all(members.map(({ address }) => attempt(Session.open(address, kind, target))))
  const sessions = opened.filter(each => each instanceof Session)
  try {
    const failure = opened.find(each => each instanceof Mistake)
    if (failure !== undefined) throw unreached(kind, failure)
    return await use(sessions)
  } finally {
    for (const session of sessions) session.close()
  }
}

function unreached(kind: string, { message }: Mistake): Mistake {
  return new Mistake(`Nothing was changed, because a ${kind} would miss the change. ${message}`)
}

export interface Preview {
  readonly hazards: readonly string[]
  /** Command lines. */
  readonly reverts: readonly string[]
}

interface Order {
  readonly request: readonly string[]
  /** Whether servers with `shared-config` pass it on. */
  readonly isShareable: boolean
  /** The user whose passwords it changes, or whom it disables or deletes. */
  readonly locksOut?: string | undefined
  readonly isForced: boolean | undefined
  preview(sessions: readonly Session[]): Promise<Preview>
  /** Says that it is done, with these lines on how to revert it. */
  report(notes: string[]): void
}

/** Returns the exit code. */
export function changeEverywhere(
  { servers, siteRole }: Members,
  target: Target,
  order: Order,
): Promise<number> {
  return withSessions(servers.filter(answerOf), 'server', target, async sessions => {
    const modes = await Promise.all(sessions.map(session => directiveOf(session, 'shared-config')))
    const isShared = order.isShareable && modes.length > 0 && modes.every(mode => mode === 'yes')
    if (isShared) expectOwnPrimary(siteRole, 'A change of users or shared settings')
    else {
      for (const { answer } of servers) if (answer instanceof Mistake) throw unreached('server', answer)
      await protectNodeLogin(sessions, order)
    }
    const { hazards, reverts } = await order.preview(sessions)
    refuseHazards(hazards, order.isForced)
    const notes = reverts.map(revertNote)
    const code = await attempt(isShared ? changeShared(sessions[0]!, order) : changeEach(sessions, order))
    if (code instanceof Mistake) {
      // The change may itself have cost the reply.
      if (!(code instanceof Refused)) notes.forEach(warn)
      throw code
    }
    order.report(notes)
    return code
  })
}

async function protectNodeLogin(sessions: readonly Session[], { locksOut }: Order): Promise<void> {
  if (sessions.length === 1 || locksOut !== ((await directiveOf(sessions[0]!, 'masteruser')) || 'default'))
    return
  const way = 'change passwords with "holdfast rotate-password"'
  throw new Mistake(`The servers log in to each other as ${locksOut}, and might be locked out; ${way}.`)
}

/** A setting may be the reason why there is no quorum, so there has to be a way without one. */
async function changeShared(session: Session, { request, isForced }: Order): Promise<number> {
  const reply = await attempt(session.ask(...request))
  if (!(reply instanceof Mistake)) return exitCodes.ok
  if (!reply.message.includes(': NOREPLICAS')) throw reply
  if (!isForced) throw new Refused(`${reply.message} With --force it takes effect without a quorum.`)
  await session.ask('CLIENT', 'QUORUM', 'OFF')
  await session.ask(...request)
  warn('No quorum has confirmed the change; repeat it when there is one.')
  return exitCodes.problems
}

async function changeEach(sessions: readonly Session[], { request }: Order): Promise<number> {
  let code: number = exitCodes.ok
  for (const session of sessions) {
    const changed = await attempt(session.ask(...request))
    if (changed instanceof Mistake && session === sessions[0]) throw changed
    const save = () => (request[0] === 'ACL' ? saveUsers(session) : session.ask('CONFIG', 'REWRITE'))
    const result = changed instanceof Mistake ? changed : await attempt(save())
    if (!(result instanceof Mistake)) continue
    warn(`${result.message} It ${result === changed ? 'lacks the change' : 'loses the change at a restart'}.`)
    code = exitCodes.problems
  }
  return code
}
