/**
 * The filters of CLIENT LIST and CLIENT KILL, which select connections. They are those of Valkey 9: a
 * connection must meet all of them, and each outside `ONE_SIDED` has an opposite (NOT-...). Redis 8 has
 * some of them: KILL those up to MAXAGE with a single ID, LIST only TYPE and ID. If a filter is repeated, the
 * last one counts, except that IDs are added up.
 */
import { CERTIFICATE, proofOf } from '../acl/log-in.ts'
import type { CommandContext } from '../command/context.ts'
import type { Args } from '../resp/args.ts'
import { errors } from '../resp/errors.ts'
import { type Client, clientState } from './client.ts'
import { CAPABILITIES, capabilities, clientFlags, FLAG_LETTERS } from './describe.ts'
import { clientClassArg } from './filter.ts'

type Test = (client: Client) => boolean

/**
 * Parses the value at argument i, after the filter's name, into a test; returns an error text, empty when the
 * reply was sent already.
 */
type Reader = (ctx: CommandContext, args: Args, i: number) => Test | string

/** A missing property, such as a name, is not equal to anything. */
function equal(of: (client: Client) => string): Reader {
  return (_, args, i) => {
    const wanted = args.text(i)
    return client => wanted !== '' && of(client) === wanted
  }
}

/** Requires that some duration of a connection has reached this many seconds. */
function lasting(name: string, since: (client: Client) => number): Reader {
  return ({ now }, args, i) => {
    const seconds = args.int64(i)
    if (seconds === null) return `ERR ${name} is not an integer or out of range`
    if (seconds <= 0n) return `ERR ${name} should be greater than 0`
    return client => Math.floor((now - since(client)) / 1000) >= seconds
  }
}

/** Requires all of the given letters, which must be in `known`. */
function letters(what: string, known: string, of: (client: Client) => string): Reader {
  return (_, args, i) => {
    const wanted = args.text(i)
    const all = [...wanted]
    if (!all.every(letter => known.includes(letter))) {
      const filter = isOpposite(args, i - 1) ? args.keyword(i - 1) : 'provided'
      return `ERR Unknown ${what} found in the ${filter} filter: ${wanted}`
    }
    return client => {
      const found = of(client)
      return all.every(letter => found.includes(letter))
    }
  }
}

/** The peer's address without its port, and without the brackets of an IPv6 address. */
function ip({ addr }: Client): string {
  return addr.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1')
}

const READERS: Record<string, Reader> = {
  TYPE({ reply }, args, i) {
    const wanted = clientClassArg(args, i, reply)
    return wanted === null ? '' : client => client.class() === wanted
  },
  USER({ host }, args, i) {
    const user = args.text(i)
    return host.users.get(user) !== undefined ? client => client.user === user : `ERR No such user '${user}'`
  },
  ADDR: equal(client => client.addr),
  LADDR: equal(client => client.shownLaddr),
  NAME: equal(client => client.name),
  FLAGS: letters('flags', FLAG_LETTERS, clientFlags),
  'LIB-NAME': equal(client => client.libName),
  'LIB-VER': equal(client => client.libVersion),
  DB({ host }, args, i) {
    const db = args.int64(i)
    if (db === null) return `ERR ${args.keyword(i - 1)} is not an integer or out of range`
    if (db >= 0n && db < host.databases) return client => client.db === Number(db)
    return `ERR ${args.keyword(i - 1)} number should be between 0 and ${host.databases - 1}`
  },
  CAPA: letters('capa', CAPABILITIES, capabilities),
  IP: equal(ip),
}

/** These have no opposite. */
const ONE_SIDED: Record<string, Reader> = {
  // Only Holdfast has it. It tests a hash, so it is for users who may read the hashes anyway.
  'OTHER-PASSWORD'({ client: self, host }, args, i) {
    if (!host.users.get(self.user)?.mayRun('acl|getuser')) return 'NOPERM this filter needs ACL GETUSER'
    const spared = [args.text(i), CERTIFICATE]
    return client => !client.has(clientState.unauthenticated) && !spared.includes(proofOf(client))
  },
  MAXAGE: lasting('maxage', client => client.createdAt),
  IDLE: lasting('idle', client => client.lastInteraction),
}

export class ClientFilter {
  /** The requested IDs in their order; null: any. */
  ids: number[] | null = null
  readonly notIds: Set<number> = new Set()
  /** By the filter's name. */
  readonly tests: Map<string, Test> = new Map()
  /** The connection that asks, if it is left out. */
  self: Client | null = null

  /**
   * Parses the arguments from `from` on; null after an error reply. `killing`: for CLIENT KILL, which by
   * default excludes the connection that asks, and has its own error for an invalid ID.
   */
  static read(ctx: CommandContext, args: Args, from: number, killing: boolean): ClientFilter | null {
    const filter = new ClientFilter()
    if (killing) filter.self = ctx.client
    for (let i = from; i < args.argc;) {
      const next = i + 1 < args.argc ? filter.take(ctx, args, i, killing) : errors.syntax
      if (typeof next === 'string') {
        if (next !== '') ctx.reply.error(next)
        return null
      }
      i = next
    }
    return filter
  }

  /**
   * Parses the filter at argument i; returns the argument after it, or an error text, empty when the reply
   * was sent already.
   */
  private take(ctx: CommandContext, args: Args, i: number, killing: boolean): number | string {
    if (args.is(i, 'ID') || args.is(i, 'NOT-ID')) return this.takeIds(args, i, killing)
    if (args.is(i, 'SKIPME')) {
      if (!args.is(i + 1, 'YES') && !args.is(i + 1, 'NO')) return errors.syntax
      this.self = args.is(i + 1, 'YES') ? ctx.client : null
      return i + 2
    }
    const name = args.keyword(i)
    const opposite = isOpposite(args, i)
    const reader = READERS[opposite ? name.slice(4) : name] ?? (opposite ? undefined : ONE_SIDED[name])
    if (reader === undefined) return errors.syntax
    const test = reader(ctx, args, i + 1)
    if (typeof test === 'string') return test
    this.tests.set(name, opposite ? client => !test(client) : test)
    return i + 2
  }

  /**
   * Parses one or more IDs; in CLIENT LIST, every further argument is an ID unless it is the name of a
   * filter.
   */
  private takeIds(args: Args, at: number, killing: boolean): number | string {
    const ids: number[] = []
    let i = at + 1
    for (; i < args.argc && (i === at + 1 || !isWord(args, i)); i++) {
      const id = args.int64(i)
      if (killing && id === null && i > at + 1) break
      if (killing && (id === null || id <= 0n)) return 'ERR client-id should be greater than 0'
      if (id === null) return 'ERR Invalid client ID'
      ids.push(Number(id))
    }
    if (args.is(at, 'ID')) this.ids = [...(this.ids ?? []), ...ids]
    else for (const id of ids) this.notIds.add(id)
    return i
  }

  /** The connections that meet the filters: in order of ID, or in the order of the requested IDs. */
  chosen(ctx: CommandContext): Client[] {
    const { byId } = ctx.clients
    const candidates = this.ids === null ? byId.values() : this.ids.map(id => byId.get(id))
    const chosen: Client[] = []
    for (const client of candidates) if (client !== undefined && this.meets(client)) chosen.push(client)
    return chosen
  }

  private meets(client: Client): boolean {
    if (client === this.self || this.notIds.has(client.id)) return false
    for (const test of this.tests.values()) if (!test(client)) return false
    return true
  }
}

function isOpposite(args: Args, i: number): boolean {
  return args.keyword(i).startsWith('NOT-')
}

/** Whether argument i is the name of a filter with a value, so that no more IDs follow. */
function isWord(args: Args, i: number): boolean {
  if (i + 1 === args.argc) return false
  const name = args.keyword(i).replace(/^NOT-/, '')
  return name === 'ID' || name === 'SKIPME' || name in READERS || name in ONE_SIDED
}
