/** Finds the backups that the operator means: by `--from`, or by asking the deployment. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { parseState, STATE_FILE } from '../../../server/backup/identity.ts'
import { UNSHARDED } from '../../../server/backup/layout.ts'
import { StoreError } from '../../../server/backup/store.ts'
import type { Term } from '../../../server/backup/terms.ts'
import { AUTO, DEFAULT_REGION, LOCAL, LOCAL_DIRECTORY } from '../../../server/config/directives/backup.ts'
import type { StoreOptions } from '../../../server/io/backup/object-store.ts'
import { parsePairs } from '../../../shared/health/fields.ts'
import { readChecked } from '../../../shared/io/disk/checked-files.ts'
import { Session } from '../../core/connect/session.ts'
import type { Target } from '../../core/connect/target.ts'
import { attempt, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { LATEST, readTime } from '../../core/flags/times.ts'
import { shellWord } from '../../core/output/hints.ts'
import { warn } from '../../core/output/output.ts'
import { primariesWith } from '../cluster/primaries.ts'
import { askFormer, type FormerBackups, lacksFlush } from './before-shards.ts'
import { catchUp } from './catch-up.ts'
import { locateEntry } from './entry.ts'
import { flagWords, type MomentFlags, type StoreFlags } from './flags.ts'
import type { StoreReader } from './joined-folders.ts'
import { type History, Owners } from './owners.ts'
import { type Holder, ServerDisks } from './server-disks.ts'
import { ShardHistory } from './shard-history.ts'
import { openForTool, storeOptions } from './store-access.ts'
import {
  askTerms,
  type ChosenTerm,
  isSucceeded,
  type SiteTerms,
  type Turn,
  termAt,
  turnsSince,
} from './terms.ts'

export interface Source {
  readonly location: string
  readonly histories: readonly ShardHistory[]
  /** The ID of the history that they make up, and the store's others in words. */
  readonly id: string
  readonly others: readonly string[]
  /** Why archiving fails, if the deployment was asked. */
  readonly problem: string | undefined
  /** Why the store lacks the last writes of the deployment; null if it has them, or none was asked. */
  readonly lag: string | null
  /** Whether it is the history of the deployment that was asked, or of the target of the restore. */
  readonly isOwn: boolean
  /** Whether that deployment was asked, and has taken turns with a second site. */
  readonly hasSwitched: boolean
  /** With `lag`, the last moment that all shards have, if they tell. */
  readonly completeMs?: number | undefined
  /** That of the moment or the flush, if the deployment was asked and knows it. */
  readonly term?: ChosenTerm | undefined
  /** With `hasSwitched`: what both sites have archived since a moment of one history. */
  readonly turnsSince?: ((history: ShardHistory, timeMs: number) => AsyncIterable<Turn | null>) | undefined
}

/** The target of a restore, which with `--from` is not asked for its backups. */
export interface Archiving extends Pick<Source, 'lag'> {
  readonly pin?: { readonly untilMs: number } | undefined
  readonly folder?: string | undefined
  readonly site?: SiteTerms | undefined
}

interface Told extends Partial<StoreOptions>, Pick<Source, 'lag' | 'completeMs' | 'term'> {
  readonly isOfOtherSite?: boolean
  /** Those from before a growth to shards, and whether they are meant. */
  readonly former?: FormerBackups | undefined
  readonly isFormer?: boolean
  readonly location: string
  readonly problem?: string | undefined
  readonly hasSwitched?: boolean
  readonly site?: SiteTerms | undefined
  /** That of one of its shards. */
  readonly folder?: string | undefined
  /** All servers, any of which may have a history on its disk. */
  readonly servers?: readonly Holder[]
  /** What each primary has archived last. */
  readonly heads?: readonly { readonly timeline: string; readonly timeMs: number }[]
}

/** Such as `in /mnt/backups`. */
export function placeText(location: string): string {
  return location === LOCAL ? "on the servers' own disks" : `in ${location}`
}

/** Runs `work`, in which an error of the store is a Mistake. */
export async function withSource<T>(
  flags: StoreFlags & MomentFlags,
  target: () => Target,
  work: (source: Source) => Promise<T>,
  recipient?: Archiving,
): Promise<T> {
  const asked = flags.from && flags.from !== LOCAL ? null : target()
  const active = asked && (await askOrLook(asked))
  let told: Told = active ? inTerm(active, flags, recipient) : { location: flags.from!, lag: null }
  // The servers may still have the history from before they got a store.
  if (flags.from === LOCAL && told.location !== LOCAL)
    told = { location: LOCAL, folder: told.folder, lag: null }
  const isOurs = asked?.appliance !== undefined || (asked?.inPod ?? 'outside') !== 'outside'
  const open = (location: string): StoreReader & Disposable =>
    location === LOCAL
      ? new ServerDisks(active!.servers ?? [])
      : openForTool(storeOptions(flags, { ...told, location }, isOurs), flags.quiet)
  told = await beforeShards(told, flags, recipient, open)
  const { location } = told
  if (location === LOCAL ? told.isOfOtherSite : !/^\w+:\//.test(location) && !existsSync(location))
    throw new Mistake(lackIn(told) ?? `There is no directory ${location} on this machine.`)
  try {
    using store = open(location)
    const owners = await Owners.of(store)
    const chosen = await choose(owners, told, flags, recipient)
    const histories = await ShardHistory.allIn(store, chosen?.folders ?? [])
    const deployment: Partial<Told> = (asked ? told : recipient) ?? {}
    const isOwn = chosen?.folders.some(({ name }) => name === deployment.folder) === true
    const {
      completeMs,
      isOfOtherSite,
      term,
      hasSwitched = false,
      heads = [],
      lag = null,
      problem,
    } = isOwn ? deployment : {}
    // Release 0.5.0 has not recorded that.
    for (const history of histories) history.isOfSite ||= hasSwitched
    if (deployment.site && !isOwn)
      for (const history of histories) history.isSucceeded = isSucceeded(history, deployment.site)
    if (chosen === undefined || histories.length === 0)
      throw new Mistake(
        lackIn(told) ?? `There are no backups ${placeText(location)}; name the place that backup-to names.`,
      )
    for (const { timeline, timeMs } of flags.timeline === undefined ? heads : []) {
      if (await prefer(histories, timeline, timeMs)) continue
      throw new Mistake(
        `Seen from here, the backups ${placeText(location)} lack what the target has archived last; ` +
          'see --from.',
      )
    }
    if (isOfOtherSite && !flags.quiet)
      warn(`The other site was active then; reading its backups in ${location}.`)
    if (told.isFormer && !flags.quiet)
      warn('That was before the move to shards; reading the backups of then.')
    const rest = owners.histories.filter(({ head }) => head !== chosen.head)
    const others = await Promise.all(rest.map(each => owners.describe(each)))
    const turns = told.isFormer ? untilShards : hasSwitched && active ? turnsOf(active, open) : undefined
    const known = { lag, problem, hasSwitched, completeMs, term, turnsSince: turns }
    return await work({ location, histories, id: chosen.id, others, isOwn, ...known })
  } catch (error) {
    const named = told.isOfOtherSite ? { ...flags, from: location, history: told.folder! } : flags
    if (error instanceof Mistake && (named.from ?? named.history))
      error.message = error.message.replace('"holdfast backups"', () => listing(named))
    throw error instanceof StoreError ? new Mistake(sentence(error.message)) : error
  }
}

function turnsOf(active: Told, open: (location: string) => StoreReader & Disposable): Source['turnsSince'] {
  return async function* (history, timeMs) {
    using stores = new DisposableStack()
    const historyOf = async ({ folder, location }: Term): Promise<ShardHistory | undefined> => {
      try {
        const store = stores.use(open(decodeURI(location)))
        const [its] = await ShardHistory.allIn(
          store,
          (await Owners.of(store)).withFolder(folder)?.folders ?? [],
        )
        for (const head of active.heads ?? []) await its?.prefer(head.timeline, head.timeMs)
        return its
      } catch (error) {
        if (error instanceof StoreError) return undefined
        throw error
      }
    }
    yield* turnsSince(active.site!, historyOf, history, timeMs)
    if (active.lag !== null) yield null
  }
}

/** Turns to the other site's backups if they have the moment, or the flush. */
function inTerm(told: Told, flags: StoreFlags & MomentFlags, recipient?: Archiving): Told {
  const { site } = told
  if (site === undefined || (flags.history ?? flags.timeline) !== undefined) return told
  const untilMs = recipient?.pin?.untilMs ?? readTime(flags.at ?? 'latest')
  const term = termAt(site.terms, site.epoch, untilMs, flags.beforeFlush === true)
  if (term === undefined || !told.hasSwitched || [site.id, ''].includes(term.site)) return { ...told, term }
  const place = { location: decodeURI(term.location), folder: term.folder }
  return { ...told, ...place, term, isOfOtherSite: true, lag: null, completeMs: undefined, heads: [] }
}

/** Turns to the backups from before a growth to shards if they have the moment, or the flush. */
async function beforeShards(
  told: Told,
  flags: StoreFlags & MomentFlags,
  recipient: Archiving | undefined,
  open: (location: string) => StoreReader & Disposable,
): Promise<Told> {
  const { folder, former, lag } = told
  if (former === undefined || (flags.history ?? flags.timeline) !== undefined) return told
  const untilMs = recipient?.pin?.untilMs ?? readTime(flags.at ?? 'latest')
  if (untilMs >= former.untilMs) {
    if (!flags.beforeFlush || lag !== null) return told
    try {
      using store = open(told.location)
      const own = await ShardHistory.allIn(store, (await Owners.of(store)).withFolder(folder!)?.folders ?? [])
      if (own.length === 0 || !(await lacksFlush(own, former, untilMs))) return told
    } catch (error) {
      if (error instanceof StoreError) return told
      throw error
    }
  }
  const place = { location: decodeURI(former.location), folder: former.folder }
  return { ...told, ...place, isFormer: true, lag: null, completeMs: undefined, heads: [] }
}

/** What the shards have deleted is not read. */
async function* untilShards(history: ShardHistory, sinceMs: number): AsyncGenerator<Turn | null> {
  yield* [{ history, sinceMs, untilMs: LATEST }, null]
}

/** Why there are no backups, if the deployment has told. */
function lackIn({ folder, isFormer, isOfOtherSite, lag, location }: Told): string | null {
  if (isFormer && location === LOCAL)
    return 'That was before the move to shards. Its history has expired, or has not come along.'
  if (!isOfOtherSite) return lag
  if (location === LOCAL)
    return (
      'The other site was active then, and has that history on its servers\' disks. Aim "holdfast backups ' +
      `export" at it with --history ${folder}, and restore the file here.`
    )
  return (
    `The other site was active then, and its backups in ${location} are not found from here. Repeat this ` +
    `on one of its machines, or add --from <its store or a copy> --history ${folder}.`
  )
}

async function choose(
  owners: Owners,
  told: Told,
  flags: StoreFlags & MomentFlags,
  recipient?: Archiving,
): Promise<History | undefined> {
  if (flags.history) return owners.named(flags.history)
  if (told.folder === undefined) {
    const only = await owners.only(readTime(flags.at ?? 'latest'), recipient?.folder)
    if (owners.histories.length > 1) warn(`Taking the history ${await owners.describe(only!)}.`)
    return only
  }
  const own = owners.withFolder(told.folder)
  const filled =
    own?.hasHadKeys || told.isOfOtherSite || told.isFormer
      ? []
      : owners.histories.filter(each => each.hasHadKeys)
  if (filled.length > 0)
    warn(`This deployment has archived no keys. With --history, there is ${await owners.choices(filled)}.`)
  return own
}

/** The command that lists the same backups. */
function listing(flags: StoreFlags): string {
  const access = ['s3Endpoint', 's3Region', 's3Addressing', 's3Auth', 'credentialsFile'] as const
  const words = ['backups', ...flagWords(flags, 'from', 'history', ...access)]
  return `"holdfast ${words.map(shellWord).join(' ')}"`
}

export async function prefer(
  histories: readonly ShardHistory[],
  timeline: string,
  timeMs: number,
): Promise<boolean> {
  return (await Promise.all(histories.map(history => history.prefer(timeline, timeMs)))).includes(true)
}

/** The history of an appliance can be read while that is stopped. */
async function askOrLook(target: Target): Promise<Told> {
  const { appliance } = target
  const stopped = appliance?.running.length === 0 ? appliance.firstServer : null
  const kept = stopped && optionsIn(name => stopped.value(name), stopped.node.directory)
  if (kept?.location) return { ...kept, lag: null, folder: folderIn(stopped!.node.directory) }
  const located = await attempt(locateEntry(target))
  if (located instanceof Mistake) throw new Mistake(`${located.message} Or name the backups with --from.`)
  const info = await Session.with(located.address, 'server', target, session => session.info('cluster'))
  const primaries = info.isCluster ? await primariesWith(located.address, target) : [{ ...located, target }]
  const all = await Promise.all(
    primaries.map(each =>
      Session.with(each.address, 'server', each.target, session => ask(session, each.target)),
    ),
  )
  return {
    ...(all.find(({ lag }) => lag !== null) ?? all[0]!),
    former: all.find(({ former }) => former !== undefined)?.former,
    problem: all.find(({ problem }) => problem !== undefined)?.problem,
    completeMs: Math.min(...all.map(({ completeMs = LATEST }) => completeMs)),
    heads: all.flatMap(({ heads = [] }) => heads),
    servers: all.flatMap(({ servers = [] }) => servers),
  }
}

export function folderIn(directory: string): string | undefined {
  return parseState(readChecked(resolve(directory, STATE_FILE))?.text ?? '')?.folder
}

/** A server on another machine does not get to name our files of secrets. */
async function ask(session: Session, target: Target): Promise<Told> {
  const { location } = (await session.info('persistence')).backup ?? {}
  if (location === undefined)
    throw new Mistake(`${session.where} has no backup-to, and so no backups; name others with --from.`)
  const config = parsePairs(await session.request(['CONFIG', 'GET', 'backup-*', 'dir']))
  const isHere = 'path' in session.address || /^(127\.|::1$)/.test(session.remoteIp)
  const options = optionsIn(
    name => (isHere || !name.endsWith('-file') ? (config[name] ?? '') : ''),
    config.dir ?? '',
  )
  const { info, lag } = await catchUp(session)
  const { timeline, restorableMs = Number.NaN, problem } = info.backup ?? {}
  return {
    ...options,
    location,
    lag,
    problem: problem && `The backups of ${session.where} fail. ${problem}.`,
    hasSwitched: (info.site?.epoch ?? 0) > 1,
    completeMs: (lag !== null && restorableMs) || undefined,
    site: await askTerms(session, info),
    former: await askFormer(session),
    folder: info.backup?.folder ?? UNSHARDED,
    servers: [...info.replicas.filter(({ isOnline }) => isOnline), session.address].map(address => ({
      address,
      target,
    })),
    heads: timeline === undefined ? [] : [{ timeline, timeMs: restorableMs }],
  }
}

function optionsIn(directive: (name: string) => string, directory: string): StoreOptions {
  const place = (value: string): string => (/^(s3:|$)/.test(value) ? value : resolve(directory, value))
  const to = directive('backup-to')
  return {
    location: place(to === LOCAL || to === AUTO ? LOCAL_DIRECTORY : to),
    endpoint: directive('backup-s3-endpoint'),
    region: directive('backup-s3-region') || DEFAULT_REGION,
    addressing: directive('backup-s3-addressing'),
    auth: directive('backup-s3-auth'),
    credentialsFile: place(directive('backup-credentials-file')),
    keyFile: place(directive('backup-key-file')),
  }
}
