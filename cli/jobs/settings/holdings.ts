/** The users and directives that each server has, and how they differ. */

import { SHARED_DIRECTIVES } from '../../../server/config/shared-directives.ts'
import { NODE_USER } from '../../../shared/acl/node-user.ts'
import { headOf, isRoleKey, keyOfLine } from '../../../shared/acl/roles.ts'
import { comparable } from '../../../shared/acl/words.ts'
import { parsePairs } from '../../../shared/health/fields.ts'
import { type Problem, problem } from '../../../shared/health/verdict.ts'
import type { Questioner } from '../../core/connect/questioner.ts'
import type { Target } from '../../core/connect/target.ts'
import { Connections } from '../../core/deployment/connections.ts'
import { answers, type Server, serversOf } from '../../core/deployment/model.ts'
import { survey } from '../../core/deployment/survey.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { warn } from '../../core/output/output.ts'

type Asked = Pick<Server, 'address' | 'where' | 'answer' | 'info'>
type Values = ReadonlyMap<string, string | undefined>
type Reader = (session: Questioner) => Promise<Values>

interface Holding {
  readonly where: string
  readonly values: Values
}

/** A value, and the servers that have it. */
type Variant = [value: string | undefined, servers: string[]]

/** The rules by name, or by the key of a role. They have the hashes of the passwords. */
export const readUsers: Reader = async session => {
  const lines = (await session.ask<string[]>('ACL', 'LIST')).map(line => comparable(line).split(' '))
  return new Map(lines.map(words => [keyOfLine(words), words.slice(2).filter(Boolean).join(' ')]))
}

/** How the users of a next primary differ from those in force, as predicates. `owner` has the latter. */
export function userChanges(users: Values, next: Values, owner: string): string[] {
  return [...new Set([...users.keys(), ...next.keys()])]
    .filter(name => name !== NODE_USER && users.get(name) !== next.get(name))
    .map(name => {
      const title = headOf(name).join(' ')
      if (!users.has(name)) return `has the ${title}, ${isRoleKey(name) ? 'which' : 'whom'} ${owner} lacks`
      return `${next.has(name) ? 'has other passwords or rules for' : 'lacks'} the ${title}`
    })
}

export function directivesLike(pattern: string): Reader {
  return async session => new Map(Object.entries(parsePairs(await session.ask('CONFIG', 'GET', pattern))))
}

function askAll(
  servers: readonly Asked[],
  connections: Connections,
  read: Reader,
): Promise<(Holding | Mistake)[]> {
  return Promise.all(
    servers.map(async ({ address, where, answer }) => {
      const values =
        answer instanceof Mistake ? answer : await attempt(connections.session({ address }).then(read))
      return values instanceof Mistake ? values : { where, values }
    }),
  )
}

const isHolding = (answer: Holding | Mistake): answer is Holding => !(answer instanceof Mistake)

/** A value that some of the servers have; `on` names them for a table. */
interface Listed {
  readonly name: string
  readonly value: string
  readonly servers: string[]
  readonly on: string
}

/** Of the servers that tell; the others are named on stderr. */
export async function listOf(target: Target, read: Reader): Promise<Listed[]> {
  const answers = await Connections.with(target, async connections =>
    askAll(serversOf(await survey(connections, { follows: 'servers' })), connections, read),
  )
  const holdings = answers.filter(isHolding)
  if (holdings.length === 0) throw answers[0]
  for (const answer of answers) if (answer instanceof Mistake) warn(answer.message)
  return variantsOf(holdings).flatMap(([name, variants]) =>
    variants.flatMap(([value, servers]) => {
      const on = servers.length === holdings.length ? 'all' : servers.join()
      return value === undefined ? [] : [{ name, value, servers, on }]
    }),
  )
}

/** For each name, in order. The variant of the first server comes first. */
function variantsOf(holdings: readonly Holding[]): [name: string, variants: Variant[]][] {
  const names = [...new Set(holdings.flatMap(({ values }) => [...values.keys()]))].sort()
  return names.map(name => {
    const groups = Map.groupBy(holdings, ({ values }) => values.get(name))
    return [name, [...groups].map(([value, some]) => [value, some.map(({ where }) => where)])]
  })
}

export function withoutHashes(rules: string): string {
  return rules.replace(/ #[0-9a-f]{64}/g, '')
}

/**
 * Only servers of one product and version are compared, because others have other defaults and spellings.
 * Nothing is found where the user may not run ACL LIST and CONFIG GET.
 */
export async function driftProblems(servers: readonly Asked[], connections: Connections): Promise<Problem[]> {
  const problems: Problem[] = []
  for (const alike of Map.groupBy(servers.filter(answers), ({ info }) => info!.product).values()) {
    if (alike.length < 2) continue
    const variants = async (read: Reader) =>
      variantsOf((await askAll(alike, connections, read)).filter(isHolding))
    const [users, directives] = await Promise.all([variants(readUsers), variants(directivesLike('*'))])
    problems.push(...users.flatMap(ofUser), ...directives.flatMap(ofDirective))
  }
  return problems
}

function ofUser([name, variants]: [string, Variant[]]): Problem[] {
  const [model, [at]] = variants.find(([rules]) => rules !== undefined)!
  const permissions = (rules: string) => withoutHashes(rules).replace(' nopass', '')
  // In a rotation, a new server knows only the nodes' present secret.
  const isCommon = (rule: string): boolean =>
    rule[0] === '#' && variants.every(([rules]) => rules?.includes(rule))
  const mayDiffer = name === NODE_USER && model!.split(' ').some(isCommon)
  return variants.flatMap(([rules, servers]) => {
    if (rules === model || (mayDiffer && permissions(rules!) === permissions(model!))) return []
    const on = servers.join(', ')
    const part = permissions(rules ?? '') === permissions(model!) ? 'passwords' : 'rules'
    const what =
      rules === undefined ? `exists on ${at}, but not on ${on}` : `has other ${part} on ${on} than on ${at}`
    return [
      problem('users-differ', servers[0]!, `The user ${name} ${what};`, {
        remedy: 'see "holdfast user --help".',
      }),
    ]
  })
}

function ofDirective([name, all]: [string, Variant[]]): Problem[] {
  const variants = all.filter(([value]) => value !== undefined)
  if (variants.length < 2 || !(SHARED_DIRECTIVES.has(name) || name === 'shared-config')) return []
  const values = variants
    .map(([value, servers]) => `${value || 'empty'} on ${servers.join(', ')}`)
    .join(', but ')
  const remedy = name === 'shared-config' ? '' : `; run "holdfast config set ${name} <value>"`
  return [problem('settings-differ', variants[1]![1][0]!, `${name} is ${values}${remedy}.`, { remedy: '' })]
}
