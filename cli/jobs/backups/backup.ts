/**
 * `holdfast backups save`: asks a server for a snapshot as a replica would, and stores it as an RDB file. The
 * checksum is verified without parsing the values, so a backup also holds types that Holdfast lacks. A
 * cluster gives one file for each shard, and a list of them (`cluster-backup.ts`).
 */

import { createHash } from 'node:crypto'
import { basename } from 'node:path'
import { formatRanges } from '../../../server/cluster/slot-ranges.ts'
import { addressIn } from '../../../shared/health/fields.ts'
import { Session } from '../../core/connect/session.ts'
import { readTarget, type Target } from '../../core/connect/target.ts'
import { type Located, linkedReplicas, locate } from '../../core/deployment/locate.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { type ListedPart, listText } from '../../core/files/cluster-backup.ts'
import { notRegular, writeNewFiles } from '../../core/files/new-file.ts'
import { announce, receiveSnapshot, type Write } from '../../core/files/snapshot.ts'
import type { TargetFlags } from '../../core/flags/flags.ts'
import type { Address } from '../../core/io/address.ts'
import { shell } from '../../core/io/ports.ts'
import { operate } from '../../core/operation/operation.ts'
import { count, print, warn, writeOut } from '../../core/output/output.ts'
import { refuseMoved, shardAt, shardFileName, sourcesOf } from '../cluster/backup-sources.ts'
import { locateEntry } from './entry.ts'

interface BackupFlags extends TargetFlags {
  readonly replica?: boolean
  readonly oneShard?: boolean
  readonly uncommitted?: boolean
  readonly force?: boolean
  readonly quiet?: boolean
}

export async function backup(path: string, argument: string | undefined, flags: BackupFlags): Promise<void> {
  if (path.includes('://'))
    throw new Mistake('The file comes first: "holdfast backups save <file> [target]".')
  const target = readTarget(argument, flags, 'server')
  const toStdout = path === '-'
  if (toStdout && shell().stdout.isTTY) throw new Mistake('A backup is binary; redirect it, or name a file.')
  const located = await (flags.oneShard ? locate : locateEntry)(target)
  const shard = await shardAt(located.address, target)
  const nodes = target.addresses.includes(located.address) ? target.addresses : [located.address]
  if (shard && !flags.oneShard) return backUpCluster(path, nodes, target, flags)
  const fill = async ([write]: Write[]) => {
    const address = flags.replica ? await findReplica(located, target) : located.address
    return download(address, target, flags, write!)
  }
  const saved = await (toStdout ? fill([writeOut]) : writeNewFiles([path], flags.force === true, fill))
  if (flags.quiet) return
  const summary = shard ? `${saved}; it has only ${shard}` : saved
  if (toStdout) warn(`Sent ${summary}.`)
  else print(`Saved ${path}: ${summary}.`)
}

async function backUpCluster(
  path: string,
  addresses: readonly Address[],
  target: Target,
  flags: BackupFlags,
): Promise<void> {
  if (path === '-') {
    throw new Mistake('A cluster takes one file for each shard: name a file, or add --one-shard.')
  }
  if (/(^|\/)$/.test(path)) throw notRegular(path)
  return operate({ ...target, addresses }, {}, async op => {
    const sources = await sourcesOf(op, flags.replica === true)
    const paths = sources.map(({ slots }) => shardFileName(path, slots))
    // The list appears last.
    const lines = await writeNewFiles([...paths, path], flags.force === true, async writes => {
      const saved: string[] = []
      const parts: ListedPart[] = []
      for (const [at, { address, slots }] of sources.entries()) {
        const hash = createHash('sha256')
        let bytes = 0
        const summary = await download(address, op.target, flags, piece => {
          hash.update(piece)
          bytes += piece.length
          writes[at]!(piece)
        })
        saved.push(`Saved ${paths[at]}: ${summary}.`)
        parts.push({
          file: basename(paths[at]!),
          slots: formatRanges(slots),
          bytes,
          sha256: hash.digest('hex'),
        })
      }
      await refuseMoved(op, sources)
      writes.at(-1)!(Buffer.from(listText(parts)))
      const what = count(parts.length, 'part')
      return [...saved, `Saved ${path}: the list of ${what}. Keep the files together, and restore this name.`]
    })
    if (!flags.quiet) print(...lines)
  })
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
  if (info.role !== 'primary') return [server.address]
  return info.replicas.filter(({ isOnline }) => isOnline).map(({ host, port }) => ({ host, port }))
}

/** Returns what was downloaded, in words. */
async function download(address: Address, target: Target, flags: BackupFlags, write: Write): Promise<string> {
  return Session.with(address, 'server', target, async session => {
    await announce(session, false)
    if (flags.uncommitted) await session.call('CLIENT', 'QUORUM', 'OFF')
    session.patienceMs = target.patienceMs
    session.send(['SYNC'])
    return receiveSnapshot(session, flags.quiet === true, write)
  })
}
