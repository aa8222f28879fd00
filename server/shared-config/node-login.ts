/** The login of the servers to each other, which no shared change may break. */
import { couldLogInAgain } from '../../shared/acl/log-in.ts'
import { NODE_USER } from '../../shared/acl/node-user.ts'
import { hashOf, sameHash, type User } from '../../shared/acl/user.ts'
import { DEFAULT_USER } from '../../shared/acl/users.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import { clientState } from '../../shared/client/client.ts'
import type { Server } from '../engine/server.ts'

/** With `masteruser holdfast-node` that user exists, also if no file declares it. */
export function provideNodeUser({ host: { users }, store }: Server): void {
  const password = store.text('masterauth')
  if (store.text('masteruser') === NODE_USER && password !== '' && users.get(NODE_USER) === undefined)
    users.set(NODE_USER, ['on', `>${password}`, '~*', '&*', '+@all'])
}

/** A line that a rewrite has left cannot be told from one that a person has written, so it stays in force. */
export function warnOfFormerSecret({ host: { users }, logger, store }: Server): void {
  const hashes = store.text('masteruser') === NODE_USER ? (users.get(NODE_USER)?.hashes() ?? []) : []
  if (hashes.length === 0 || hashes.includes(hashOf(latin1Bytes(store.text('masterauth'))))) return
  logger.warning(
    `Shared config: the line 'user ${NODE_USER}' in this server's files keeps a password other than ` +
      'masterauth valid. If no node uses that one any more, remove the line and restart.',
  )
}

/**
 * Besides its own passwords the nodes' user takes `masterauth`, and those of a `default` who may do
 * everything anyway. So Redis's habit of one password for `requirepass`, `masterauth` and `auth-pass` works,
 * on however many nodes it has been followed so far.
 */
export function admitsAsNode({ host: { users }, store }: Server, hash: string): boolean {
  const password = store.text('masteruser') === NODE_USER ? store.text('masterauth') : ''
  if (password !== '' && sameHash(hashOf(latin1Bytes(password)), hash)) return true
  return users.default.unlimited && !users.default.noPassword && users.default.admitsHash(hash)
}

/** Whether other servers may depend on a password that this user no longer has. */
export function keepsOthersOut({ clients, store }: Server, user: User): boolean {
  const replicas = [...clients.byId.values()].filter(client => client.has(clientState.replica))
  return (
    store.bool('cluster-enabled') ||
    replicas.some(each => each.user === user.name && !couldLogInAgain(each, user))
  )
}

/** The error for a change of a user after which a server like this one could not follow it; or null. */
export function lockOut({ host, store }: Server, name: string, changed: User | undefined): string | null {
  const password = store.text('masterauth')
  if (name !== ((password && store.text('masteruser')) || DEFAULT_USER)) return null
  const serves = (user: User | undefined): boolean =>
    user?.enabled === true &&
    (name === NODE_USER || user.admits(latin1Bytes(password))) &&
    ['psync', 'replconf'].every(each => user.mayRun(each))
  const present = host.users.get(name)
  if (!serves(present)) return null
  if (serves(changed))
    return present?.mayRun('acl|setuser') && !changed?.mayRun('acl|setuser')
      ? `ERR The servers log in to each other as '${name}', and need ACL SETUSER to pass changes on`
      : null
  const remedy =
    name === NODE_USER
      ? ''
      : `. Change masterauth on every server first, or give them 'masteruser ${NODE_USER}'`
  return `ERR The servers log in to each other as '${name}', and this would lock them out${remedy}`
}
