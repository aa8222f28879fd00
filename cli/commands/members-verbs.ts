/** `holdfast members` and its verbs: from the operator's words to the operations, and what they print. */
import type { DeploymentMember } from '../../shared/replication/deployment.ts'
import { readCertainTarget, readTarget } from '../core/connect/target.ts'
import { Standalone } from '../core/deployment/cluster.ts'
import { answers, entryOf, latestIn, memberAt, type Site } from '../core/deployment/model.ts'
import { NotASentinel } from '../core/deployment/seeds.ts'
import { attempt } from '../core/errors/failure.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { addressText } from '../core/io/address.ts'
import { randomHex } from '../core/io/ports.ts'
import { runJob } from '../core/operation/command.ts'
import type { JobFlags } from '../core/operation/flags.ts'
import { type Operation, operate } from '../core/operation/operation.ts'
import { nameOf } from '../core/operation/refusal.ts'
import { print, printJson, warn } from '../core/output/output.ts'
import { clusterMembers } from '../jobs/cluster/members.ts'
import { changeMembers } from '../jobs/members/change.ts'
import { refuseOutdated } from '../jobs/members/enlist.ts'
import { found } from '../jobs/members/found.ts'
import { foundersOf } from '../jobs/members/founders.ts'
import { listingOf, memberLines, tally } from '../jobs/members/listing.ts'
import {
  means,
  type Name,
  nothingToRemove,
  readNames,
  withAdded,
  withDrained,
  without,
  withReplaced,
} from '../jobs/members/names.ts'
import { isVoter, type Members } from '../jobs/members/steps.ts'

type Change = 'add' | 'remove' | 'replace' | 'drain' | 'resume'
export type Verb = 'list' | 'found' | Change

interface MembersFlags extends JobFlags {
  readonly learner?: boolean
  readonly acceptLoss?: boolean
  readonly id?: string
  readonly proxyPort?: number
}

export async function members(verb: Verb, words: readonly string[], flags: MembersFlags): Promise<void> {
  const target =
    verb === 'list'
      ? readTarget(words[0], flags, 'sentinel')
      : readCertainTarget(undefined, flags, 'sentinel')
  const job = async (op: Operation): Promise<unknown> => {
    const site = target.appliance?.isCluster ? null : await attempt(sentinelsOf(op, verb === 'found'))
    if (site === null || site instanceof NotASentinel) {
      return clusterMembers(op, verb, words, flags).catch(error => {
        throw error instanceof Standalone ? (site ?? error) : error
      })
    }
    if (site instanceof Mistake) throw site
    if (verb === 'list') return list(await op.site(), flags)
    return verb === 'found'
      ? foundNamed(op, readNames(words), flags)
      : change(op, verb, readNames(words), flags)
  }
  await (verb === 'list' ? operate(target, {}, job) : runJob(`members ${verb}`, target, flags, job))
}

/** @param areNew their hosts may still be starting */
function sentinelsOf(op: Operation, areNew: boolean): Promise<Site> {
  const look = (): Promise<Site | string> =>
    op.site({ follows: 'nothing' }).catch((error: Error) => {
      if (areNew && error.message.startsWith('Cannot connect')) return error.message
      throw error
    })
  return op.until(look, { strict: true, gaveUp: String })
}

function list(site: Site, { json }: MembersFlags): void {
  const { name, record } = site
  if (record === null)
    throw new Mistake(`${name} has no record of its members; "holdfast members found" makes it.`)
  const listing = listingOf(site)
  if (json) printJson({ name, ...listing })
  else
    print(`${name}: ${tally(record.members)} (deployment-id ${record.id})`, ...memberLines(listing.members))
}

async function foundNamed(op: Operation, names: readonly Name[], flags: MembersFlags): Promise<void> {
  const { acceptLoss, dryRun } = flags
  const founders = foundersOf(await op.site(), names, flags.proxyPort)
  const now = await op.site({ also: founders })
  const seeds = now.sentinels.filter(answers)
  const seen = founders.map(member => memberAt(now, member))
  for (const each of seen) refuseOutdated(each)
  const id = flags.id ?? seen.find(({ deployment }) => deployment)?.deployment ?? randomHex(8)
  const earlier = latestIn(now.servers)
  const record = await found(op.within({ seeds }), { id, members: founders, acceptLoss })
  const isNew = record.generation !== earlier?.generation
  const missing = seen.find(
    each => !entryOf(record.members, each) && !record.members.some(({ id }) => id && id === each.memberId),
  )
  if (missing !== undefined && !isNew) {
    throw new Mistake(
      `${now.name} is founded already, and ${nameOf(missing)} is no member; see "holdfast members --help".`,
    )
  }
  warnIfFrail(record.members)
  if (dryRun && isNew) return
  print(`${now.name} is founded${isNew ? '' : ' already'}: ${tally(record.members)} (deployment-id ${id}).`)
}

async function change(
  op: Operation,
  verb: Change,
  names: readonly Name[],
  flags: MembersFlags,
): Promise<void> {
  const edits: Record<Change, (present: Members) => Members> = {
    add: present => withAdded(present, names, flags.learner === true),
    remove: present => without(present, names),
    replace: present => withReplaced(present, names),
    drain: present => withDrained(present, names, true),
    resume: present => withDrained(present, names, false),
  }
  const leaving = verb === 'remove' ? names : verb === 'replace' ? names.slice(0, 1) : []
  let before: Members = []
  const wanted = (present: Members): Members => {
    before = [...before.filter(member => !entryOf(present, member)), ...present]
    return edits[verb](present)
  }
  const willStop = (member: DeploymentMember): boolean =>
    (verb === 'drain' ? names : leaving).some(name => means(name, member))
  const isNew = (member: DeploymentMember): boolean => verb === 'replace' && means(names[1]!, member)
  const record = await changeMembers(op, wanted, {
    isNew,
    returns: member => verb === 'resume' && names.some(name => means(name, member)),
    keepsMode: true,
    ...(verb === 'drain' && { willStop }),
  })
  for (const name of leaving) if (!before.some(member => means(name, member))) warn(nothingToRemove(name))
  warnIfFrail(flags.dryRun ? edits[verb](before) : record.members)
  if (flags.dryRun) return
  print(`${op.target.name} has ${tally(record.members)}.`)
  const idle = before.filter(willStop)
  const where = idle.map(addressText).join(', ')
  if (verb === 'drain') print(`You may now stop ${where}.`)
  else if (idle.length > 0) print(`Point no application to ${where}; stop them, and keep them off.`)
}

function warnIfFrail(all: Members): void {
  const groups = [all.filter(isVoter), all.filter(({ kind }) => kind === 'sentinel')]
  const few = groups.filter(group => group.length < 3).flat()
  if (few.length > 0) warn(`With ${tally(few).replace(',', ' and')}, one failure leaves no majority.`)
}
