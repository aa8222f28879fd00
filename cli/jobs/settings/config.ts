/** `holdfast config`: lists and changes the directives of all servers. */
import { directiveName, isShared, SHARED_DIRECTIVES } from '../../../server/config/shared-directives.ts'
import { readCertainTarget, readTarget } from '../../core/connect/target.ts'
import type { Member } from '../../core/deployment/model.ts'
import { exitCodes } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { JobFlags } from '../../core/operation/flags.ts'
import { releaseInAim, spelled } from '../../core/output/hints.ts'
import { print, printJson, table } from '../../core/output/output.ts'
import { changeEverywhere } from './everywhere.ts'
import { directivesLike, listOf } from './holdings.ts'
import { continuesValue, isSecret, OF_ALL_KINDS, plainArguments } from './values.ts'

interface ConfigFlags extends JobFlags {
  readonly force?: boolean
  readonly each?: boolean
}

/** Setting these one server after the other would break the deployment. */
const TOOLS: ReadonlyMap<string, string> = new Map([
  ['masterauth', 'rotate-password'],
  ['quorum-writes', 'quorum-writes <mode>'],
])

/** Addresses, certificates, backups and the token belong to each site. */
const OF_SITE = /^(backup-|bind|control-|tls-.*(file|dir|pass)$)|(^|-)port$|-announce-/

/** Without a pattern: the shared ones. */
export async function getConfig(pattern: string | undefined, flags: ConfigFlags): Promise<number> {
  const target = readTarget(undefined, flags, 'server')
  const found = (await listOf(target, directivesLike(pattern ?? '*')))
    .filter(({ name }) => pattern !== undefined || SHARED_DIRECTIVES.has(name))
    .map(({ name, value, ...holders }) => {
      const scope = SHARED_DIRECTIVES.has(directiveName(name)) ? 'deployment' : 'server'
      return { name, scope, value: value && isSecret(name) ? '(hidden)' : value, ...holders }
    })
  if (found.length === 0) throw new Mistake(`No directive matches ${pattern}.`)
  const rows = found.map(({ name, scope, value, on }) => [name, scope, on, value])
  if (flags.json) printJson(found.map(({ on, ...fields }) => fields))
  else print(...table([['DIRECTIVE', 'SCOPE', 'SERVERS', 'VALUE'], ...rows]))
  return found.every(({ scope, on }) => scope === 'server' || on === 'all')
    ? exitCodes.ok
    : exitCodes.problems
}

function pairsOf(words: readonly string[]): [name: string, value: string][] {
  const lines: string[][] = []
  for (const word of words) {
    const last = lines.at(-1)
    if (last !== undefined && (last.length === 1 || continuesValue(last[0]!, word))) last.push(word)
    else lines.push([word])
  }
  if (lines.at(-1)?.length === 1)
    throw new Mistake('Give a value for each directive, in quotes if it has spaces.')
  return lines.map(([name = '', ...args]) => [name, plainArguments(name, args).join(' ')])
}

export async function setConfig(words: string[], flags: ConfigFlags): Promise<number> {
  const target = readCertainTarget(undefined, flags, 'server')
  const pairs = pairsOf(words)
  const names = pairs.map(([name]) => name)
  for (const name of names) {
    const tool = TOOLS.get(directiveName(name))
    if (tool !== undefined) throw new Mistake(`Change ${name} with "holdfast ${tool}".`)
    if (!flags.each && directiveName(name) === '') throw new Mistake(`There is no directive ${name}.`)
  }
  const { previewDirectives } = await import('./preview.ts')
  return changeEverywhere(target, flags, {
    title: 'config set',
    request: ['CONFIG', 'SET', ...pairs.flat()],
    isShareable: names.every(isShared),
    locksOut: names.map(directiveName).includes('requirepass') ? 'default' : undefined,
    isForced: flags.force,
    partFor({ kind }, shares) {
      const own = pairs.filter(([name]) =>
        kind === 'server'
          ? !OF_SITE.test(directiveName(name)) && !(shares && isShared(name))
          : kind === 'sentinel' && directiveName(name) === 'loglevel',
      )
      return own[0] && [...(kind === 'server' ? [] : ['SENTINEL']), 'CONFIG', 'SET', ...own.flat()]
    },
    async preview(sessions, deployment) {
      // First, because --each does not help a directive that needs a restart.
      const preview = await previewDirectives(sessions, deployment, pairs, target.appliance !== undefined)
      // The servers of a deployment must agree on their backups too.
      const own = names.find(name => !isShared(name) && !directiveName(name).startsWith('backup-'))
      if (own === undefined || flags.each) return preview
      throw new Mistake(`${own} is each server's own; add --each to give all of them this value.`)
    },
    report(notes, members) {
      const rest = names.flatMap(name => whoKeeps(directiveName(name), members)).map(spelled)
      print(`${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} set.`, ...rest, ...notes)
    },
  })
}

/** Sentences on the processes that have the directive too, and were not changed. */
function whoKeeps(name: string, members: readonly Member[]): string[] {
  const isOfAll = OF_ALL_KINDS.test(name) || name.startsWith('tls-')
  const others = members.filter(({ kind }) =>
    kind === 'sentinel'
      ? (isOfAll && name !== 'loglevel') || /^(control-|requirepass)/.test(name)
      : kind === 'proxy' && isOfAll,
  )
  const list = others.map(({ kind, where }) => `${kind} ${where}`).join(', ')
  const edit = releaseInAim() ? "change the chart's values" : 'edit their files and restart them'
  const way = name === 'requirepass' ? 'run "holdfast rotate-password"' : edit
  const role = members[0]?.info?.site?.role
  const staysHere = role !== undefined && (role !== 'active' || OF_SITE.test(name))
  return [
    ...(list === '' ? [] : [`These keep their own ${name} until you ${way}: ${list}.`]),
    ...(staysHere ? [`The other site keeps its own ${name} until you aim this command at it.`] : []),
  ]
}
