/** Keeps the function libraries the same on all shards of a cluster (docs/internals/catalog.md#libraries). */
import { latin1, latin1Bytes } from '../../shared/bytes/text.ts'
import { type CommandEntry, flagBit } from '../../shared/command/entry.ts'
import { Args } from '../../shared/resp/args.ts'
import { errors } from '../../shared/resp/errors.ts'
import { AntiEntropy } from '../catalog/anti-entropy.ts'
import type { Done } from '../catalog/forwarding.ts'
import { logTogether } from '../catalog/logging.ts'
import { DROP_MS, stampOf, timeOf } from '../catalog/stamp.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { ServerContext } from '../engine/context.ts'
import { KIND_BYTES_MAX } from '../engine/metadata/metadata.ts'
import type { Local } from '../peers/local.ts'
import { Peers, verbIn } from '../peers/peers.ts'
import { dumpLibraries } from '../rdb/function-payload.ts'
import { maySpeakAsMember, notMember } from '../replication/rights.ts'
import type { Functions } from '../scripting/functions/functions.ts'
import { readMetadata } from '../scripting/functions/library.ts'
import { setOwner } from '../scripting/functions/owners.ts'
import { type Entry, LibraryMap, STAMPS, topicOf } from './library-map.ts'
import { LIBRARIES_PROTOCOL, type Verb } from './protocol.ts'

const SILENCE_MS = 10_000
const CLEANING_MS = 60_000
/** With the deleted ones, each of which keeps its stamp on every shard. */
const NAMES_MAX = 10_000
/** A stamp and a digest. */
const RECORD_BYTES = 100

export class SharedLibraries {
  private readonly local: Local
  private readonly cluster: Cluster
  private readonly functions: Functions
  private readonly map: LibraryMap
  private readonly peers: Peers<Verb>
  private readonly shards: AntiEntropy<Entry>
  /** The libraries whose last change has come from another shard, and that no client has asked for since. */
  private readonly heard = new Set<string>()
  private cleansAt = 0

  constructor(local: Local, cluster: Cluster, functions: Functions) {
    this.local = local
    this.cluster = cluster
    this.functions = functions
    this.map = new LibraryMap(local.server.metadata, functions)
    this.peers = new Peers(local.replication.wiring, LIBRARIES_PROTOCOL)
    this.shards = new AntiEntropy(local, cluster, {
      map: this.map,
      peers: this.peers,
      skipsFailed: false,
      merge: entries => void this.merge(entries),
      refusedBy: name => `The primary ${name} takes no function libraries`,
      askVersions: (node, digest, answered) => this.peers.ask(node, 'VERSIONS', digest, answered),
      askMerge: (node, entries, answered) => this.peers.ask(node, 'MERGE', entries, answered),
    })
  }

  cron(): void {
    const { server } = this.local
    this.peers.tick(SILENCE_MS)
    if (!server.authority.may('append')) return
    this.map.refresh()
    this.shards.cron()
    if (this.local.now() < this.cleansAt) return
    this.cleansAt = this.local.now() + CLEANING_MS
    for (const { name, value, stamp } of this.map.all())
      if (value === null && timeOf(stamp) + DROP_MS < server.parts.clock.wallMs())
        server.metadata.delete(STAMPS, name)
  }

  /** The error if the stamps of these libraries cannot be kept, else null. A confined user has less room. */
  lackOfRoom(names: readonly string[], isConfined: boolean): string | null {
    const { metadata } = this.local.server
    const fresh = names.filter(name => metadata.get(STAMPS, name) === undefined)
    const count = metadata.count(STAMPS) + fresh.length
    const isFull =
      (isConfined && count > NAMES_MAX) ||
      metadata.bytesWith(STAMPS, fresh) + fresh.length * RECORD_BYTES > KIND_BYTES_MAX
    return fresh.length > 0 && isFull
      ? 'ERR The cluster has had too many libraries in the last 30 days'
      : null
  }

  /**
   * A client is about to change these libraries. Returns whether another shard has brought that very change.
   * Clients send FUNCTION to every primary, and must not get "already exists" or "not found" for it.
   * @param wanted by name, the digest that a library is to have, or null
   */
  claim(wanted: ReadonlyMap<string, string | null>): boolean {
    this.map.refresh()
    const brought = [...wanted].filter(
      ([name, digest]) =>
        this.heard.delete(name) && (this.functions.libraries.get(name)?.digest ?? null) === digest,
    )
    return brought.length > 0 && brought.length === wanted.size
  }

  /**
   * The client has changed them. On a node without slots that only prepares the node for its next use,
   * perhaps with an outdated copy. So it gets no stamp there, and what the shards have wins.
   */
  stamp(names: readonly string[]): void {
    const { metadata, parts, random } = this.local.server
    for (const name of names) {
      if (this.cluster.topology.myself.slotCount === 0) metadata.delete(STAMPS, name)
      else this.map.record(name, stampOf(parts.clock.wallMs(), random, this.map.floor(topicOf(name))))
    }
  }

  /** Calls `done` when the primaries that answer have these libraries as they are here. */
  spread(names: readonly string[], done: Done): void {
    this.map.refresh()
    const isShard = this.cluster.topology.myself.slotCount > 0
    this.shards.spread(isShard ? names.flatMap(name => this.map.get(topicOf(name)) ?? []) : [], done)
  }

  /** What a request of another node is to the gates; undefined for other requests. */
  demandsOf({ name, flags }: CommandEntry, args: Args): number | undefined {
    const verb = name === 'replconf' ? verbOf(args) : undefined
    if (verb === undefined) return undefined
    return (flags & ~(flagBit.loading | flagBit.allow_busy)) | (verb === 'MERGE' ? flagBit.write : 0)
  }

  /** Answers REPLCONF LIBRARIES-...; returns false, without a reply, for other requests. */
  answer(ctx: ServerContext, args: Args): boolean {
    const verb = verbOf(args)
    if (verb === undefined) return false
    const answer = this.answerTo(ctx, verb, args.text(2))
    if (typeof answer === 'string') ctx.reply.error(answer)
    else ctx.reply.bulkText(JSON.stringify(answer))
    return true
  }

  private answerTo({ client, server }: ServerContext, verb: Verb, json: string): object | true | string {
    const request = `REPLCONF LIBRARIES-${verb}`
    if (!maySpeakAsMember(server, client)) return `NOPERM ${notMember(server, client, request)}`
    const body = LIBRARIES_PROTOCOL.decode<string | Entry[]>(json, LIBRARIES_PROTOCOL.verbs[verb].request)
    if (body === null) return `ERR ${request}: not a request of a node`
    // The gates let it pass with `replica-read-only no`.
    if (server.keyspace.state.isReplica) return errors.readOnly
    client.quorumWrites = true
    server.confirmation.commit.showsAll(client)
    this.map.refresh()
    if (typeof body === 'string') return this.map.compare(body)
    return this.merge(body) ?? body.flatMap(entry => (this.map.overrules(entry) && this.map.get(entry)) || [])
  }

  /** Takes the entries that are later than ours. Returns the error of one that cannot be loaded, or null. */
  private merge(entries: readonly Entry[]): string | null {
    const { functions, local, map } = this
    map.refresh()
    const news = entries.filter(entry => map.isNews(entry))
    let failure: string | null = null
    logTogether(local, () => {
      const changed = news.filter(entry => entry.value !== (map.get(entry)?.value ?? null))
      const refused = this.adopt(changed)
      for (const entry of news) {
        const { name, owner, stamp } = entry
        if (refused.has(name)) failure = `ERR The library '${name}' cannot be loaded: ${refused.get(name)}`
        else {
          if (changed.includes(entry)) this.heard.add(name)
          setOwner(local.server.metadata, name, functions.libraries.get(name), owner)
          map.record(name, stamp)
        }
      }
    })
    map.refresh()
    return failure
  }

  /** Changes the libraries, and logs that. Returns the errors by name. */
  private adopt(entries: readonly Entry[]): Map<string, string> {
    const { functions, local } = this
    const log = (...words: string[]): void =>
      local.replication.wiring.engine.propagation.write(0, Args.ofList(['FUNCTION', ...words]))
    const refused = new Map<string, string>()
    for (const { name, value } of entries) if (value === null && functions.delete(name)) log('DELETE', name)
    const loads = entries.flatMap(({ name, value }) =>
      value === null ? [] : [{ name, code: latin1Bytes(value) }],
    )
    for (const { name, code } of loads) {
      const head = readMetadata(code)
      if (!('name' in head) || head.name !== name) refused.set(name, 'its code has another name')
    }
    const wellFormed = loads.filter(({ name }) => !refused.has(name))
    // Together, a function can move from one library to another. Singly, a bad one does not hold up the rest.
    const isTaken = (some: typeof loads): boolean => {
      const codes = some.map(({ code }) => code)
      const error = functions.take(codes, 'replace')
      if (error === null) log('RESTORE', latin1(dumpLibraries(codes)), 'REPLACE')
      else if (some.length === 1) refused.set(some[0]!.name, error)
      return error === null
    }
    if (wellFormed.length === 1 || (wellFormed.length > 1 && !isTaken(wellFormed)))
      for (const each of wellFormed) isTaken([each])
    return refused
  }
}

function verbOf(args: Args): Verb | undefined {
  return verbIn(args, LIBRARIES_PROTOCOL.prefix, LIBRARIES_PROTOCOL.verbs)
}
