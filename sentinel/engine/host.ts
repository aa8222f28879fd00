/**
 * The sentinel's implementation of what the shared commands need from their process.
 *
 * Departs from Redis: CLIENT PAUSE has no effect, because a sentinel's clients include its peers.
 */
import type { User } from '../../shared/acl/user.ts'
import { userFile } from '../../shared/acl/user-file.ts'
import { Users } from '../../shared/acl/users.ts'
import type { Client } from '../../shared/client/client.ts'
import type { CommandHost, UserFile } from '../../shared/command/context.ts'
import type { CommandTable } from '../../shared/command/table.ts'
import { Tracking } from '../../shared/tracking/tracking.ts'
import type { Sentinel } from './sentinel.ts'

export class SentinelHost implements CommandHost {
  readonly mode: string
  readonly databases: number
  readonly users: Users
  /** Has nothing to report, because there are no keys. */
  readonly tracking: Tracking
  private readonly sentinel: Sentinel
  /** The user `default` as defined by `requirepass`. */
  private readonly given: User

  constructor(sentinel: Sentinel, commands: CommandTable) {
    this.mode = 'sentinel'
    this.databases = 1
    this.sentinel = sentinel
    const { store } = sentinel
    this.tracking = new Tracking(sentinel.clients)
    this.users = new Users(commands, sentinel.aclLog)
    this.users.allChannels = store.text('acl-pubsub-default') === 'allchannels'
    this.users.log.most = store.number('acllog-max-len')
    this.users.requirePassword(store.text('requirepass'))
    this.given = this.users.default
    this.users.configure(store)
  }

  /**
   * The `user` lines for the configuration; none if `aclfile` contains them. The user `default` is omitted as
   * long as only `requirepass` defines it, so that a new password there takes effect.
   */
  userLines(): string[] {
    if (this.userFile() !== null) return []
    return this.users
      .all()
      .filter(user => user !== this.given)
      .map(user => user.line())
  }

  get takesGuests(): boolean {
    return this.sentinel.store.bool('anonymous-discovery')
  }

  role(): string {
    return ''
  }

  userFile(): UserFile | null {
    const { store, world, log } = this.sentinel
    const path = store.path('aclfile')
    return path === '' ? null : userFile(path, this.users, world, log)
  }

  close(client: Client, now: boolean): void {
    this.sentinel.close(client, now)
  }

  pause(): void {}

  unpause(): void {}

  unblock(): boolean {
    return false
  }

  reset(): void {}

  replicate(): void {}
}
