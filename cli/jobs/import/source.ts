/**
 * The source as the user names it, and the connections to it. Those outlast a disturbance of the target: new
 * ones may need a token that has expired, or another snapshot. The source is never offered a login or a
 * certificate of the target.
 */

import { CONDITIONS } from '../../../shared/health/conditions.ts'
import { Session } from '../../core/connect/session.ts'
import { bareTarget, login, readTls, type Target } from '../../core/connect/target.ts'
import { errorIn } from '../../core/connect/values.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { TargetFlags } from '../../core/flags/flags.ts'
import { type Address, addressText, parseNamed, SERVER_PORT } from '../../core/io/address.ts'
import { shell } from '../../core/io/ports.ts'
import { Changes } from './changes.ts'
import { BY_COMPARING, BY_TRACKING, followNotifications } from './feeds.ts'
import type { ImportFlags } from './flags.ts'
import { Pace } from './pace.ts'
import { ShardFinder } from './shards.ts'
import { Disturbed, Side } from './side.ts'

/** Throws a Mistake again with the source's flags in its advice. */
function reword(error: unknown): never {
  if (!(error instanceof Mistake)) throw error
  throw new Mistake(
    error.message
      .replace('-a or HOLDFAST_PASSWORD', 'the URL or HOLDFAST_SOURCE_PASSWORD')
      .replace('--sentinel-password', 'HOLDFAST_SOURCE_SENTINEL_PASSWORD')
      .replace('--name', 'redis+sentinel://host:port/name')
      .replace(' or --tls', '')
      .replace('--tls, ', '')
      .replace(CONDITIONS['certificate-expired'].remedy, 'Have it renewed.')
      .replace(/--(cacert|cert|key|sni|insecure)\b/g, '--source-$1'),
  )
}

function tlsOf(flags: ImportFlags, byScheme: boolean): Target['tls'] {
  const { sourceCacert: cacert, sourceCert: cert, sourceKey: key, sourceSni: sni, sourceInsecure } = flags
  try {
    return readTls({ cacert, cert, key, sni, insecure: sourceInsecure } as TargetFlags, byScheme)
  } catch (error) {
    reword(error)
  }
}

interface Feed {
  readonly name: string
  readonly changes: Changes
  /** The links that get notifications. */
  readonly subscribers: readonly Session[]
}

export class Source {
  /** The database in its URL; null for all. */
  readonly db: number | null
  /** Tells it from other sources, and has no password. */
  readonly identity: string
  readonly bandwidth: Pace
  /** What it is followed by, once every shard is. */
  feed: Feed | null = null
  /** What it did not tell at the last look, as clauses. */
  doubts: string[] = []
  private readonly finder: ShardFinder
  private side: Side | null = null
  /** For snapshots and feeds. */
  private readonly links = new Set<Session>()

  constructor(text: string, flags: ImportFlags, { timeoutMs, patienceMs }: Target) {
    const { env } = shell()
    const {
      addresses,
      db,
      name,
      tls = false,
      sentinels = false,
      login: inUrl,
    } = parseNamed(text, SERVER_PORT)
    if (!/^\d{1,9}$/.test(db ?? '0'))
      throw new Mistake('The database must be a number, as in redis://host:6379/0.')
    this.db = db === undefined ? null : Number(db)
    this.bandwidth = new Pace(flags.bandwidth)
    this.identity = JSON.stringify(['import', addresses.map(addressText), name, this.db])
    const logins = {
      url: undefined,
      server: login(inUrl?.user || env.HOLDFAST_SOURCE_USER, inUrl?.password || env.HOLDFAST_SOURCE_PASSWORD),
      sentinel: login(env.HOLDFAST_SOURCE_SENTINEL_USER, env.HOLDFAST_SOURCE_SENTINEL_PASSWORD),
    }
    const access = { sentinels, name, logins, tls: tlsOf(flags, tls), timeoutMs, patienceMs }
    this.finder = new ShardFinder({ ...bareTarget(addresses), ...access })
  }

  async open(): Promise<Side> {
    const { side, feed } = this
    // The feed's connection may have ended because the name leads to a new primary.
    const hasLostFeed = feed !== null && feed.changes.failure !== null
    if (feed === null || hasLostFeed) this.unfollow()
    if (side !== null && !hasLostFeed && !((await attempt(this.expectSteady())) instanceof Mistake))
      return side
    const shards = await this.finder.find().catch(error => reword(this.withTlsAdvice(error)))
    const opened = await Promise.all(shards.map(({ address }) => attempt(this.connect(address))))
    const sessions = opened.filter(each => each instanceof Session)
    const failure = opened.find(each => each instanceof Mistake)
    for (const session of failure ? sessions : (side?.sessions ?? [])) session.close()
    if (failure?.message.startsWith('Cannot connect') && shards[0]!.slots !== null)
      throw new Mistake(
        `${failure.message} The cluster announces that address; a tunnel serves only one shard, ` +
          'and must lead to its primary.',
      )
    if (failure !== undefined) throw failure
    this.unfollow()
    this.side = new Side(shards, sessions, this.bandwidth)
    await this.expectSteady()
    return this.side
  }

  /** A scan misses the keys of a slot that moves, and a former primary goes on answering. */
  async expectSteady(): Promise<void> {
    const side = this.side!
    // Keys that have reached a node without slots would be in no scan.
    const nodes = side.isCluster ? await side.askAll('CLUSTER', 'NODES') : []
    if (String(nodes).includes('->-'))
      throw new Disturbed('A slot of the source is being moved; that has to end first.')
    const infos = await side.infos('replication')
    if (infos.some(info => info.link?.isUp === false))
      throw new Disturbed('The source is a replica without a link to its primary, so its data may be old.')
    await side.expectInPlace(this.finder)
    this.doubts = [
      ...(nodes.some(reply => errorIn(reply)) ? ['whether slots are being moved'] : []),
      ...(!side.isCluster && infos[0]!.role === null ? ['whether it is a replica with old data'] : []),
    ]
  }

  /** Another connection to a shard. */
  async link(shard: number): Promise<Session> {
    const session = await attempt(this.connect(this.side!.shards[shard]!.address))
    if (session instanceof Mistake) throw new Disturbed(session.message)
    this.links.add(session)
    return session
  }

  /** One to each shard, before a token can expire. */
  async linkAll(): Promise<Session[]> {
    return Array.fromAsync(this.side!.shards.keys(), shard => this.link(shard))
  }

  /** Makes the notifications of all shards its feed. */
  async subscribe(): Promise<void> {
    const [links, changes] = [await this.linkAll(), new Changes()]
    const names = await Array.fromAsync(links, link => followNotifications(link, changes))
    const subscribers = links.filter((_, shard) => names[shard] !== BY_COMPARING)
    this.feed = { name: names.find(name => name !== BY_TRACKING) ?? BY_TRACKING, changes, subscribers }
  }

  hangUp(session: Session): void {
    this.links.delete(session)
    session.close()
  }

  get isBroken(): boolean {
    return [...this.links, ...this.side!.sessions].some(session => !session.isOpen)
  }

  unfollow(): void {
    for (const session of this.links) this.hangUp(session)
    this.feed = null
  }

  close(): void {
    this.unfollow()
    this.finder.close()
    for (const session of this.side?.sessions ?? []) session.close()
  }

  /** Some services wait in silence for a handshake. */
  private withTlsAdvice(error: Error): Error {
    if (this.side !== null || this.finder.target.tls !== null || !/did not answer/.test(error.message))
      return error
    return new Mistake(`${error.message} If it expects TLS, use rediss://.`)
  }

  private async connect(address: Address): Promise<Session> {
    const { target } = this.finder
    const session = await Session.open(address, 'server', target).catch(reword)
    session.patienceMs = target.patienceMs
    session.keepAlive()
    return session
  }
}
