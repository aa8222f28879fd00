/**
 * `holdfast backup`: asks a server for a snapshot as a replica would, and stores it as an RDB file. The
 * checksum is verified without parsing the values, so a backup also holds types that Holdfast lacks. A
 * cluster gives one file for each shard.
 */
import { Crc64 } from '../../shared/bytes/crc64.ts'
import { refuseMoved, shardAt, shardFileName, sourcesOf } from '../cluster/backup-sources.ts'
import { LiveCluster } from '../cluster/live-cluster.ts'
import { Mistake } from '../mistake.ts'
import type { Address } from './connect/address.ts'
import { addressIn, listedReplicas, parseInfo } from './connect/fields.ts'
import { type Located, linkedReplicas, locate, NotASentinel } from './connect/locate.ts'
import { logIn } from './connect/log-in.ts'
import { Session } from './connect/session.ts'
import { readTarget, type Target } from './connect/target.ts'
import { Wire } from './connect/wire.ts'
import { attempt, exitCodes, sentence } from './failure.ts'
import type { TargetFlags } from './flags.ts'
import { notRegular, writeNewFiles } from './new-file.ts'
import { print, size, warn, writeOut } from './output.ts'
import { withProgress } from './progress.ts'

interface BackupFlags extends TargetFlags {
  readonly replica?: boolean
  readonly oneShard?: boolean
  readonly uncommitted?: boolean
  readonly force?: boolean
  readonly quiet?: boolean
}

type Write = (bytes: Uint8Array) => void | Promise<void>

const CHECKSUM_BYTES = 8
const END_OF_FILE = 0xff

export async function backup(
  path: string,
  argument: string | undefined,
  flags: BackupFlags,
): Promise<number> {
  if (path.includes('://')) throw new Mistake('The file comes first: "holdfast backup <file> [target]".')
  const target = readTarget(argument, flags, 'server')
  const toStdout = path === '-'
  if (toStdout && process.stdout.isTTY) throw new Mistake('A backup is binary; redirect it, or name a file.')
  const located = await attempt(locate(target))
  // Several addresses are sentinels, or nodes of a cluster.
  const isList = located instanceof NotASentinel && !target.sentinels && !flags.oneShard
  const shard = await (located instanceof Mistake
    ? isList && shardAt(target.addresses[0]!, target)
    : shardAt(located.address, target))
  if (shard && !flags.oneShard) {
    const addresses = located instanceof Mistake ? target.addresses : [located.address]
    return backUpCluster(path, addresses, target, flags)
  }
  if (located instanceof Mistake) throw located
  const fill = async ([write]: Write[]) => {
    const address = flags.replica ? await findReplica(located, target) : located.address
    return download(address, target, flags, write!)
  }
  const saved = await (toStdout ? fill([writeOut]) : writeNewFiles([path], flags.force === true, fill))
  if (flags.quiet) return exitCodes.ok
  const summary = shard ? `${saved}; it has only ${shard}` : saved
  if (toStdout) warn(`Sent ${summary}.`)
  else print(`Saved ${path}: ${summary}.`)
  return exitCodes.ok
}

async function backUpCluster(
  path: string,
  addresses: readonly Address[],
  target: Target,
  flags: BackupFlags,
): Promise<number> {
  if (path === '-') {
    throw new Mistake('A cluster takes one file for each shard: name a file, or add --one-shard.')
  }
  if (/(^|\/)$/.test(path)) throw notRegular(path)
  const cluster = new LiveCluster({ ...target, addresses })
  try {
    const sources = await sourcesOf(cluster, flags.replica === true)
    const paths = sources.map(({ slots }) => shardFileName(path, slots))
    const lines = await writeNewFiles(paths, flags.force === true, async writes => {
      const saved: string[] = []
      for (const [at, { address }] of sources.entries()) {
        const summary = await download(address, cluster.target, flags, writes[at]!)
        saved.push(`Saved ${paths[at]}: ${summary}.`)
      }
      await refuseMoved(cluster, sources)
      return saved
    })
    if (!flags.quiet) print(...lines)
    return exitCodes.ok
  } finally {
    cluster.close()
  }
}

async function findReplica({ address, through }: Located, target: Target): Promise<Address> {
  const [replica] = await (through === null
    ? Session.with(address, 'server', target, replicasOf)
    : Session.with(through.sentinel, 'sentinel', target, async sentinel =>
        (await linkedReplicas(sentinel, through.name)).map(addressIn),
      ))
  if (replica !== undefined) return replica
  throw new Mistake('No replica is in sync with the primary; leave out --replica to back up the primary.')
}

async function replicasOf(server: Session): Promise<Address[]> {
  const info = await server.info('replication')
  if (info.role !== 'master') return [server.address]
  return listedReplicas(info)
    .filter(({ state }) => state === 'online')
    .map(addressIn)
}

/** Returns what was downloaded, in words. */
async function download(address: Address, target: Target, flags: BackupFlags, write: Write): Promise<string> {
  const quiet = flags.quiet === true
  const wire = await Wire.open(address, target)
  try {
    await logIn(wire, address, 'server', target)
    await announce(wire)
    if (flags.uncommitted) await wire.ask('CLIENT', 'QUORUM', 'OFF')
    wire.patienceMs = target.patienceMs
    wire.send(['SYNC'])
    if (!quiet) warn(`Waiting for a snapshot of ${wire.where} ...`)
    const { total, mark } = await readHeader(wire)
    const snapshot = new Snapshot(wire.where)
    await withProgress({ label: 'Receiving', total, quiet }, async advance => {
      for await (const bytes of total === null ? untilMark(wire, mark) : counted(wire, total)) {
        snapshot.add(bytes)
        await write(bytes)
        advance(snapshot.length)
      }
    })
    return `${size(snapshot.length)} from ${wire.where}, ${snapshot.verify()}`
  } finally {
    wire.close()
  }
}

/** Older servers refuse some of this, and send a snapshot all the same. */
async function announce(wire: Wire): Promise<void> {
  // Valkey writes its own format only for a replica that says it can read it.
  const { valkey_version: version } = parseInfo(await wire.textOf('INFO', 'server'))
  if (version !== undefined) await wire.ask('REPLCONF', 'version', version)
  await wire.ask('REPLCONF', 'capa', 'eof')
  await wire.ask('REPLCONF', 'rdb-only', '1')
}

/** A snapshot has a length, or ends with a mark. Empty lines come while the server prepares it. */
async function readHeader(wire: Wire): Promise<{ total: number | null; mark: Buffer }> {
  let line = await wire.line()
  while (line.length === 0) line = await wire.line()
  const text = line.toString()
  if (/^\$EOF:.{40}$/.test(text)) return { total: null, mark: line.subarray('$EOF:'.length) }
  if (/^\$\d{1,15}$/.test(text)) return { total: Number(text.slice(1)), mark: line }
  throw new Mistake(sentence(`${wire.where} sends no snapshot: ${text.slice(1, 1000)}`))
}

async function* counted(wire: Wire, total: number): AsyncGenerator<Buffer> {
  for (let left = total; left > 0; ) {
    const bytes = await wire.some(left)
    left -= bytes.length
    yield bytes
  }
}

async function* untilMark(wire: Wire, mark: Buffer): AsyncGenerator<Buffer> {
  for (let held = Buffer.alloc(0); ; ) {
    const bytes = Buffer.concat([held, await wire.some()])
    const found = bytes.indexOf(mark)
    const end = found >= 0 ? found : Math.max(0, bytes.length - mark.length)
    yield bytes.subarray(0, end)
    if (found >= 0) return
    held = bytes.subarray(end)
  }
}

/** Sums up a snapshot as it passes. */
class Snapshot {
  length = 0
  private readonly where: string
  private readonly crc = new Crc64()
  private head = ''
  /** The last opcode and the checksum, if the snapshot ends here; not yet in the sum. */
  private tail = Buffer.alloc(0)

  constructor(where: string) {
    this.where = where
  }

  add(bytes: Buffer): void {
    this.length += bytes.length
    if (this.head.length < 'VALKEY'.length) this.head += bytes.subarray(0, 'VALKEY'.length).latin1Slice()
    const all = Buffer.concat([this.tail, bytes])
    const summed = Math.max(0, all.length - CHECKSUM_BYTES - 1)
    this.crc.update(all, 0, summed)
    this.tail = all.subarray(summed)
  }

  /** Returns how far it could be verified, in words. */
  verify(): string {
    const { tail, crc } = this
    if (!/^(REDIS|VALKEY)/.test(this.head) || tail[0] !== END_OF_FILE) {
      throw new Mistake(`What ${this.where} sent is not a complete RDB file.`)
    }
    if (tail.subarray(1).every(byte => byte === 0)) return 'without a checksum (rdbchecksum is off)'
    crc.update(tail, 0, 1)
    if (crc.matches(tail, 1)) return 'checksum verified'
    throw new Mistake(`The snapshot from ${this.where} has a wrong checksum.`)
  }
}
