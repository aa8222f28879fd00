/**
 * The users and settings that an import brings from Holdfast to Holdfast. It only adds: a user that the
 * target has, and a directive that the target has changed from the default, stay as they are. So nobody loses
 * a login.
 */

import { defaultSettings } from '../../../server/backup/own-config.ts'
import { Setup } from '../../../server/config/setup.ts'
import { NODE_USER } from '../../../shared/acl/node-user.ts'
import { keyOfLine, requestToSet, rolesIn } from '../../../shared/acl/roles.ts'
import { DEFAULT_USER } from '../../../shared/acl/users.ts'
import { comparable } from '../../../shared/acl/words.ts'
import { readable } from '../../../shared/bytes/text.ts'
import { parsePairs } from '../../../shared/health/fields.ts'
import { errorIn, listIn } from '../../core/connect/values.ts'
import { sentence } from '../../core/errors/failure.ts'
import { count } from '../../core/output/output.ts'
import { hazardsOf } from '../settings/hazards.ts'
import type { Route } from './route.ts'
import { brief, type Side } from './side.ts'

type Values = Map<string, string>

/** These were chosen for the source's machines and its kind of deployment, or could keep the nodes apart. */
const OF_DEPLOYMENT =
  /^(maxmemory(-clients)?$|appendfsync$|client-.*-limit$|(repl|min-replicas|cluster|site)-)/
const NAMED_MAX = 20

export class Belongings {
  /** The rules, with the hashes of the passwords. */
  readonly users: Values = new Map()
  /** Says what kinds of things do not come. */
  heading = 'Users, passwords, settings and cached scripts stay behind.'
  /** Sentences on what differs, and does not come. */
  readonly notes: string[] = []
  /** All users and roles of the source. */
  private known: Values = new Map()
  private readonly settings: Values = new Map()
  private readonly left: Values = new Map()

  /** Changes nothing. */
  static async of(route: Route): Promise<Belongings> {
    const { destinations, flags, source, sourceInfos, target } = route
    const chosen = new Belongings()
    if (flags.users === false || !sourceInfos[0]!.isOurs || !destinations[0]!.before.isOurs) return chosen
    const [there, here] = [await settingsOf(source), await settingsOf(target)]
    const [users, present] = [await usersOf(source), await usersOf(target)]
    const refusal = [there, here, users, present].find(each => typeof each === 'string')
    if (refusal !== undefined) chosen.notes.push(refusal)
    else if ((here as Values).get('shared-config') !== 'yes')
      chosen.notes.push(
        "They would come with 'shared-config yes' at the target; without it, a failover loses them.",
      )
    else {
      chosen.heading = "Cached scripts, and the settings that are each server's own, stay behind."
      chosen.chooseUsers(users as Values, present as Values, flags.merge === true)
      await chosen.chooseSettings(there as Values, here as Values, route)
    }
    return chosen
  }

  get isEmpty(): boolean {
    return this.users.size + this.settings.size === 0
  }

  /** `1 user (shop) and 1 setting (timeout 300)` */
  get text(): string {
    const kinds = Object.entries({ user: [...this.users.keys()], setting: linesOf(this.settings) })
    return kinds
      .filter(([, { length }]) => length > 0)
      .map(([kind, items]) => `${count(items.length, kind)} (${listText(items)})`)
      .join(' and ')
  }

  /** Whether that directive comes, or is in a note. */
  names(directive: string): boolean {
    return this.settings.has(directive) || this.left.has(directive)
  }

  /** One shard passes them on to all. Returns a sentence for each that is refused, and forgets that one. */
  async bring(target: Side): Promise<string[]> {
    const refusals: string[] = []
    const send = async (kind: string, all: Values, request: (name: string, value: string) => string[]) => {
      for (const [name, value] of all) {
        const error = errorIn(await target.ask(0, 0, ...request(name, value)))
        if (error === null) continue
        all.delete(name)
        refusals.push(sentence(readable(`The target refused the ${kind} ${name}: ${brief(error)}`)))
      }
    }
    // The copy may have taken hours.
    const present = this.users.size === 0 ? new Map() : await usersOf(target)
    if (typeof present === 'string') refusals.push(present)
    for (const name of this.users.keys())
      if (typeof present === 'string' || present.has(name)) this.users.delete(name)
    if (typeof present !== 'string') refusals.push(...this.dropUsersOfOtherRoles(present))
    await send('user', this.users, (name, rules) => requestToSet(name, rules.split(' ')))
    await send('setting', this.settings, (name, value) => ['CONFIG', 'SET', name, value])
    return refusals
  }

  /** No login is added to a target that serves others, nor one without a password to a target with one. */
  private chooseUsers(users: Values, present: Values, isMerge: boolean): void {
    const isOpen = (all: Values, name = DEFAULT_USER): boolean =>
      /^on (.* )?nopass( |$)/.test(all.get(name) ?? '')
    const differing: string[] = []
    const withheld: string[] = []
    for (const [name, rules] of users) {
      if (name === NODE_USER) continue
      if (present.has(name)) {
        if (present.get(name) !== rules) differing.push(name)
      } else if (isMerge || (isOpen(users, name) && !isOpen(present))) withheld.push(name)
      else this.users.set(name, rules)
    }
    this.known = users
    this.notes.push(...this.dropUsersOfOtherRoles(present))
    const why = isMerge ? 'with --merge' : 'without a password'
    if (withheld.length > 0) this.notes.push(`Users do not come ${why}: ${listText(withheld)}.`)
    if (differing.length > 0)
      this.notes.push(
        `These users have other passwords or rules at the target, and keep them: ${listText(differing)}.`,
      )
    if (isOpen(present) && !isOpen(users))
      this.notes.push('The target admits clients without a password, and the source does not.')
  }

  /** Such a user would get rights that it never had. Returns a sentence that names them, if there are any. */
  private dropUsersOfOtherRoles(present: Values): string[] {
    const differs = (role: string): boolean => present.has(role) && present.get(role) !== this.known.get(role)
    const names = [...this.users].flatMap(([name, rules]) =>
      rolesIn(rules.split(' ')).some(differs) ? name : [],
    )
    for (const name of names) this.users.delete(name)
    if (names.length === 0) return []
    return [`Users do not come if one of their roles has other rules at the target: ${listText(names)}.`]
  }

  /** With `--merge` the target serves others too, whose keys an eviction policy would put at risk. */
  private async chooseSettings(there: Values, here: Values, { flags, target }: Route): Promise<void> {
    const bytes = Math.max(...(await target.infos('memory')).map(info => info.memory.used))
    const contents = () => ({ bytes, databases: 1 })
    const setup = new Setup(here)
    for (const [name, usual] of defaultSettings()) {
      const value = there.get(name)
      if (value === undefined || value === usual || value === here.get(name)) continue
      const after = setup.with([[name, value]])
      const hazards = hazardsOf(setup, after, { state: 'running', replicas: 0, connections: 0, contents })
      const stays = flags.merge || OF_DEPLOYMENT.test(name) || here.get(name) !== usual || hazards.length > 0
      ;(stays ? this.left : this.settings).set(name, value)
    }
    if (this.left.size > 0)
      this.notes.push(
        `The source has ${linesOf(this.left).join(', ')}, and the target keeps its own; ` +
          '"holdfast config set <directive> <value>" changes one.',
      )
  }
}

/** Or a sentence that says why they are unknown. */
async function listAt(side: Side, ...words: string[]): Promise<string[] | string> {
  const reply = await side.probe(0, ...words)
  const error = errorIn(reply)
  return error === null
    ? listIn(reply)
    : sentence(`They would come, but ${side.where} answered ${brief(error)}`)
}

async function usersOf(side: Side): Promise<Values | string> {
  const lines = await listAt(side, 'ACL', 'LIST')
  if (typeof lines === 'string') return lines
  const users = lines.map(line => comparable(line).split(' ').filter(Boolean))
  return new Map(users.map(words => [keyOfLine(words), words.slice(2).join(' ')]))
}

/** Only those that are needed, because others are secret. */
async function settingsOf(side: Side): Promise<Values | string> {
  const words = await listAt(
    side,
    'CONFIG',
    'GET',
    'shared-config',
    'cache-mode',
    ...defaultSettings().keys(),
  )
  return typeof words === 'string' ? words : new Map(Object.entries(parsePairs(words)) as [string, string][])
}

function linesOf(settings: Values): string[] {
  return [...settings].map(([name, value]) => `${name} ${value || "''"}`)
}

function listText(items: readonly string[]): string {
  return readable(items.slice(0, NAMED_MAX).join(', ')) + (items.length > NAMED_MAX ? ', ...' : '')
}
