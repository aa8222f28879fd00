/** The source as the user names it. It is never offered a login or a certificate of the target. */
import { Mistake } from '../mistake.ts'
import { type Address, addressText, parseNamed, SERVER_PORT } from '../tools/connect/address.ts'
import { Session } from '../tools/connect/session.ts'
import { bareTarget, login, readTls, type Target } from '../tools/connect/target.ts'
import type { TargetFlags } from '../tools/flags.ts'
import type { ImportFlags } from './flags.ts'
import { type Shard, ShardFinder } from './shards.ts'

/** Throws a Mistake again with the source's flags in its advice. */
function reword(error: unknown): never {
  if (!(error instanceof Mistake)) throw error
  throw new Mistake(
    error.message
      .replace('-a or HOLDFAST_PASSWORD', 'the URL or HOLDFAST_SOURCE_PASSWORD')
      .replace('--sentinel-password', 'HOLDFAST_SOURCE_SENTINEL_PASSWORD')
      .replace('--name', 'redis+sentinel://host:port/name')
      .replace(' or --tls', '')
      .replace(/--(cacert|cert|key|sni)\b/g, '--source-$1'),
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

export class Source {
  /** The database in its URL; null for all. */
  readonly db: number | null
  /** Tells it from other sources, and has no password. */
  readonly identity: string
  private readonly finder: ShardFinder

  constructor(text: string, flags: ImportFlags, { timeoutMs, patienceMs }: Target) {
    const { env } = process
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
    this.identity = JSON.stringify(['import', addresses.map(addressText), name, this.db])
    const logins = {
      url: undefined,
      server: login(inUrl?.user || env.HOLDFAST_SOURCE_USER, inUrl?.password || env.HOLDFAST_SOURCE_PASSWORD),
      sentinel: login(env.HOLDFAST_SOURCE_SENTINEL_USER, env.HOLDFAST_SOURCE_SENTINEL_PASSWORD),
    }
    const access = { sentinels, name, logins, tls: tlsOf(flags, tls), timeoutMs, patienceMs }
    this.finder = new ShardFinder({ ...bareTarget(addresses), ...access })
  }

  find(): Promise<Shard[]> {
    return this.finder.find().catch(reword)
  }

  async connect(address: Address): Promise<Session> {
    const { target } = this.finder
    const session = await Session.open(address, 'server', target).catch(reword)
    session.patienceMs = target.patienceMs
    return session
  }
}
