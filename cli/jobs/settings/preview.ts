/** What a change would do to a running deployment, and the commands that revert it. */
import { MISFIT } from '../../../server/config/memory-fit.ts'
import { Setup } from '../../../server/config/setup.ts'
import { directiveName, isShared } from '../../../server/config/shared-directives.ts'
import { capacityAdvice } from '../../../server/memory/granule.ts'
import { fromUtf8, utf8 } from '../../../shared/config/split-args.ts'
import type { Info } from '../../core/connect/info.ts'
import type { Questioner } from '../../core/connect/questioner.ts'
import { answers, type Deployment, type Server, serversOf } from '../../core/deployment/model.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { hashRule } from '../../core/local/access.ts'
import { commandLine, releaseInAim, shellWord } from '../../core/output/hints.ts'
import { warn } from '../../core/output/output.ts'
import { helmSet } from '../../core/pod/chart-ways.ts'
import { directiveOf, type Preview } from './everywhere.ts'
import { hazardsOf, type Situation } from './hazards.ts'
import { directivesLike, readUsers } from './holdings.ts'
import { userHazards, userRevert, userWith } from './user-change.ts'
import { isSecret, setFlag } from './values.ts'

function situationOf(servers: readonly Server[]): Situation {
  const infos = servers.map(({ info }) => info!)
  const most = (of: (info: Info) => number): number => Math.max(...infos.map(of))
  const isPartial = servers.some(({ info, table }) => info!.isLoading || table?.clusterInfo.failingSlots)
  const bytes = isPartial ? Number.POSITIVE_INFINITY : most(({ memory }) => memory.counted || 0)
  const databases = most(info => 1 + (info.databases.at(-1)?.db ?? -1))
  const primaries = infos.filter(({ role }) => role === 'primary')
  return {
    state: 'running',
    memoryLimit: infos.flatMap(({ memory }) => memory.limit ?? []).sort((a, b) => a.bytes - b.bytes)[0],
    replicas: Math.min(infos.length - 1, ...primaries.map(({ replicas }) => replicas.length)),
    connections: most(({ connections }) => connections),
    contents: () => ({ bytes, databases }),
  }
}

/** For directives that a running server does not take. */
function restartAdvice(pairs: readonly string[][], hazards: readonly string[], isOfUp: boolean): string {
  const flags = pairs.flatMap(([name = '', value = '']) => setFlag(name, fromUtf8(value))).map(utf8)
  const release = releaseInAim()
  const values = pairs.map(([name]) => `server.config.${name}=<value>`).join(',')
  const way = isOfUp
    ? `Stop the appliance, and start it once with: ${commandLine(['up', ...flags])}`
    : release !== null
      ? `Give it to the chart, which restarts the pods: ${helmSet(release, values)}`
      : "Write it into the servers' files, the chart's values or a --set of holdfast up, and restart them. " +
        `Or repeat your holdfast init with --force ${flags.map(shellWord).join(' ')}, and run update.sh.`
  if (hazards.length === 0) return way
  return `Mind that ${[...new Set(hazards)].join('; ')}${isOfUp ? ', so it also needs --force' : ''}. ${way}`
}

/**
 * @param isOfUp the servers are those of `holdfast up`
 * @throws Mistake if the change needs a restart
 */
export async function previewDirectives(
  sessions: readonly Questioner[],
  deployment: Deployment,
  pairs: readonly string[][],
  isOfUp: boolean,
): Promise<Preview> {
  const servers = serversOf(deployment).filter(answers)
  const situation = situationOf(servers)
  const setups = (await Promise.all(sessions.map(directivesLike('*')))).map(values => new Setup(values))
  const password = pairs.find(([name]) => directiveName(name!) === 'requirepass')?.[1]
  const others = pairs.filter(([name]) => directiveName(name!) !== 'requirepass')
  const hazards = setups.flatMap(setup => hazardsOf(setup, setup.with(others), situation))
  // Redis and Valkey have other directives that are fixed.
  const ours = setups.filter((_, at) => servers[at]!.info!.isOurs)
  const fixed = pairs.find(([name = '']) => directiveName(name) && ours.some(setup => setup.isFixed(name)))
  if (fixed !== undefined)
    throw new Mistake(
      `Nothing was changed, because ${fixed[0]} needs a restart. ${restartAdvice(pairs, hazards, isOfUp)}`,
    )
  // Such a server refuses it, so --force is no way.
  const tooLarge = situation.memoryLimit?.isGiven && hazards.find(each => each.includes(MISFIT))
  if (tooLarge) throw new Mistake(`Nothing was changed, because ${tooLarge}.`)
  const names = [...new Set(setups.flatMap(setup => setup.with(others).differences(setup)))]
  const former = setups.map(setup =>
    names.flatMap(name => [
      name,
      isSecret(name) && setup.text(name) ? '<the former one>' : setup.shown(name),
    ]),
  )
  const flags = [
    ...(names.every(isShared) ? [] : ['--each']),
    ...(hazardsOf(setups[0]!.with(others), setups[0]!, situation).length > 0 ? ['--force'] : []),
  ]
  const ofOthers = former.flatMap((words, at) =>
    words.join() === former[0]!.join() ? [] : [['cli', '-u', sessions[at]!.where, 'config', 'set', ...words]],
  )
  const reverts =
    names.length === 0 ? [] : [['config', 'set', ...former[0]!, ...flags], ...ofOthers].map(commandLine)
  if (password !== undefined) {
    const rules = ['resetpass', password === '' ? 'nopass' : hashRule(password)]
    reverts.push(...(await previewUser(sessions, 'default', rules)).reverts)
  }
  const setsLimit = pairs.some(([name]) => directiveName(name!) === 'maxmemory')
  const least = Math.min(...servers.map(({ info }) => info!.memory.capacity ?? Infinity))
  const advice = setsLimit ? capacityAdvice(setups[0]!.with(others).number('maxmemory'), least) : null
  if (advice !== null) warn(`Despite this maxmemory, ${advice}`)
  return { hazards, reverts }
}

/** @param rules null deletes the user */
export async function previewUser(
  sessions: readonly Questioner[],
  name: string,
  rules: readonly string[] | null,
): Promise<Preview> {
  const unknown = { hazards: [], reverts: [] }
  const listed = await attempt(readUsers(sessions[0]!))
  if (listed instanceof Mistake) {
    warn(`${listed.message} So the change is not checked.`)
    return unknown
  }
  const before = new Map([...listed].map(([each, line = '']) => [each, userWith(each, line.split(' '))]))
  const old = before.get(name)
  const changed = rules === null ? undefined : userWith(name, rules, old)
  if ((listed.has(name) && old === undefined) || (rules !== null && changed === undefined)) return unknown
  const ofReplicas = sessions.length > 1 ? (await directiveOf(sessions[1]!, 'masteruser')) || 'default' : ''
  const revert = userRevert(name, old, changed)
  const kept = changed?.hashes().filter(hash => old?.hashes().includes(hash)) ?? []
  if (kept.length > 0 && kept.length < changed!.hashes().length)
    warn(`The user ${name} also keeps its earlier passwords. The rule resetpass removes those.`)
  return {
    hazards: userHazards(before, new Map(before).set(name, changed), ofReplicas),
    reverts: revert === null ? [] : [commandLine(revert)],
  }
}
