/* `holdfast up`: checks ports and directory, then supervises the appliance until it is told to stop. */

import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import { isatty } from 'node:tty'
import { QUORUM_MODES } from '../../server/config/settings.ts'
import { replacedBackup } from '../../shared/health/sync-set.ts'
import { hasOwnPrimary } from '../../shared/replication/sites.ts'
import { attempt } from '../core/errors/failure.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { Access, accessOf, type Line } from '../core/local/access.ts'
import { busyPorts } from '../core/local/busy-ports.ts'
import { describeCache } from '../core/local/cache.ts'
import {
  becomeSupervisor,
  directoryProblem,
  hasConfig,
  keptConfigProblem,
  keptLayout,
  keptMode,
  keptPorts,
  keptPrimary,
  keptProxyPort,
  keptServers,
  keptShards,
  orphans,
  pageLink,
  removePid,
  resolveDirectory,
  restoreConfigs,
  supervisorPid,
  writeFirstConfigs,
} from '../core/local/directory.ts'
import { writeLines } from '../core/local/edit-config.ts'
import { applyIdentity } from '../core/local/identity.ts'
import {
  busSetting,
  host,
  type Layout,
  layout,
  masterName,
  mostShards,
  type Program,
  portProblem,
  proxyIn,
} from '../core/local/layout.ts'
import { LocalAppliance } from '../core/local/local.ts'
import { PARTIAL_COVERAGE } from '../core/local/shard-proxy.ts'
import { applyTls, authorityOf, type Pems, wishedTls } from '../core/local/tls.ts'
import { commandFor, flagName, type Settings, setting, USUAL, type Words } from '../core/local/wording.ts'
import { aimHintsAt, programWords, shellWord, spelled } from '../core/output/hints.ts'
import { count, print, table, warn } from '../core/output/output.ts'
import { STANDING, WAITING } from '../core/sites/words.ts'
import { holdsCache, Spares, storeStartsEmpty, wantsCache } from './cache.ts'
import { applyDirectives, type DirectiveFlags, givenDirectives, statementsOf } from './directives.ts'
import { LastFlags } from './last-flags.ts'
import {
  applyPasswords,
  describePasswords,
  givenLogins,
  type LoginFlags,
  passwordStatement,
} from './logins.ts'
import { inheritAccess } from './passwords.ts'
import { checkProxyFlag, chooseProxyPort, endLeftProxy, startProxy, writeProxyConfig } from './proxy-setup.ts'
import { checkProxyWishes, isForAll, isProxyWish } from './proxy-wishes.ts'
import { describeMode, hasFormerDefault, noteModeChosen } from './quorum-writes.ts'
import { needsResize, noteWish, unfinishedShards } from './resize.ts'
import { modelOf, resemble, type StandbyFlags } from './standby.ts'
import { Startup } from './startup.ts'
import { StoredSetup } from './stored-setup.ts'
import { Supervisor } from './supervisor.ts'
import { mayShowSecrets } from './url.ts'

const starterPollMs = 500

/** As they were typed. */
export interface Given extends LoginFlags, DirectiveFlags, StandbyFlags {
  readonly port?: string
  readonly sentinelPort?: string
  readonly proxyPort?: string
  readonly shards?: string
  readonly busPort?: string
  readonly data: string
  readonly acceptLoss?: boolean
}

export async function up(given: Given, words: Words): Promise<void> {
  const dataDirectory = resolveDirectory(given.data, words)
  restoreConfigs(dataDirectory, print)
  new Spares(dataDirectory).restoreAll(keptLayout(dataDirectory))
  const settings = settingsOf(given, dataDirectory, words)
  aimHintsAt({ data: given.data, flags: [] })
  const had = keptShards(dataDirectory)
  if (had === 0 && settings.shards > 0)
    throw new Mistake(await (await import('./move-offer.ts')).offerMove(settings, given))
  const cache = wantsCache(given, dataDirectory, settings, words)
  const model = modelOf(given, dataDirectory, settings.shards)
  const mode = given.quorumWrites ?? (model && keptMode(model.dataDirectory)) ?? 'durable'
  if (!QUORUM_MODES.some(known => known === mode)) {
    throw new Mistake(`${setting(words, 'quorumWrites', mode)} is not one of ${QUORUM_MODES.join(', ')}.`)
  }
  // Shards that leave run until the others have their slots.
  const running = { ...settings, shards: Math.max(settings.shards, had ?? 0) }
  const primaryPort = keptPrimary(layout(running, dataDirectory))
  const plan = layout(running, dataDirectory, keptMode(dataDirectory) ?? mode, primaryPort, cache)
  const directives = await givenDirectives(given)
  const pems = wishedTls(given, model ?? plan)
  checkProxyFlag(given.proxyPort, words)
  const problem = await obstacle(plan, settings, words, { ...given, cache })
  if (problem !== undefined) throw new Mistake(problem)
  const resizes = needsResize(plan, settings, words)
  await endLeftProxy(plan)
  const { port: proxyPort, lack } = await chooseProxyPort(given.proxyPort, plan, words)
  const proxy = lack === undefined && proxyPort > 0 ? proxyIn(dataDirectory, proxyPort) : undefined
  const formerProxyPort = keptProxyPort(plan)
  // A port that is taken keeps the proxy from starting only in this run, so a cluster is still set up for it.
  const hasShardProxy = plan.shards > 0 && proxyPort > 0
  checkProxyWishes(directives, hasShardProxy)
  const wishes = { lines: directives.filter(line => !isProxyWish(line)), pems, model, hasShardProxy }

  const logins = givenLogins(given)
  const { last, hasNewPassword } = await writeNodeFiles(plan, { ...given, cache }, wishes, words)
  const appliance = LocalAppliance.in(given.data)!
  const showsSecrets = mayShowSecrets(hasNewPassword) || appliance.isOpen
  const shown = showsSecrets ? appliance.password : undefined
  const forProxy = directives.filter(line => isProxyWish(line) || isForAll(line))
  if (lack === undefined || hasShardProxy) writeProxyConfig(plan, proxyPort, forProxy)
  becomeSupervisor(plan)
  const supervisor = new Supervisor(plan, logins)
  let stopped: Promise<void> | undefined
  const stop = (): Promise<void> => {
    stopped ??= supervisor.stop().then(() => removePid(plan.pidPath))
    return stopped
  }
  const order = plan.shards > 0 ? 'replicas, primaries' : 'sentinels, replicas, primary'
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => {
      if (!stopped) console.log(`\nStopping: ${order}.`)
      void stop()
    })
  }
  // The program that read our output may have ended before us.
  process.stdout.on('error', () => {})
  stopWithStarter(stop, words === 'make')

  const what =
    plan.shards > 0 ? `${count(plan.shards, 'shard')} of three servers` : 'three servers and three sentinels'
  console.log(`Starting ${what} ...`)
  const flagged = last.repeats('quorum-writes') ? undefined : given.quorumWrites
  const isUnchosen = !last.knows('quorum-writes') && hasFormerDefault(dataDirectory, cache)
  const quorumWrites = flagged ?? (isUnchosen ? 'durable' : undefined)
  const startsEmpty = cache || storeStartsEmpty(plan, print)
  const startup = new Startup(supervisor, {
    ...given,
    quorumWrites,
    cache,
    startsEmpty,
    resizes,
    settings,
    words,
    proxy,
    formerProxyPort,
  })
  const failure = await attempt(startup.run())
  if (failure instanceof Mistake && !stopped) {
    await stop()
    throw failure
  }
  const isHidden = shown === undefined && !appliance.isOpen
  const ofProxy = proxy && !stopped ? await startProxy(supervisor, proxy, shown, isHidden) : lack
  if (resizes && !stopped) {
    if (ofProxy !== undefined) print(...ofProxy.split('\n'))
    const unfinished = await attempt(startup.resize())
    if (unfinished instanceof Mistake && !stopped) {
      const lack = `The cluster has not been changed to ${count(settings.shards, 'shard')}.`
      const way = commandFor(words, 'up', { ...settings, shards: plan.shards })
      // Whoever has not asked for the change in this run needs the data.
      if (given.shards === undefined) warn(`${lack} ${spelled(unfinished.message)} The next run tries again.`)
      else {
        await stop()
        throw new Mistake(`${lack} ${unfinished.message} No key is lost; ${way} keeps all its nodes.`)
      }
    }
  }
  if (!stopped) await startup.awaitIndexes()
  if (!stopped) await startup.awaitHistory()
  if (!stopped) {
    last.save(startup.takesWrites || startup.mode === mode ? [] : ['quorum-writes'])
    if (startup.takesWrites) noteModeChosen(dataDirectory)
    if (last.repeats('quorum-writes') && startup.mode !== mode)
      print(last.keeping(`quorum-writes ${startup.mode}`))
    if (ofProxy !== undefined) print('', ...ofProxy.split('\n'))
    if (hasShardProxy && !formerProxyPort) print(...adviceOnCoverage(plan))
    welcome(supervisor, startup, settings, words, showsSecrets)
    await supervisor.watch()
  }
  await stop()
  console.log('Stopped.')
}

/** The simulation configures its nodes with what this writes. */
export async function writeNodeFiles(
  plan: Layout,
  given: Given,
  wishes: { lines: Line[]; pems: Pems | null; model: Layout | undefined; hasShardProxy?: boolean },
  words: Words,
): Promise<{ last: LastFlags; hasNewPassword: boolean }> {
  const fresh = plan.nodes.filter(node => !existsSync(node.configPath))
  const last = lastFlags(plan, given, wishes.lines)
  const { lines, notes } =
    wishes.lines.length === 0
      ? { lines: [], notes: [] }
      : (await import('./changes.ts')).changesOf(plan, wishes.lines, last, given)
  if (plan.shards > (keptShards(plan.dataDirectory) ?? plan.shards)) noteWish(plan, plan.shards)
  writeFirstConfigs(plan)
  if (wishes.hasShardProxy && fresh.length === plan.nodes.length)
    for (const node of fresh) writeLines(node, [PARTIAL_COVERAGE])
  applyIdentity(plan, fresh)
  if (wishes.pems !== null) applyTls(plan, fresh, wishes.pems)
  inheritAccess(fresh, plan.nodes)
  if (wishes.model !== undefined) resemble(plan, wishes.model)
  applyDirectives(plan, fresh, lines)
  last.save(['password', 'quorum-writes'])
  print(...notes)
  const hasNewPassword = applyPasswords(plan, wishes.model === undefined ? fresh : [], given, words, last)
  last.save(['quorum-writes'])
  return { last, hasNewPassword }
}

function lastFlags(plan: Layout, given: Given, lines: readonly Line[]): LastFlags {
  const others = Object.entries({ password: passwordStatement(given), 'quorum-writes': given.quorumWrites })
  const said = new Map([...statementsOf(lines), ...others.filter(([, value]) => value !== undefined)])
  return new LastFlags(plan.dataDirectory, said, given.force === true, keptServers(plan).length === 0)
}

/** What is not given is as in the last run, or else as usual. */
function settingsOf(given: Given, dataDirectory: string, words: Words): Settings {
  if (
    given.shards !== undefined &&
    !(/^[1-9]\d?$/.test(given.shards) && Number(given.shards) <= mostShards)
  ) {
    throw new Mistake(`${flagName(words, 'shards')} must be a number from 1 to ${mostShards}.`)
  }
  const shards = Number(given.shards ?? unfinishedShards(dataDirectory) ?? keptShards(dataDirectory) ?? 0)
  // make always passes a port for the sentinels.
  const isUsual = words === 'make' && Number(given.sentinelPort) === USUAL.sentinelPort
  if (shards > 0 && given.sentinelPort !== undefined && !isUsual) {
    const cluster = given.shards === undefined ? `${given.data} holds a cluster, which` : 'A cluster'
    throw new Mistake(`${cluster} has no sentinels: leave out ${flagName(words, 'sentinelPort')}.`)
  }
  if (shards === 0 && given.busPort !== undefined) {
    throw new Mistake(
      `Only a cluster has a bus: ${flagName(words, 'busPort')} needs ${flagName(words, 'shards')}.`,
    )
  }
  const kept = keptPorts(dataDirectory)
  const portOf = (name: keyof typeof kept) => Number(given[name] ?? (kept[name] || USUAL[name]))
  const port = portOf('port')
  // A 0 that was typed is no port.
  const busPort =
    given.busPort !== undefined && portOf('busPort') === 0 ? -1 : busSetting(port, portOf('busPort'))
  return { port, sentinelPort: portOf('sentinelPort'), shards, busPort, data: given.data }
}

/** @returns why the appliance cannot start, or undefined */
async function obstacle(
  plan: Layout,
  settings: Settings,
  words: Words,
  { cache, standbyOf }: Given,
): Promise<string | undefined> {
  const { data } = settings
  const problem = portProblem(settings, words) ?? directoryProblem(data, plan.dataDirectory, words)
  if (problem) return problem
  const running = supervisorPid(plan)
  const down = commandFor(words, 'down', settings)
  if (running) {
    const isOther =
      settings.shards !== (unfinishedShards(plan.dataDirectory) ?? keptShards(plan.dataDirectory))
    const then = isOther && settings.shards > 0 ? ' Then this command changes its number of shards.' : ''
    return `The appliance in ${data} is already running, pid ${running}; ${down} stops it.${then}`
  }
  const kept = keptConfigProblem(plan, data, words)
  if (kept) return kept
  const busy = await busyPorts(plan.nodes)
  if (busy.length === 0) return undefined
  const elsewhere = commandFor(words, 'up', {
    port: 7001,
    sentinelPort: 27001,
    shards: plan.shards,
    busPort: USUAL.busPort,
    // A directory with configurations is tied to their ports.
    data: plan.nodes.some(hasConfig) ? `${data}-2` : data,
  })
  const following = standbyOf === undefined ? '' : ` --standby-of ${shellWord(standbyOf)}`
  const more = cache ? ` ${setting(words, 'cache')}` : following
  const hint = orphans(plan).length
    ? `Nodes of an earlier run are still there; ${down} stops them.`
    : `Nothing was started; choose other ports, for example: ${elsewhere}${more}.`
  return [...busy, hint].join('\n')
}

/**
 * Stops when the program that started us has ended, for cases without a signal: make does not inform its
 * children when it is killed, or when a terminal is closed in which only make leads a process group. Then our
 * parent process changes, or a terminal no longer is one.
 */
function stopWithStarter(stop: () => Promise<void>, fromMake: boolean): void {
  const parent = fromMake ? process.ppid : undefined
  const terminals = [0, 1, 2].filter(isatty)
  if (parent === undefined && terminals.length === 0) return
  const look = setInterval(() => {
    if ((parent === undefined || process.ppid === parent) && terminals.every(isatty)) return
    clearInterval(look)
    void stop()
  }, starterPollMs)
  look.unref()
}

/** A cluster that gets its proxy later keeps its settings, on which its clients may rely. */
function adviceOnCoverage(plan: Layout): string[] {
  const [name, value] = PARTIAL_COVERAGE
  if (new StoredSetup(accessOf(keptServers(plan))).setup.text(name) === value) return []
  return [
    spelled(
      `A shard that is down stops the clients of all; "holdfast config set ${name} ${value}" ends that.`,
    ),
  ]
}

function welcome(
  supervisor: Supervisor,
  startup: Startup,
  settings: Settings,
  words: Words,
  showsToken: boolean,
): void {
  const { plan, observer } = supervisor
  const down = commandFor(words, 'down', { ...settings, data: plan.dataDirectory })
  const proxies = [...supervisor.processes.keys()].filter(
    each => each.kind === 'proxy' && supervisor.pidOf(each),
  )
  print('', ...tableOf([...proxies, ...plan.nodes], supervisor, startup))
  const primary = plan.nodes.find(node => observer.primaries.has(node))
  const sentinels = plan.nodes.filter(node => node.kind === 'sentinel')
  const members = plan.nodes.filter(node => !observer.isSpare(node))
  const first = sentinels[0] ?? members[0] ?? plan.nodes[0]!
  const dashboard = sentinels[0] ?? members.findLast(node => node !== primary) ?? first
  const { siteRole } = observer
  const state = startup.awaitsSite ? WAITING : siteRole && STANDING[siteRole]
  const standing = `This site ${state}. "holdfast site status" shows both sites.`
  if (holdsCache(plan)) {
    const { setup } = new StoredSetup([new Access(plan.nodes[0]!)])
    print('', ...describeCache(setup.shown('maxmemory'), setup.text('maxmemory-policy')))
    if (startup.mode === 'no') console.log(describeMode(startup.mode, words))
  } else console.log(`\n${siteRole === null ? describeMode(startup.mode, words) : spelled(standing)}`)
  if (startup.takesWrites && new Access(plan.nodes[0]!).value('backup-to') !== '')
    console.log(spelled('It keeps a history: "holdfast restore --before-flush" undoes a FLUSHALL.'))
  for (const line of describePasswords(plan.nodes)) console.log(spelled(line))
  const authority = authorityOf(plan)
  if (authority !== undefined) console.log(`Clients need TLS, and must trust ${fromHere(authority)}.`)
  for (const { name, directory } of plan.nodes) {
    const kept = join(directory, 'dump.rdb.replaced')
    if (existsSync(kept)) warn(replacedBackup(name, kept))
  }
  for (const text of startup.losses) warn(text)
  const tool = (name: string) => `${programWords()} ${name} --data ${shellWord(plan.dataDirectory)}`
  if (showsToken) console.log(`\nOpen the dashboard: ${pageLink(dashboard)}`)
  else console.log(`\nGet the link to the dashboard: ${tool('url')} --dashboard`)
  console.log(`Or ask: ${tool('status')}`)
  const [promotion, clients] =
    plan.shards > 0
      ? ['a replica takes over', `Cluster clients start from any node, such as ${host}:${first.port}`]
      : [
          'the sentinels promote a replica',
          `Clients ask the sentinels on ${sentinels.map(({ port }) => port).join(', ')} for ${masterName}`,
        ]
  if (startup.takesWrites)
    console.log(
      `\nTry it: ${tool('cli')} set greeting hello, then kill -9 ${primary && supervisor.pidOf(primary)} ` +
        `and watch here how ${promotion} and the dead node returns as one.`,
    )
  if (proxies.length === 0 || plan.shards > 0) console.log(`${clients}.`)
  if (proxies.length === 0 && plan.shards > 0)
    console.log(
      `For other clients, ${flagName(words, 'proxyPort')} starts a proxy with one URL for all shards.`,
    )
  console.log(`Ctrl-C here, or ${down} elsewhere, stops everything.\n`)
}

function tableOf(programs: readonly Program[], supervisor: Supervisor, { absent }: Startup): string[] {
  const { plan, observer } = supervisor
  const roleOf = (node: Program): string => {
    if (absent.has(node)) return 'failed'
    if (node.kind !== 'server') return node.kind
    if (observer.isSpare(node)) return 'spare'
    if (!hasOwnPrimary(observer.siteRole)) return observer.siteRole!
    return observer.primaries.has(node) ? 'primary' : 'replica'
  }
  const rows = programs.map(node => [
    `${node.shard ?? 'all'}`,
    roleOf(node),
    `${host}:${node.port}`,
    `${supervisor.pidOf(node) ?? '-'}`,
    `http://${host}:${node.controlPort}`,
    fromHere(node.logPath),
  ])
  const all = [['SHARD', 'ROLE', 'ADDRESS', 'PID', 'CONTROL PLANE', 'LOG'], ...rows]
  return table(plan.shards > 0 ? all : all.map(row => row.slice(1)), 3)
}

/** As it is typed here; a path that leads out of this directory stays whole. */
function fromHere(path: string): string {
  const way = relative(process.cwd(), path)
  return way.startsWith('..') ? path : way
}
