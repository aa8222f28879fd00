/**
 * What a deployment had beside its data: users, settings and scripts. Whatever could lock somebody out of the
 * target, or was chosen for other machines, is only named.
 */

import { defaultSettings } from '../../../server/backup/own-config.ts'
import { dataStructures } from '../../../server/config/directives/data-structures.ts'
import { SHARED_DIRECTIVES } from '../../../server/config/shared-directives.ts'
import type { Entry } from '../../../server/engine/metadata/format.ts'
import { FLUSH, parseEntry, type SharedKind, topicOf } from '../../../server/shared-config/entry.ts'
import { NODE_USER } from '../../../shared/acl/node-user.ts'
import { headOf, isRoleKey, keyOfLine, requestToSet, rolesIn } from '../../../shared/acl/roles.ts'
import { DEFAULT_USER } from '../../../shared/acl/users.ts'
import { utf8 } from '../../../shared/config/split-args.ts'
import { type Session, textOf } from '../../core/connect/session.ts'
import { sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { count, warn } from '../../core/output/output.ts'
import { type Destination, setting } from './destination.ts'
import { isSelection, type RestoreFlags } from './flags.ts'

/** These neither delete keys nor turn clients away. */
const HARMLESS = /^(notify-keyspace-events$|(lfu|lazyfree|slowlog|commandlog|latency|acllog|search)-)/

interface Item {
  readonly name: string
  readonly value: string
  /** Whether a command had made it under `shared-config`. */
  readonly isShared: boolean
}

function itemsOf(kind: SharedKind, metadata: readonly Entry[]): Item[] {
  const items = new Map<string, Item>()
  for (const each of metadata) {
    const shared = each.kind === kind && parseEntry({ kind, name: each.name }, each.value)
    const topic = topicOf(each.name)
    if (shared) items.set(shared.name, { ...shared, isShared: true })
    else if (each.kind === 'backup-config' && topic.kind === kind && !items.has(topic.name))
      items.set(topic.name, { name: topic.name, value: each.value, isShared: false })
  }
  return [...items.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
}

const rulesOf = ({ value }: Item): string[] => JSON.parse(value)
const namesOf = (items: readonly Item[]): string => items.map(({ name }) => utf8(name)).join(', ')

/** The users with which the operator, the servers and the sentinels log in. */
async function vitalUsers(session: Session): Promise<Set<string | null | undefined>> {
  const clients = textOf(await session.call('CLIENT', 'LIST')).split('\n')
  const nodes = clients.filter(line => / name=sentinel-| flags=\w*S/.test(line))
  const own = [textOf(await session.call('ACL', 'WHOAMI')), await setting(session, 'masteruser')]
  return new Set([DEFAULT_USER, NODE_USER, ...own, ...nodes.map(line => / user=([^ ]+)/.exec(line)?.[1])])
}

export class Belongings {
  private readonly users: Item[] = []
  private readonly settings: Item[] = []
  private scripts: Item[] = []
  private isShared = false

  /** Changes nothing, and names what will be left out. */
  static async of(
    metadata: readonly Entry[],
    { session }: Destination,
    flags: RestoreFlags,
  ): Promise<Belongings> {
    const chosen = new Belongings()
    const { from, history, quiet, withUsers = false } = flags
    if (!withUsers && (!(from ?? history) || isSelection(flags))) return chosen
    chosen.isShared = (await setting(session, 'shared-config')) === 'yes'
    chosen.scripts = itemsOf('script', metadata).filter(
      ({ name, value }) => name !== FLUSH.name && value !== '',
    )
    const users = itemsOf('user', metadata).filter(({ value }) => value !== '')
    const notes = [
      ...(await chosen.chooseUsers(users, session, withUsers)),
      await chosen.chooseSettings(itemsOf('setting', metadata), session, withUsers),
    ]
    for (const note of notes) if (note !== null && !quiet) warn(note)
    const fleeting = chosen.isShared ? '' : namesOf([...chosen.users, ...chosen.settings])
    if (fleeting !== '')
      warn(
        `Without shared-config yes, only the primaries get these, until they restart; ` +
          `put them into the files of all servers: ${fleeting}.`,
      )
    return chosen
  }

  /** Such as `2 users`. */
  get counts(): string[] {
    const kinds = Object.entries({ user: this.users, setting: this.settings, script: this.scripts })
    return kinds.filter(([, { length }]) => length > 0).map(([kind, { length }]) => count(length, kind))
  }

  /** A refusal does not stop the others. */
  async restore(destinations: readonly Destination[]): Promise<void> {
    const refusals: string[] = []
    for (const { session } of this.isShared ? destinations.slice(0, 1) : destinations) {
      const send = async (what: string, ...words: string[]): Promise<void> => {
        const error = await session.errorOf(...words.map(word => Buffer.from(word, 'latin1')))
        if (error !== null) refusals.push(`${session.where} refused the ${utf8(what)}: ${error}`)
      }
      for (const { name, value } of this.scripts) await send(`script ${name}`, 'SCRIPT', 'LOAD', value)
      for (const { name, value } of this.settings) await send(`setting ${name}`, 'CONFIG', 'SET', name, value)
      const rolesFirst = this.users.toSorted((a, b) => Number(isRoleKey(b.name)) - Number(isRoleKey(a.name)))
      for (const user of rolesFirst)
        await send(headOf(user.name).join(' '), ...requestToSet(user.name, rulesOf(user)))
    }
    if (refusals.length > 0) throw new Mistake(sentence(`The keys are restored, but ${refusals.join('; ')}`))
  }

  /** The target's own files count for more than those of the backup. Returns notes. */
  private async chooseUsers(users: readonly Item[], session: Session, isAsked: boolean): Promise<string[]> {
    if (users.length === 0) return []
    const vital = await vitalUsers(session)
    const listed = await session.call('ACL', 'LIST')
    const lines = 'items' in listed ? listed.items.map(line => textOf(line).split(' ')) : []
    const present = new Map(lines.map(words => [keyOfLine(words), words.slice(2)]))
    for (const [name, rules] of present)
      if (vital.has(name)) for (const role of rolesIn(rules)) vital.add(role)
    const stays = ({ name, isShared }: Item): boolean => vital.has(name) || (!isShared && present.has(name))
    if (!isAsked) {
      const { length } = users.filter(user => !stays(user))
      return length === 0
        ? []
        : [`The backup also has ${count(length, 'user')}, which --with-users restores.`]
    }
    // A user with such a role would get rights that it never had.
    const differs = (role: string): boolean => {
      const saved = users.find(({ name }) => name === role)
      if (saved === undefined) return present.has(role)
      return stays(saved) && present.get(role)?.join(' ') !== rulesOf(saved).join(' ')
    }
    const fateOf = (user: Item) =>
      stays(user) ? 'kept' : rolesIn(rulesOf(user)).some(differs) ? 'left' : 'taken'
    const { kept = [], left = [], taken = [] } = Object.groupBy(users, fateOf)
    this.users.push(...taken)
    const notes: string[] = []
    if (kept.length > 0) notes.push(`These users stay as the target has them: ${namesOf(kept)}.`)
    if (left.length > 0)
      notes.push(
        `Users are not restored if one of their roles has other rules at the target: ${namesOf(left)}.`,
      )
    return notes
  }

  /** Only where the target has the default. */
  private async chooseSettings(
    settings: readonly Item[],
    session: Session,
    isAsked: boolean,
  ): Promise<string | null> {
    const left: string[] = []
    for (const item of settings.filter(({ name }) => SHARED_DIRECTIVES.has(name))) {
      const { name, value } = item
      const present = await setting(session, name)
      if (present === value) continue
      const isHarmless = HARMLESS.test(name) || dataStructures.some(each => each.name === name)
      if (isAsked && isHarmless && present === defaultSettings().get(name)) this.settings.push(item)
      else left.push(`${name} ${value}`)
    }
    return left.length === 0
      ? null
      : `These settings were different, and are not restored: ${left.join(', ')}.`
  }
}
