/** `holdfast check-rdb`: reads a whole RDB file, and says what it holds, or where and how it is damaged. */
import { readable } from '../../../shared/bytes/text.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { ClusterBackup, readSnapshots, snapshotsIn } from '../../core/files/cluster-backup.ts'
import { openInput } from '../../core/files/input-file.ts'
import { type Contents, damageText, writerOf } from '../../core/files/rdb-file.ts'
import { shell } from '../../core/io/ports.ts'
import { count, print, size } from '../../core/output/output.ts'
import { withProgress } from '../../core/output/progress.ts'

export async function checkRdb(given: string): Promise<void> {
  using file = snapshotsIn(await openInput(given))
  const { path } = file
  const progress = { label: 'Checking', total: file.size, quiet: !shell().stderr.isTTY }
  const contents = await withProgress(progress, advance => readSnapshots(file, advance))
  if (contents.version > 0) print(...describe(contents))
  if (contents.damage !== null) throw new Mistake(damageText(path, contents))
  if (file instanceof ClusterBackup)
    return print(`${path} is valid; it lists ${count(file.parts.length, 'part')}, whose digests are right.`)
  if (contents.length < file.size) {
    print(`${size(file.size - contents.length)} follow the RDB data; check-aof checks an append only file.`)
  }
  const sum = contents.hasChecksum ? 'its checksum is right' : 'it has no checksum'
  print(`${path} is valid; ${contents.isCompressed ? 'it is compressed, and any checksums are right' : sum}.`)
}

function describe(contents: Contents): string[] {
  const { version, aux, keys, expiring, expired, byType, byDb, libraries } = contents
  const written = new Date(Number(aux.get('ctime')) * 1000)
  const when = Number.isNaN(written.getTime()) ? '' : ` at ${written.toISOString().replace('.000', '')}`
  return [
    readable(`RDB version ${version}, written by ${writerOf(contents)}${when}`),
    `${count(keys, 'key')} read, ${expiring} with an expiry, ${expired} already expired`,
    ...[...byDb].map(([db, n]) => `  database ${db}: ${count(n, 'key')}`),
    ...[...byType].sort().map(([name, n]) => `  ${name}: ${count(n, 'key')}`),
    count(libraries.length, 'function library', 'function libraries'),
    ...[...Map.groupBy(contents.metadata, ({ kind }) => kind)].map(([kind, { length }]) =>
      readable(`${count(length, 'entry', 'entries')} of metadata of the kind ${kind}`),
    ),
    ...contents.unsupported.describe().map(keys => `Holdfast cannot load ${keys}.`),
    ...[...contents.ignored].map(what => `Holdfast skips ${what}.`),
  ]
}
