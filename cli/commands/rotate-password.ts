/**
 * `holdfast rotate-password`: all processes accept the new passwords, then all use them, and with `--finish`
 * all drop the old ones. Each step is saved everywhere before the next begins, and may be repeated. So the
 * tool keeps no state, and any process may restart after an interruption.
 *
 * A user without a password takes any, so a first password goes the same way, and `--finish` demands it.
 * While a node is away the nodes' secret stays: with that it comes back, and its server learns the password.
 */
import { NODE_USER } from '../../shared/acl/node-user.ts'
import { DEFAULT_USER } from '../../shared/acl/users.ts'
import { parsePairs } from '../../shared/health/fields.ts'
import type { Questioner } from '../core/connect/questioner.ts'
import { readCertainTarget } from '../core/connect/target.ts'
import { answers, type Member, processesOf } from '../core/deployment/model.ts'
import { proxyMembersOf } from '../core/deployment/shard-proxies.ts'
import { attempt, exitCodes, Refused } from '../core/errors/failure.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { shell } from '../core/io/ports.ts'
import { hashRule } from '../core/local/access.ts'
import { runJob } from '../core/operation/command.ts'
import type { JobFlags } from '../core/operation/flags.ts'
import type { Operation, Step } from '../core/operation/operation.ts'
import { spelled } from '../core/output/hints.ts'
import { print, warn } from '../core/output/output.ts'
import { expectOwnPrimary } from '../core/sites/refusal.ts'
import { outputsOf, replaceSecrets } from '../init/rotation.ts'
import { allShare, directiveOf, roleOf, standbyOf, unreached } from '../jobs/settings/everywhere.ts'
import { checkedPassword, passwordOnStdin, randomPassword } from '../jobs/settings/new-password.ts'
import { oldLoginsAt } from '../jobs/settings/old-logins.ts'
import {
  addPasswords,
  inspect,
  type Plan,
  type Process,
  removePasswords,
  step,
  usePasswords,
} from '../jobs/settings/rotation.ts'

/** A proxy with `logins-from` has read and shown a new login by then. */
const PROXY_WAIT_MS = 6000

interface RotateFlags extends JobFlags {
  readonly finish?: boolean
  readonly force?: boolean
  readonly files?: readonly string[]
}

export async function rotatePassword(argument: string | undefined, flags: RotateFlags): Promise<number> {
  const { HOLDFAST_NEW_PASSWORD = '', HOLDFAST_NEW_SENTINEL_PASSWORD = '' } = shell().env
  const given = readCertainTarget(argument, flags, 'sentinel')
  const password =
    checkedPassword(HOLDFAST_NEW_PASSWORD) ||
    (await passwordOnStdin('Give the new password in HOLDFAST_NEW_PASSWORD, or on stdin.'))
  const ofSentinels = checkedPassword(HOLDFAST_NEW_SENTINEL_PASSWORD) || undefined
  // An earlier run may have removed the old one from some processes.
  const spareLogins = [password, ofSentinels ?? []].flat().map(each => ({ user: '', password: each }))
  await runJob('rotate-password', { ...given, spareLogins }, { ...flags, quiet: true }, async op => {
    const members = await withLatecomers(op)
    const plan = planOf(await inspect(op, members), members, password, ofSentinels)
    await expectWayBack(plan)
    if (flags.finish) expectValid(plan)
    for (const { isServer, session } of plan.processes) if (isServer) await warnOfOtherSource(session)
    const hasOld = (each: Process): boolean => each.hashes.get(DEFAULT_USER)?.join() !== ruleFor(plan, each)
    const finishes = flags.finish || !plan.processes.some(hasOld)
    const steps: Step[] = [
      { what: 'Add the new passwords on all nodes.', take: () => addPasswords(plan) },
      ...stepsForFiles(op, plan, flags.files, finishes),
      { what: 'Let the nodes log in with them.', take: () => usePasswords(plan) },
    ]
    if (finishes && !flags.force) {
      // A proxy with `logins-from` has the login of a node, which may get the new one only in this run.
      if (await isInUse(plan)) await expectProxies(op, plan)
      const losing = plan.processes.filter(
        each => hasOld(each) && (plan.isFirst || each.hashes.has(DEFAULT_USER)),
      )
      if (op.dryRun) await expectClients(plan, losing)
      steps.push({
        what: 'Check that no proxy or client has an old one.',
        take: () => expectProxies(op, plan).then(() => expectClients(plan, losing)),
      })
    }
    if (finishes) steps.push({ what: 'Remove the old passwords.', take: () => removePasswords(plan) })
    const unsaved = op.dryRun || (await attempt(step(plan, () => [])))
    if (unsaved instanceof Mistake)
      throw new Mistake(`Nothing was changed, because a restart would undo it. ${unsaved.message}`)
    const failure = await attempt(op.perform(steps))
    if (failure instanceof Mistake) throw new Mistake(`${failure.message} Run this command again to go on.`)
    for (const line of whatIsLeft(plan, finishes || op.dryRun)) print(spelled(line))
  })
  return exitCodes.ok
}

/** Both sites have the same logins. */
async function membersOf(op: Operation): Promise<Member[]> {
  const deployment = await op.survey()
  expectOwnPrimary(roleOf(deployment), 'A rotation')
  const proxies = deployment.isCluster ? await proxyMembersOf(op.connections, deployment) : []
  return [...processesOf(deployment), ...proxies, ...(await standbyOf(op, deployment))]
}

/** A node that has missed a rotation refuses the password, but takes the nodes' secret. */
async function withLatecomers(op: Operation): Promise<Member[]> {
  const { connections, target } = op
  const members = await membersOf(op)
  const server = members.find(each => each.kind === 'server' && answers(each))
  if (server === undefined) throw unreached(members[0]!)
  if (!members.some(({ answer }) => answer instanceof Refused)) return members
  const password = await directiveOf(await connections.session(server), 'masterauth')
  const spareLogins = [...target.spareLogins!, { user: NODE_USER, password }]
  connections.target = { ...connections.target, spareLogins }
  connections.close()
  return membersOf(op)
}

async function expectWayBack({ absent, isFirst, members, processes }: Plan): Promise<void> {
  if (absent.length === 0) return
  const knowsNodes = ({ hashes, serverUser }: Process): boolean =>
    serverUser === NODE_USER && (hashes.has(NODE_USER) || !hashes.has(DEFAULT_USER))
  const servers = processes.filter(({ isServer }) => isServer).map(({ session }) => session)
  const hasWay = !isFirst && processes.every(knowsNodes) && (await allShare(servers))
  const lost = absent.find(({ answer }) => !hasWay || answer instanceof Refused)
  if (lost !== undefined) throw unreached(lost)
  if (!answers(members[0]!))
    throw new Mistake('Nothing was changed, because the primary is down. Repeat this after the failover.')
}

function ruleFor({ onServers, onSentinels }: Plan, { isServer }: Process): string {
  return hashRule((isServer ? onServers : onSentinels).get(DEFAULT_USER)!)
}

function takesNew(plan: Plan, process: Process): boolean {
  return process.hashes.get(DEFAULT_USER)?.includes(ruleFor(plan, process)) !== false
}

/** Whether all nodes take the new password, and those that lend a login have the last that they take. */
async function isInUse(plan: Plan): Promise<boolean> {
  for (const { hashes, hearsProxies, isServer, sentinelUser, serverUser, session } of plan.processes) {
    const user = isServer ? serverUser : sentinelUser
    if (!hearsProxies || !hashes.has(user)) continue
    const question = isServer
      ? ['CONFIG', 'GET', 'masterauth']
      : ['SENTINEL', 'CONFIG', 'GET', 'sentinel-pass']
    const [, given = ''] = await session.ask<string[]>(...question)
    const { passwords = '' } = parsePairs(await session.request(['ACL', 'GETUSER', user]))
    if (!passwords.endsWith(hashRule(given).slice(1))) return false
    if (isServer) continue
    // A proxy that was refused once has changed to the nodes' secret, which each run replaces.
    const listeners = await session.ask<string>('CLIENT', 'LIST', 'TYPE', 'pubsub')
    if (sentinelUser !== NODE_USER && listeners.includes(` user=${NODE_USER} `)) return false
  }
  return plan.processes.every(each => takesNew(plan, each))
}

/** A mistyped password would become the only one, and applications would notice at their next connection. */
function expectValid(plan: Plan): void {
  for (const alike of Map.groupBy(plan.processes, each => each.isServer).values()) {
    if (alike.some(each => takesNew(plan, each))) continue
    throw new Mistake(
      `${alike[0]!.session.where} does not take this password yet; ` +
        'check it, or run this without --finish first.',
    )
  }
}

/** A proxy stores nothing, so one without `logins-from` needs the password as an application does. */
async function expectProxies(op: Operation, { absent, isFirst, members, processes }: Plan): Promise<void> {
  const areClosed = isFirst || processes.some(each => each.hearsProxies && each.hashes.has(DEFAULT_USER))
  if (!areClosed || !members.some(({ kind }) => kind === 'proxy')) return
  const peers = processes.every(({ isServer }) => isServer) ? 'nodes' : 'sentinels'
  const look = async (): Promise<string | null> => {
    const old = (await membersOf(op)).filter(each => hasOldLogin(each, absent))
    return old.length === 0 ? null : `These proxies would lose the ${peers}: ${listed(old)}`
  }
  const way = 'Restart them with the new password, or add --force.'
  await op.until(look, { waitMs: PROXY_WAIT_MS, gaveUp: lack => `The old password stays. ${lack} ${way}` })
}

/** An open connection stays logged in, so its application would notice only when it connects again. */
async function expectClients(plan: Plan, losing: readonly Process[]): Promise<void> {
  const { clients, unchecked } = await oldLoginsAt(plan, losing)
  if (unchecked.length > 0)
    warn(`These cannot tell which password their clients have: ${unchecked.join(', ')}.`)
  if (clients.length === 0) return
  const [stays, login] = plan.isFirst
    ? ['Clients without a password are still let in.', 'without the new one']
    : ['The old password stays.', 'with it']
  throw new Mistake(
    `${stays} These clients are connected ${login}, and could not connect again: ${clients.join(', ')}. ` +
      'Restart them with the new password, or add --force.',
  )
}

/** One that reads the file of a sentinel which is away goes on with the nodes' secret. */
function hasOldLogin({ row, host }: Member, absent: readonly Member[]): boolean {
  return row?.login === 'old' && !absent.some(each => each.kind === 'sentinel' && each.host === host)
}

function listed(members: readonly Member[]): string {
  return members.map(({ where }) => where).join(', ')
}

function whatIsLeft({ absent, isFirst, members }: Plan, isFinished: boolean): string[] {
  const finish = '"holdfast rotate-password --finish"'
  const unknown = members.filter(({ kind, row }) => kind === 'proxy' && row?.login === undefined)
  const meanwhile = isFirst
    ? 'Clients without a password are still let in.'
    : 'The old password is still valid.'
  return [
    !isFinished &&
      `${meanwhile} When all applications and their proxies have the new one, give it to ${finish}.`,
    unknown.length > 0 &&
      `These proxies could not be checked, and need the password or logins-from: ${listed(unknown)}.`,
    absent.length > 0 &&
      `These do not answer, and keep the old password: ${listed(absent)}. The nodes' secret stays, so that ` +
        `they can come back. Then, or when they are replaced, give the new password to ${finish} again.`,
  ].filter(line => line !== false)
}

function stepsForFiles(
  op: Operation,
  plan: Plan,
  named: readonly string[] | undefined,
  finishes: boolean,
): Step[] {
  const { members, onServers, onSentinels, processes } = plan
  const pair = members[0]!.info!.site?.pair
  const ids = [members[0]!.deployment ?? [], pair?.standby?.id ?? []].flat()
  const sentinels = finishes ? [] : processes.filter(({ isServer }) => !isServer)
  const old = (sentinels[0]?.hashes.get(DEFAULT_USER) ?? []).filter(
    rule =>
      rule !== ruleFor(plan, sentinels[0]!) &&
      sentinels.every(each => each.hashes.get(DEFAULT_USER)?.includes(rule)),
  )
  const lines = members.flatMap(each => (each.kind === 'server' && each.table?.lines) || [])
  const hosts = [...members.map(({ host }) => host), ...lines.map(({ hostname }) => hostname)]
  const outputs = outputsOf(ids, hosts, named)
  if (op.target.appliance === undefined && new Set(outputs.values()).size < ids.length)
    print('If a site has files of init that are not here, repeat this with --files, or no new host can join.')
  return [...outputs.keys()].map(path => ({
    what: `Write them into ${path}.`,
    async take() {
      const ofNodes = onServers.get(NODE_USER) ?? (await directiveOf(processes[0]!.session, 'masterauth'))
      replaceSecrets(path, onServers.get(DEFAULT_USER)!, onSentinels.get(DEFAULT_USER)!, ofNodes, old)
      print(`The files in ${path} are up to date, for new hosts.`)
    },
  }))
}

/** Redis and Valkey cannot tell, and answer with an error. */
async function warnOfOtherSource(server: Questioner): Promise<void> {
  if ((await attempt(server.ask<string>('REPLCONF', 'SHARED-ELSEWHERE', '"masterauth"'))) !== 'true') return
  warn(
    `${server.where} got masterauth from its command line, stdin or an included file. ` +
      'Remove it there before the next restart, which may otherwise bring the old secret back.',
  )
}

function planOf(
  processes: Process[],
  members: Member[],
  password: string,
  ofSentinels: string | undefined,
): Plan {
  const isFirst = processes.some(({ isServer, hashes }) => isServer && !hashes.has(DEFAULT_USER))
  const hashesOn = (servers: boolean) =>
    processes.flatMap(({ isServer, hashes }) => (isServer === servers && hashes.get(DEFAULT_USER)) || [])
  const ofServers = [...hashesOn(true), hashRule(password)]
  const areAlike = hashesOn(false).length === 0 || hashesOn(false).some(hash => ofServers.includes(hash))
  if (!areAlike && ofSentinels === undefined)
    throw new Mistake(
      "The sentinels' password is not the servers'; give their next in HOLDFAST_NEW_SENTINEL_PASSWORD.",
    )
  if (ofSentinels !== undefined && hashesOn(false).length === 0 && !isFirst)
    throw new Mistake('No sentinel has a password to rotate; leave out HOLDFAST_NEW_SENTINEL_PASSWORD.')
  const users = new Set(processes.flatMap(({ serverUser, sentinelUser }) => [serverUser, sentinelUser]))
  const absent = members.filter(each => each.kind !== 'proxy' && !answers(each))
  if (absent.length > 0) users.clear()
  const secrets = [...users].map((user): [string, string] => [user, randomPassword()])
  return {
    processes,
    members,
    absent,
    isFirst,
    onServers: new Map(secrets).set(DEFAULT_USER, password),
    onSentinels: new Map(secrets).set(DEFAULT_USER, ofSentinels ?? password),
  }
}
