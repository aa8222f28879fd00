/** The three steps of a new password: all processes take it, all use it, and all drop the old one. */
import { DEFAULT_USER } from '../../../shared/acl/users.ts'
import { isSentinel } from '../../../shared/client/peers.ts'
import { parsePairs } from '../../../shared/health/fields.ts'
import type { Questioner } from '../../core/connect/questioner.ts'
import { answers, type Member } from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { sleep } from '../../core/io/ports.ts'
import { hashRule } from '../../core/local/access.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { count, print, warn } from '../../core/output/output.ts'
import { directiveOf, expectConfig } from './everywhere.ts'
import { readUsers } from './holdings.ts'

/** A sentinel connects anew when it gets another password, as in the run before this one. */
const RECONNECT_MS = 3000
/** At its next tick a primary tells its replicas which connections of proxies have the old password. */
const TICKS_MS = 250

export interface Process {
  readonly session: Questioner
  readonly isServer: boolean
  /** Whether proxies report to it: it is a sentinel, or a node of a cluster. */
  readonly hearsProxies: boolean
  /** Those of each user that has any. */
  readonly hashes: ReadonlyMap<string, string[]>
  /** As whom it logs in to servers, and a sentinel to the other sentinels. */
  readonly serverUser: string
  readonly sentinelUser: string
}

export interface Plan {
  readonly processes: readonly Process[]
  readonly members: readonly Member[]
  /** Servers and sentinels. */
  readonly absent: readonly Member[]
  /** A server has no password yet. Then the sentinels get one too. */
  readonly isFirst: boolean
  /** The new passwords by user. */
  readonly onServers: ReadonlyMap<string, string>
  readonly onSentinels: ReadonlyMap<string, string>
  /** The processes are pods, which write their files at each start. Their manager reports the steps. */
  readonly isUnsaved?: boolean
}

/** By their IDs, or what is missing. A sentinel does not tell its `auth-user`, but the servers see it. */
async function authUsersOf(
  sentinels: readonly Member[],
  servers: readonly Questioner[],
): Promise<Map<Member['memberId'], string> | string> {
  const lists = await Promise.all(servers.map(each => each.ask<string>('CLIENT', 'LIST', 'TYPE', 'pubsub')))
  const watchers = [...lists.join('\n').matchAll(/ name=([^ ]*) .*? user=([^ \n]+)/g)]
    .map(([, name = '', user = '']) => ({ name, user }))
    .filter(isSentinel)
  if (sentinels.length === 0 && watchers.length > 0)
    throw new Mistake('Sentinels watch these servers, and need the password too; name them as the target.')
  const users = new Map<Member['memberId'], string>()
  for (const { memberId, where } of sentinels) {
    const watcher = watchers.find(({ name }) => name.startsWith(`sentinel-${memberId?.slice(0, 8)}-`))
    if (watcher === undefined) return `the sentinel ${where} is logged in to no server`
    users.set(memberId, watcher.user)
  }
  return users
}

export async function inspect(op: Operation, members: readonly Member[]): Promise<Process[]> {
  const { server: live = [], sentinel: sentinels = [] } = Object.groupBy(members.filter(answers), m => m.kind)
  const servers = await Promise.all(live.map(each => op.connections.session(each)))
  await expectConfig(servers)
  const authUsers = await op.until(() => authUsersOf(sentinels, servers), {
    strict: true,
    waitMs: RECONNECT_MS,
    gaveUp: lack => `Nothing was changed, because ${lack}`,
  })
  const loginsOf = async ({ kind, memberId }: Member, session: Questioner): Promise<[string, string]> => {
    if (kind === 'server') return [(await directiveOf(session, 'masteruser')) || DEFAULT_USER, DEFAULT_USER]
    const config = parsePairs(await session.ask('SENTINEL', 'CONFIG', 'GET', 'sentinel-user'))
    return [authUsers.get(memberId)!, config['sentinel-user'] || DEFAULT_USER]
  }
  return Promise.all(
    [...live, ...sentinels].map(async member => {
      const session = await op.connections.session(member)
      const hashes = new Map<string, string[]>()
      for (const [name, rules = ''] of await readUsers(session)) {
        const found = rules.split(' ').filter(rule => rule.startsWith('#'))
        if (found.length > 0) hashes.set(name, found)
      }
      const [serverUser, sentinelUser] = await loginsOf(member, session)
      const isServer = member.kind === 'server'
      const hearsProxies = !isServer || member.info!.isCluster === true
      return { session, isServer, hearsProxies, hashes, serverUser, sentinelUser }
    }),
  )
}

/** The password ends up as the user's last, which is how a proxy's login is told from an old one. */
function setUsers(
  { onServers, onSentinels }: Plan,
  { hearsProxies, isServer, hashes }: Process,
  isOnly: boolean,
): string[][] {
  return [...(isServer ? onServers : onSentinels)]
    .filter(([user]) => hashes.has(user))
    .map(([user, password]) => {
      const rule = hashRule(password)
      const first = isOnly ? ['resetpass'] : hearsProxies ? [rule, rule.replace('#', '!')] : []
      return ['ACL', 'SETUSER', user, ...first, rule]
    })
}

export async function addPasswords(plan: Plan): Promise<void> {
  const { isFirst, processes } = plan
  await step(plan, each => setUsers(plan, each, false))
  const closed = processes.filter(({ hashes }) => isFirst || hashes.has(DEFAULT_USER))
  report(plan, `The new password is valid on ${count(closed.length, 'node')}.`)
  if (closed.length < processes.length) report(plan, 'The sentinels without a password stay so.')
}

export async function usePasswords(plan: Plan): Promise<void> {
  const { absent, isFirst, members, onServers, onSentinels } = plan
  const name = members.find(each => each.kind === 'sentinel' && answers(each))?.row?.name
  await step(plan, ({ isServer, hashes, serverUser, sentinelUser }) => {
    const [password, ofPeers] = [onServers.get(serverUser), onSentinels.get(sentinelUser)]
    // While `default` has no password, AUTH with only a password is an error.
    const named = (directive: string) => (isFirst ? [directive, serverUser] : [])
    if (isServer) return password ? [['CONFIG', 'SET', ...named('masteruser'), 'masterauth', password]] : []
    const isClosed = isFirst || hashes.has(sentinelUser)
    return [
      ...(password ? [['SENTINEL', 'SET', name!, ...named('auth-user'), 'auth-pass', password]] : []),
      ...(ofPeers && isClosed ? [['SENTINEL', 'CONFIG', 'SET', 'sentinel-pass', ofPeers]] : []),
    ]
  })
  if (absent.length === 0) report(plan, 'The nodes log in to each other with new secrets.')
}

export async function removePasswords(plan: Plan): Promise<void> {
  if (plan.isFirst) await closeOtherDoors(plan)
  const required = ['CONFIG', 'SET', 'requirepass', plan.onServers.get(DEFAULT_USER)!]
  await step(plan, each => [...(each.isServer ? [required] : []), ...setUsers(plan, each, true)])
  await sleep(TICKS_MS)
  const result = plan.isFirst ? 'Clients need the password now.' : 'The old passwords are removed.'
  report(plan, `${result} Connections that are open stay logged in.`)
}

/** They come before the servers, because a repetition knows a first password by a server without one. */
async function closeOtherDoors(plan: Plan): Promise<void> {
  const reads = 'control-anonymous-reads'
  const shown = new Set<Questioner>()
  for (const { isServer, session } of plan.processes)
    if (isServer && (await directiveOf(session, reads)) === 'yes') shown.add(session)
  await step(plan, ({ isServer, session }) => {
    if (isServer) return shown.has(session) ? [['CONFIG', 'SET', reads, 'no']] : []
    return [['ACL', 'SETUSER', DEFAULT_USER, hashRule(plan.onSentinels.get(DEFAULT_USER)!)]]
  })
  if (shown.size > 0 && plan.processes.some(({ isServer }) => !isServer))
    warn(
      `The control ports of sentinels with ${reads} stay readable until they restart without it; ` +
        'the next start of "holdfast up" sees to that.',
    )
}

export async function step(plan: Plan, requestsOf: (process: Process) => string[][]): Promise<void> {
  for (const each of plan.processes) {
    const { session, isServer } = each
    for (const request of requestsOf(each)) await session.ask(...request)
    if (plan.isUnsaved) continue
    const error = await session.errorOf('ACL', 'SAVE')
    if (error !== null && !error.includes('not configured to use an ACL file'))
      await session.ask('ACL', 'SAVE')
    await session.ask(...(isServer ? ['CONFIG', 'REWRITE'] : ['SENTINEL', 'FLUSHCONFIG']))
  }
}

function report({ isUnsaved }: Plan, line: string): void {
  if (!isUnsaved) print(line)
}
