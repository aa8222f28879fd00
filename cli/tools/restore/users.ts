/** `--with-users`: what commands had changed of a deployment with `shared-config`, from its backup. */

import { SHARED_DIRECTIVES } from '../../../server/config/shared-directives.ts'
import type { Entry as Stored } from '../../../server/engine/metadata/format.ts'
import { type Entry, parseEntry, type SharedKind } from '../../../server/sharing/entry.ts'
import { DEFAULT_USER } from '../../../shared/acl/users.ts'
import { utf8 } from '../../../shared/config/split-args.ts'
import { Mistake } from '../../mistake.ts'
import { textOf } from '../connect/wire.ts'
import { sentence } from '../failure.ts'
import { count } from '../output.ts'
import type { Destination } from './destination.ts'

function entriesOf(kind: SharedKind, metadata: readonly Stored[]): Entry[] {
  return metadata.flatMap(
    each => (each.kind === kind && parseEntry({ kind, name: each.name }, each.value)) || [],
  )
}

/** Without `default`: the target keeps the password with which it was set up. */
export function usersIn(metadata: readonly Stored[]): Entry[] {
  return entriesOf('user', metadata).filter(({ name, value }) => name !== DEFAULT_USER && value !== '')
}

/** In sentences. The settings were made for other machines, so they are only named. */
export function leftOut(metadata: readonly Stored[], withUsers: boolean): string[] {
  const users = withUsers ? 0 : usersIn(metadata).length
  const settings = entriesOf('setting', metadata).filter(({ name }) => SHARED_DIRECTIVES.has(name))
  const listed = settings.map(({ name, value }) => `${name} ${value}`).join(', ')
  return [
    ...(users > 0 ? [`The backup also has ${count(users, 'user')}, which --with-users restores.`] : []),
    ...(listed === '' ? [] : [`These settings had been changed, and are not restored: ${listed}.`]),
  ]
}

/** Changes nothing. Without `shared-config`, the next failover would lose the users. */
export async function expectToTakeUsers({ wire }: Destination): Promise<void> {
  const reply = await wire.ask('CONFIG', 'GET', 'shared-config')
  if (!('items' in reply) || textOf(reply.items[1]) !== 'yes')
    throw new Mistake(`--with-users needs shared-config yes on ${wire.where}, and the right to see that.`)
}

export async function restoreUsers({ wire }: Destination, users: readonly Entry[]): Promise<void> {
  for (const { name, value } of users) {
    const words = [name, 'reset', ...JSON.parse(value)].map(word => Buffer.from(word, 'latin1'))
    const error = await wire.errorOf('ACL', 'SETUSER', ...words)
    if (error !== null)
      throw new Mistake(
        sentence(`The keys are restored, but ${wire.where} refused the user ${utf8(name)}: ${error}`),
      )
  }
}
