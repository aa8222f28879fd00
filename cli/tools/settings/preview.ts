/** What a change would do to a running deployment, and the commands that revert it. */
import { directiveName, isShared } from '../../../server/config/shared-directives.ts'
import { hashRule } from '../../appliance/access.ts'
import { commandLine } from '../../hints.ts'
import { Mistake } from '../../mistake.ts'
import { type Fields, linesOf, listedReplicas, parseInfo } from '../connect/fields.ts'
import type { Session } from '../connect/session.ts'
import { attempt } from '../failure.ts'
import { warn } from '../output.ts'
import { directiveOf, type Preview } from './everywhere.ts'
import { hazardsOf, type Situation } from './hazards.ts'
import { directivesLike, readUsers } from './holdings.ts'
import { Setup } from './setup.ts'
import { userHazards, userRevert, userWith } from './user-change.ts'
import { isSecret } from './values.ts'

function situationOf(infos: readonly Fields[]): Situation {
  const most = (of: (info: Fields) => number) => Math.max(...infos.map(of))
  const sum = (...fields: (string | undefined)[]) =>
    fields.reduce((all, field) => all + Number(field ?? 0), 0)
  const bytes = most(info =>
    sum(info.loading, info.cluster_slots_pfail, info.cluster_slots_fail) > 0
      ? Number.POSITIVE_INFINITY
      : sum(info.used_memory) - sum(info.mem_not_counted_for_evict),
  )
  const databases = most(info => 1 + Number(linesOf(info, /^db(\d+)$/).at(-1)?.[0] ?? -1))
  const primaries = infos.filter(({ role }) => role === 'master')
  return {
    state: 'running',
    replicas: Math.min(infos.length - 1, ...primaries.map(info => listedReplicas(info).length)),
    connections: most(info => sum(info.connected_clients, info.connected_slaves, info.cluster_connections)),
    contents: () => ({ bytes, databases }),
  }
}

async function infoOf(session: Session): Promise<Fields> {
  const info = await session.info()
  return info.cluster_enabled === '1'
    ? { ...info, ...parseInfo(await session.textOf('CLUSTER', 'INFO')) }
    : info
}

export async function previewDirectives(
  sessions: readonly Session[],
  pairs: readonly string[][],
): Promise<Preview> {
  const situation = situationOf(await Promise.all(sessions.map(infoOf)))
  const setups = (await Promise.all(sessions.map(directivesLike('*')))).map(values => new Setup(values))
  const password = pairs.find(([name]) => directiveName(name!) === 'requirepass')?.[1]
  const others = pairs.filter(([name]) => directiveName(name!) !== 'requirepass')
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
  return { hazards: setups.flatMap(setup => hazardsOf(setup, setup.with(others), situation)), reverts }
}

/** @param rules null deletes the user */
export async function previewUser(
  sessions: readonly Session[],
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
  return {
    hazards: userHazards(before, new Map(before).set(name, changed), ofReplicas),
    reverts: revert === null ? [] : [commandLine(revert)],
  }
}
