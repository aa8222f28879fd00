/** The login of the servers to each other, which no shared change may break. */
import { couldLogInAgain } from '../../shared/acl/log-in.ts'
import { NODE_USER } from '../../shared/acl/node-user.ts'
import { hashOf, sameHash, type User } from '../../shared/acl/user.ts'
import { DEFAULT_USER } from '../../shared/acl/users.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import { clientState } from '../../shared/client/client.ts'
import type { Server } from '../engine/server.ts'
import { digestOf } from './in-force.ts'

/** With `masteruser holdfast-node` that user exists, also if no file declares it. */
export function provideNodeUser({ host: { users }, store }: Server): void {
  const password = store.text('masterauth')
  if (store.text('masteruser') === NODE_USER && password !== '' && users.get(NODE_USER) === undefined)
    users.set(NODE_USER, ['on', `>${password}`, '~*', '&*', '+@all'])
}

/**
 * If none of the passwords of the nodes' user is `masterauth`, an edit or CONFIG SET has replaced them. A
 * rotation adds the new one to the user first, and so keeps both.
 */
export function withoutFormerSecret({ host: { users }, logger, store }: Server, user: User): User {
  const password = store.text('masteruser') === NODE_USER ? store.text('masterauth') : ''
  if (password === '' || user.hashes().length === 0 || user.admits(latin1Bytes(password))) return user
  logger.warning(
    `Shared config: the passwords of the user ${NODE_USER} are ignored, because masterauth is not among ` +
      'them. If other nodes still log in with one, give that user both passwords.',
  )
  return users.draft(NODE_USER, ['resetpass', `>${password}`], user) as User
}

/**
 * CONFIG REWRITE cannot change a command line or an included file. So a server remembers that a command has
 * replaced the secret from there, and goes by its main file whenever a start finds that secret again.
 */
export class ReplacedSecret {
  /**
   * For the state file: the digest of the replaced secret. Until a start finds the main file changed, the
   * digest of the secret that it overrode there follows, because that one has never been in force.
   */
  digests: string | undefined
  /** The digests of what this start has found outside the main file, and in it. */
  private outside = ''
  private inFile = ''
  private readonly server: Server

  constructor(server: Server) {
    this.server = server
  }

  /** At the start. */
  load(digests: string | undefined): void {
    const { logger, store } = this.server
    const [inFile] = store.overridden('masterauth') ?? []
    const [replaced, unused] = digests?.split(' ') ?? []
    this.digests = digests
    this.outside = digestOf(store.text('masterauth'))
    this.inFile = digestOf(inFile ?? '')
    if (inFile === undefined || replaced !== this.outside || unused === this.inFile) return
    this.digests = replaced
    store.put('masterauth', [inFile])
    logger.notice(
      'Shared config: the masterauth from outside the main file has been replaced, and is ignored.',
    )
  }

  /** Returns whether there is something new to save. */
  changed(): boolean {
    const { digests, inFile, outside, server } = this
    if (!server.store.givenElsewhere('masterauth')) return false
    const present = digestOf(server.store.text('masterauth'))
    if (present === outside) this.digests = undefined
    else if (present === inFile) this.digests = outside
    else if (digests !== outside) this.digests = `${outside} ${inFile}`
    return this.digests !== digests
  }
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
