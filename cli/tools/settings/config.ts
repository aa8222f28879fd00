/** `holdfast config`: lists and changes the directives of all servers. */
import { directiveName, isShared, SHARED_DIRECTIVES } from '../../../server/config/shared-directives.ts'
import { Mistake } from '../../mistake.ts'
import { readCertainTarget, readTarget } from '../connect/target.ts'
import { exitCodes } from '../failure.ts'
import type { TargetFlags } from '../flags.ts'
import { print, printJson, table } from '../output.ts'
import { changeEverywhere } from './everywhere.ts'
import { directivesLike, holdingsOf, variantsOf } from './holdings.ts'
import { findMembers } from './members.ts'
import { continuesValue, isSecret, plainArguments } from './values.ts'

interface ConfigFlags extends TargetFlags {
  readonly json?: boolean
  readonly force?: boolean
  readonly each?: boolean
}

/** Setting these one server after the other would break the deployment. */
const TOOLS: ReadonlyMap<string, string> = new Map([
  ['masterauth', 'rotate-password'],
  ['quorum-writes', 'quorum-writes <mode>'],
])

/** Without a pattern: the shared ones. */
export async function getConfig(pattern: string | undefined, flags: ConfigFlags): Promise<number> {
  const target = readTarget(undefined, flags, 'server')
  const holdings = await holdingsOf(
    (await findMembers(target)).servers,
    target,
    directivesLike(pattern ?? '*'),
  )
  const found = variantsOf(holdings)
    .filter(([name]) => pattern !== undefined || SHARED_DIRECTIVES.has(name))
    .flatMap(([name, variants]) =>
      variants.flatMap(([value, servers]) => {
        const scope = SHARED_DIRECTIVES.has(directiveName(name)) ? 'deployment' : 'server'
        return value === undefined
          ? []
          : [{ name, scope, value: value && isSecret(name) ? '(hidden)' : value, servers }]
      }),
    )
  if (found.length === 0) throw new Mistake(`No directive matches ${pattern}.`)
  const isEverywhere = (servers: string[]) => servers.length === holdings.length
  const rows = found.map(({ name, scope, value, servers }) => [
    name,
    scope,
    isEverywhere(servers) ? 'all' : servers.join(),
    value,
  ])
  if (flags.json) printJson(found)
  else print(...table([['DIRECTIVE', 'SCOPE', 'SERVERS', 'VALUE'], ...rows]))
  const agree = found.every(({ scope, servers }) => scope === 'server' || isEverywhere(servers))
  return agree ? exitCodes.ok : exitCodes.problems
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
  return changeEverywhere(await findMembers(target), target, {
    request: ['CONFIG', 'SET', ...pairs.flat()],
    isShareable: names.every(isShared),
    locksOut: names.map(directiveName).includes('requirepass') ? 'default' : undefined,
    isForced: flags.force,
    async preview(sessions) {
      // First, because --each does not help a directive that needs a restart.
      const preview = await previewDirectives(sessions, pairs, target.appliance !== undefined)
      const own = names.find(name => !isShared(name))
      if (own === undefined || flags.each) return preview
      throw new Mistake(`${own} is each server's own; add --each to give all of them this value.`)
    },
    report: notes => print(`${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} set.`, ...notes),
  })
}
