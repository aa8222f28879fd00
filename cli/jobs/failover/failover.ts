/**
 * `holdfast failover`: asks a sentinel for a planned failover, and waits until the deployment has settled. A
 * coordinated one loses no write. Our sentinels and those of Valkey 9 can lead it, Redis's cannot.
 */

import { addressIn, type Fields, hasFlag, parsePairs } from '../../../shared/health/fields.ts'
import { isUnlisted, recordIn, serverEntry } from '../../../shared/health/listing.ts'
import { answerOf, isSameServer, type Observation, whereIn } from '../../../shared/health/observation.ts'
import { reportOf } from '../../../shared/health/report.ts'
import { readCertainTarget, readTarget } from '../../core/connect/target.ts'
import {
  answers,
  isAt,
  memberAt,
  primaryOf,
  type Sentinel,
  type Server,
  serves,
  type Watch,
} from '../../core/deployment/model.ts'
import { question } from '../../core/deployment/question.ts'
import { sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { type Address, addressText, parseAddress, SERVER_PORT } from '../../core/io/address.ts'
import { ports } from '../../core/io/ports.ts'
import { runJob } from '../../core/operation/command.ts'
import type { JobFlags } from '../../core/operation/flags.ts'
import {
  chooseHeir,
  leadersAmong,
  objectionTo,
  SKILL,
  skillOf,
  type Waivers,
} from '../../core/operation/handover.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { examined } from '../../core/operation/prospect.ts'
import { print, printJson } from '../../core/output/output.ts'
import { type ActiveSite, activeSite } from '../../core/sites/refusal.ts'
import { withWayFor } from '../members/successor.ts'
import { driftProblems } from '../settings/holdings.ts'
import { acceptLoss } from './accept-loss.ts'

interface FailoverFlags extends JobFlags, Waivers {
  readonly to?: string
  readonly coordinated?: boolean
  readonly acceptLoss?: boolean
}

interface Outcome {
  readonly name: string
  /** After a dry run it is still the former one. */
  readonly primary: string
  readonly formerPrimary: string
  readonly coordinated: boolean
}

const POLL_MS = 100
const INTERRUPTED = 'Interrupted. The servers go on with what has begun; "holdfast status" shows the primary.'

const REFUSALS: Readonly<Record<string, string>> = {
  INPROG: 'A failover is in progress already. If it does not end, "holdfast status" shows why.',
  NOGOODSLAVE: 'The sentinel finds no replica fit to be promoted; "holdfast status" shows why.',
}

export async function failover(argument: string | undefined, flags: FailoverFlags): Promise<void> {
  const target = (flags.acceptLoss ? readCertainTarget : readTarget)(argument, flags, 'sentinel')
  const job = async (op: Operation): Promise<void> => {
    const outcome = await promote(op, flags)
    if (flags.json) printJson(outcome)
    else if (!op.dryRun || !op.hasPlanned) print(lineOf(outcome, flags))
  }
  await runJob('failover', target, { ...flags, quiet: true }, job, INTERRUPTED)
}

function lineOf({ name, primary, formerPrimary, coordinated }: Outcome, flags: FailoverFlags): string {
  if (flags.acceptLoss) return `The primary of ${name} is ${primary}, and it takes writes again.`
  if (primary === formerPrimary) return `${primary} is the primary of ${name} already.`
  const loss = coordinated ? '; no write was lost' : ''
  return `The primary of ${name} is now ${primary} (it was ${formerPrimary})${loss}.`
}

export async function promote(op: Operation, flags: FailoverFlags): Promise<Outcome> {
  const wanted = flags.to === undefined ? null : parseAddress(flags.to, SERVER_PORT)
  const atRest = async (): Promise<ActiveSite | string> => {
    const now = await activeSite(op, 'A failover')
    const isBusy = now.sentinels.some(({ row }) => row && hasFlag(row, 'failover_in_progress'))
    if (!isBusy || flags.acceptLoss) return now
    // It may be that of an interrupted run. Only with --to would this one not move the primary again.
    if (wanted === null) throw new Mistake(REFUSALS.INPROG!)
    return REFUSALS.INPROG!
  }
  const site = await op.until(atRest, { strict: true, gaveUp: String })
  const { name, sentinels } = site.watch
  const formerPrimary = site.primary.where
  const outcome = { name, primary: formerPrimary, formerPrimary, coordinated: !flags.acceptLoss }
  const named = wanted && (await findServer(op, site.watch, wanted))
  if (flags.acceptLoss) return { ...outcome, primary: await acceptLoss(op, named?.where ?? null) }
  const leaders = leadersAmong(sentinels)
  if (named?.where === formerPrimary) return outcome
  const leader = leaders.find(each => !isUnlisted(each)) ?? leaders[0]!
  // Any primary is better than none, and the sentinels remember its clock.
  const heir = hasFlag(leader.row!, 's_down') ? named : await lookAhead(op, site.watch, leader, named, flags)
  const take = async (): Promise<void> => {
    const coordinated = await begin(op, site.watch, leader, heir, flags)
    const { promoted, gaveUp } = await untilPromoted(op, leader)
    await untilSettled(op, site, promoted)
    outcome.primary = whereIn(promoted)
    // Giving up ends the pause of the old primary's writes.
    outcome.coordinated = coordinated && !gaveUp
    if (heir !== null && !isAt(addressIn(promoted), heir) && promoted.runid !== heir.info?.runId)
      throw new Mistake(`The primary of ${name} is now ${outcome.primary}, not ${heir.where}.`)
  }
  const step = {
    what: `Make ${heir?.where ?? 'the best replica'} the primary in place of ${formerPrimary}.`,
    take,
  }
  await op.perform([heir !== null && leader.deployment ? withWayFor(op, site, heir, step) : step])
  if (op.dryRun) outcome.coordinated = await begin(op, site.watch, leader, heir, flags)
  return outcome
}

async function lookAhead(
  op: Operation,
  watch: Watch,
  leader: Sentinel,
  named: Server | null,
  waivers: Waivers,
): Promise<Server | null> {
  const servers = await examined(op, watch.servers)
  const chosen = heirIn({ ...watch, servers }, named?.where ?? null, leader.info!.isOurs, waivers)
  const concerned = servers.filter(({ where }, at) => at === 0 || where === (chosen ?? where))
  for (const { code, message } of await driftProblems(concerned, op.connections))
    if (code === 'users-differ') op.warn(`Warning: ${message}`)
  return servers.find(({ where }) => where === chosen) ?? null
}

/**
 * The address of the replica to promote; null leaves the choice to the sentinels.
 * @param mayName whether the leading sentinel takes such an address
 */
export function heirIn(
  seen: Observation,
  wanted: string | null,
  mayName: boolean,
  flags?: Waivers,
): string | null {
  const [primary, ...replicas] = seen.servers
  const waivers = { ...flags, command: 'failover' }
  const rows = reportOf(seen).replicas
  const eligible = replicas.filter(({ where }, at) =>
    wanted === null ? rows[at]!.promotable : where === wanted,
  )
  const unfit = eligible.filter(each => objectionTo(each, primary!, waivers))
  if (unfit.length === 0) return wanted
  const others = eligible.filter(
    each => mayName && answerOf(each) && !serverEntry(recordIn(seen), each)?.drained,
  )
  return chooseHeir(primary!, [...unfit, ...others], waivers).where
}

/** The user may know it by another name than the sentinels do. */
async function findServer(op: Operation, { name, servers }: Watch, wanted: Address): Promise<Server> {
  const namesOf = async (host: string) => [host, ...(await ports().addressesOf(host, op.target.timeoutMs))]
  if ('host' in wanted) {
    const names = await namesOf(wanted.host)
    for (const server of servers.filter(({ port }) => port === wanted.port))
      if ((await namesOf(server.host)).some(each => names.includes(each))) return server
  }
  const replicas = servers.slice(1).map(addressText).join(', ') || 'none'
  throw new Mistake(`${addressText(wanted)} is not a replica of ${name}, which has ${replicas}.`)
}

/** Starts the failover; returns whether it is coordinated. A dry run foresees the leader's answers. */
async function begin(
  op: Operation,
  watch: Watch,
  leader: Sentinel,
  heir: Server | null,
  flags: FailoverFlags,
): Promise<boolean> {
  const request = async (skill: number, ...words: string[]): Promise<string | null> =>
    op.dryRun
      ? foreseen(watch, leader, heir, skill)
      : op.errorOf(leader, 'SENTINEL', 'FAILOVER', watch.name, ...words)
  const refused = (error: string): Mistake =>
    new Mistake(REFUSALS[error.split(' ')[0]!] ?? sentence(`${leader.where} refused the failover: ${error}`))
  const isNamed = heir !== null && watch.servers.length > 2
  const error = await (isNamed
    ? request(SKILL.takesHeir, 'TO', heir.host, String(heir.port))
    : request(SKILL.coordinates, 'COORDINATED'))
  if (error === null) return true
  if (isNamed && error.startsWith('NOGOODSLAVE'))
    throw new Mistake(`The replica ${heir.where} is not fit to be promoted; "holdfast status" shows why.`)
  const isUnknown = /^ERR (wrong number|unknown|syntax)/i.test(error)
  if (!isUnknown && !error.startsWith('NOGOODPRIMARY')) throw refused(error)
  const feat = isNamed ? 'fail over to a given replica' : 'coordinate a failover'
  const why = isUnknown
    ? `The sentinel ${leader.where} cannot ${feat}`
    : `The primary ${whereIn(leader.row!)} is down or cannot hand over`
  if (isNamed) throw new Mistake(`${why}; give that replica the lowest replica-priority, and leave out --to.`)
  if (flags.coordinated) throw new Mistake(`${why}, so nothing was changed.`)
  // Where the replicas elect the primary, no failover loses what a quorum has confirmed.
  const infos = watch.servers.slice(1).flatMap(({ info }) => info ?? [])
  const isSafe = infos.some(info => info.quorum?.generation && info.quorumMode !== 'optional')
  const unless = infos.length === 0 ? ', unless quorum writes are on (no replica could be asked)' : ''
  const loss = `writes that the old primary accepts meanwhile are lost${unless}`
  if (!isSafe && !flags.force)
    throw new Mistake(`${why}, so nothing was changed. With --force it fails over, and ${loss}.`)
  const plainError = await request(SKILL.plain)
  if (plainError !== null) throw refused(plainError)
  if (!isSafe) op.warn(`${why}, so this is a plain one: ${loss}.`)
  return false
}

/** The error of a SENTINEL FAILOVER that needs this skill. */
function foreseen(watch: Watch, leader: Sentinel, heir: Server | null, skill: number): string | null {
  if (skillOf(leader) === SKILL.tilted) return 'it is in TILT, and would begin only after that'
  // This user may not be allowed to ask for its version.
  if (leader.info!.runId && skillOf(leader) < skill) return 'ERR unknown'
  if (skill > SKILL.plain && hasFlag(leader.row!, 's_down')) return 'NOGOODPRIMARY'
  const rows = reportOf(watch).replicas.filter(({ address }) => address === (heir?.where ?? address))
  // For Redis or Valkey, the sentinels would give up the record.
  const isFit = rows.some(
    row => row.promotable || (heir?.isOutdated && row.link === 'up' && row.priority !== 0),
  )
  return isFit ? null : 'NOGOODSLAVE'
}

/**
 * Waits until the leader names a new primary, and returns its row. A promotion may succeed after the leader
 * has given up on it, so only the old primary can tell that nothing has changed.
 */
async function untilPromoted(
  op: Operation,
  leader: Sentinel,
): Promise<{ promoted: Fields; gaveUp: boolean }> {
  let gaveUp = false
  const look = async (): Promise<Fields | string> => {
    const row = parsePairs(await op.ask(leader, 'SENTINEL', 'MASTER', leader.row!.name!))
    if (hasFlag(row, 'failover_in_progress')) return `it is at ${row['failover-state']}`
    if (!isSameServer(row, leader.row!)) return row
    gaveUp = true
    const { info, where } = await question(op.connections, primaryOf(leader))
    // A sentinel closes the connections of a server that it reconfigures, so one silence means nothing.
    if (info === null ? op.advance('silent') : !serves({ info }) || info.isHandingOver)
      return `the sentinel names ${where}, which takes no writes`
    const state = info === null ? 'could not be asked for its role' : 'is still the primary'
    throw new Mistake(
      `The sentinel ${leader.where} gave up, and ${where} ${state}; "holdfast status" may show why.`,
    )
  }
  const late = (lack: string): string =>
    `The failover has not completed before the timeout: ${lack} "holdfast status --watch" follows it.`
  return { promoted: await op.until(look, { strict: true, pollMs: POLL_MS, gaveUp: late }), gaveUp }
}

/** Waits until no sentinel that answers names another primary, and the old one takes no more writes. */
async function untilSettled(
  op: Operation,
  { sentinels, primary, watch }: ActiveSite,
  promoted: Fields,
): Promise<void> {
  // The sentinels cannot demote one that they do not reach.
  const seeds = [...sentinels, ...(hasFlag(watch.newest.primary, 's_down') ? [] : [primary])].filter(answers)
  const look = async (): Promise<string | null> => {
    const now = await op.site({ seeds, follows: 'nothing' })
    const behind = now.sentinels.find(
      each => each.row && !isUnlisted(each) && !isSameServer(each.row, promoted),
    )
    if (behind !== undefined) return `${behind.where} still names the old primary`
    return memberAt(now, primary).info?.role === 'primary' ? `${primary.where} still acts as a primary` : null
  }
  await op.until(look, { pollMs: POLL_MS, gaveUp: lack => `${whereIn(promoted)} was promoted, but ${lack}` })
}
