/* `holdfast up`: checks ports and directory, then supervises the appliance until it is told to stop. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { isatty } from 'node:tty'
import { QUORUM_MODES } from '../../server/config/settings.ts'
import { attempt } from '../core/errors/failure.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { accessOf, type Line } from '../core/local/access.ts'
import { busyPorts } from '../core/local/busy-ports.ts'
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
  removePid,
  resolveDirectory,
  restoreConfigs,
  supervisorPid,
  writeFirstConfigs,
} from '../core/local/directory.ts'
import { writeLines } from '../core/local/edit-config.ts'
import { applyIdentity } from '../core/local/identity.ts'
import { busSetting, type Layout, layout, mostShards, portProblem, proxyIn } from '../core/local/layout.ts'
import { LocalAppliance } from '../core/local/local.ts'
import { isOfShardProxy, PARTIAL_COVERAGE } from '../core/local/shard-proxy.ts'
import { applyTls, type Pems, wishedTls } from '../core/local/tls.ts'
import { commandFor, flagName, type Settings, setting, USUAL, type Words } from '../core/local/wording.ts'
import { aimHintsAt, shellWord, spelled } from '../core/output/hints.ts'
import { count, print, warn } from '../core/output/output.ts'
import { Spares, storeStartsEmpty, wantsCache } from './cache.ts'
import { applyDirectives, givenDirectives, statementsOf } from './directives.ts'
import type { Given } from './given.ts'
import { Supervisors } from './growth/supervisors.ts'
import { FORMER, WishFiles } from './growth/wish.ts'
import { LastFlags } from './last-flags.ts'
import { applyPasswords, givenLogins, passwordStatement } from './logins.ts'
import { inheritAccess } from './passwords.ts'
import { checkProxyFlag, chooseProxyPort, endLeftProxy, startProxy, writeProxyConfig } from './proxy-setup.ts'
import { checkProxyWishes, isForAll, isProxyWish } from './proxy-wishes.ts'
import { hasFormerDefault, noteModeChosen } from './quorum-writes.ts'
import { needsResize, noteWish, unfinishedShards } from './resize.ts'
import { modelOf, resemble } from './standby.ts'
import { Startup } from './startup.ts'
import { StoredSetup } from './stored-setup.ts'
import { mayShowSecrets } from './url.ts'
import { welcome } from './welcome.ts'

const starterPollMs = 500

export async function up(typed: Given, words: Words): Promise<void> {
  const dataDirectory = resolveDirectory(typed.data, words)
  const isRunning = supervisorPid(keptLayout(dataDirectory)) !== undefined
  if (!isRunning) {
    restoreConfigs(dataDirectory, print)
    new Spares(dataDirectory).restoreAll(keptLayout(dataDirectory))
  }
  const given = withoutFormerPorts(typed, dataDirectory)
  const settings = settingsOf(given, dataDirectory, words)
  aimHintsAt({ data: given.data, flags: [] })
  if (keptShards(dataDirectory) !== 0 || settings.shards === 0)
    return supervise(given, dataDirectory, words, false)
  wantsCache(given, dataDirectory, settings, words)
  if (isRunning) return (await import('./growth/ask.ts')).askToGrow(given, settings, dataDirectory, words)
  const { shards, port, busPort, maxmemory, set = [], ...forServers } = given
  const lines = set.filter(text => !isOfShardProxy(text.split(/[ =]/)[0]!))
  return supervise({ ...forServers, set: lines }, dataDirectory, words, true)
}

/** A line that names the ports of the servers and sentinels stays right when the shards have others. */
function withoutFormerPorts(given: Given, dataDirectory: string): Given {
  const isGrowing =
    keptShards(dataDirectory) === 0 ? given.shards !== undefined : new WishFiles(dataDirectory).wish !== null
  const former = keptPorts(isGrowing ? dataDirectory : join(dataDirectory, FORMER), 0)
  const { port, sentinelPort, ...rest } = given
  return {
    ...rest,
    ...(port !== undefined && Number(port) !== former.port && { port }),
    ...(sentinelPort !== undefined && Number(sentinelPort) !== former.sentinelPort && { sentinelPort }),
  }
}

/** @param grows the appliance has sentinels, and shall move to shards as soon as it serves */
async function supervise(given: Given, dataDirectory: string, words: Words, grows: boolean): Promise<void> {
  const settings = settingsOf(given, dataDirectory, words)
  const had = keptShards(dataDirectory)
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
  const { wish } = new WishFiles(dataDirectory)
  if (had && wish !== null) await (await import('./growth/node-files.ts')).finishFiles(wish, dataDirectory)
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
  const supervisors = new Supervisors(plan, logins)
  const supervisor = supervisors.first
  let stopped: Promise<void> | undefined
  const stop = (): Promise<void> => {
    stopped ??= supervisors.stop().then(() => removePid(plan.pidPath))
    return stopped
  }
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => {
      const order = supervisors.hasShards ? 'replicas, primaries' : 'sentinels, replicas, primary'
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
    const greet = (by = supervisor, began = startup): void =>
      welcome(by, began, settings, words, showsSecrets)
    if (grows) supervisors.askForShards()
    const ending = await attempt(supervisors.watch(words, greet))
    if (ending instanceof Mistake && !stopped) {
      await stop()
      throw ending
    }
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
    const size = plan.shards > 0 && !isOther ? ` with ${count(plan.shards, 'shard')}` : ''
    return `The appliance in ${data} is already running${size}, pid ${running}; ${down} stops it.${then}`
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
