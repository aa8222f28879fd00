/** The argument of every command, in the server and in the sentinel; the server's context adds the data. */
import type { User } from '../acl/user.ts'
import type { Users } from '../acl/users.ts'
import type { Client, MessageKind } from '../client/client.ts'
import type { Clients } from '../client/clients.ts'
import type { Random } from '../ports/random.ts'
import type { CountedAudience, PubSub } from '../pubsub/pubsub.ts'
import type { Args } from '../resp/args.ts'
import type { ReplyWriter } from '../resp/reply-writer.ts'
import type { Tracking } from '../tracking/tracking.ts'
import type { CommandTable } from './table.ts'

export interface CommandContext {
  /** The connection that sent the request. */
  client: Client
  /** Writes the reply. */
  reply: ReplyWriter
  /** Wall-clock ms, sampled once per turn. */
  now: number
  readonly clients: Clients
  readonly commands: CommandTable
  readonly pubsub: PubSub
  readonly random: Random
  /** Functions that differ between server and sentinel. */
  readonly host: CommandHost
}

export interface UserFile {
  /** Loads the users of the file; returns an error text without its code, or null. */
  load(): string | null
  /** Writes the users to the file; false when that failed, which is in the log. */
  save(): boolean
}

/** Does the work of ACL where the users belong to the deployment. The first three write the reply. */
export interface SharedUsers {
  setUser(name: string, rules: readonly string[]): void
  deleteUsers(names: readonly string[]): void
  loadUsers(file: UserFile): void
  saveUsers(file: UserFile): boolean
  /** Whether a password that is not the user's own lets it in. */
  alsoAdmits(user: User, hash: string): boolean
}

/** What shared commands (HELLO, AUTH, CLIENT, SHUTDOWN ...) need from their process. */
export interface CommandHost {
  /** `standalone`, `sentinel` or `cluster`, for HELLO. */
  readonly mode: string
  /** For HELLO, if it can be configured. */
  readonly version?: string
  /** Whether HELLO needs no login, as in a sentinel with `anonymous-discovery`. */
  readonly takesGuests?: boolean
  /** Number of databases; their indexes begin with 0. */
  readonly databases: number
  /** `master` or `replica`, for HELLO; empty in a sentinel, whose HELLO has no role. */
  role(): string
  /** The users and their permissions. */
  readonly users: Users
  /** Only in a server with `shared-config`. */
  sharedUsers?: SharedUsers | undefined
  readonly tracking: Tracking
  /** The file for ACL LOAD and ACL SAVE (aclfile); null when there is none. */
  userFile(): UserFile | null
  /** Closes a client's connection: after its replies (`now` false) or at once. */
  close(client: Client, now: boolean): void
  /** CLIENT PAUSE: until wall-clock ms; all commands or only writes. */
  pause(until: number, all: boolean): void
  unpause(): void
  /** CLIENT UNBLOCK: true when the client was blocked in a command that can be unblocked. */
  unblock(client: Client, withError: boolean): boolean
  /**
   * RESET: clears the state that the process itself keeps for a connection: transaction, watched keys,
   * monitoring.
   */
  reset(client: Client): void
  /** Sends the running command to the replicas although it changed no data; does nothing in a sentinel. */
  replicate(args: Args): void
  /** Keeps the running command's message for the subscribers of proxies. */
  keepMessage?(args: Args, isSharded: boolean): MessageKind
  /** After its delivery here: sends it to the replicas, and in a cluster over the bus. */
  passMessage?(args: Args, isSharded: boolean, kind: MessageKind): void
  /** The subscribers that the running command must count, if they are at another shard. */
  remoteAudience?(): CountedAudience | null
  /** Answers the form of CLIENT LIST or CLIENT KILL that a proxy before shards sends. False for any other. */
  surveyLegs?(ctx: CommandContext, args: Args): boolean
}
