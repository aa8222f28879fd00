/**
 * The backup of a cluster: an RDB file for each shard, and under the backup's own name a list of these parts.
 * Their digests tell them from those of another backup, whose names are often the same.
 */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { parseRanges } from '../../../server/cluster/slot-ranges.ts'
import { WHOLE_DATABASES } from '../../../server/persistence/file-dialect.ts'
import { SLOT_COUNT, slotOfKey } from '../../../shared/bytes/key-slot.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import {
  anyString,
  count,
  type Infer,
  listOf,
  matching,
  parsed,
  record,
} from '../../../shared/replication/schema.ts'
import { Mistake } from '../errors/mistake.ts'
import { size } from '../output/output.ts'
import { Contents, damageText, OpenFile, readRdb, type Selection } from './rdb-file.ts'

const MAGIC = 'HOLDFAST CLUSTER BACKUP\n'
const LIST_BYTES_MAX = 16 * 2 ** 20

const listed = record({ file: matching(/^[^/\0]+$/), slots: anyString, bytes: count, sha256: anyString })
const list = record({ parts: listOf(listed) })

export type ListedPart = Infer<typeof listed>

interface Part {
  readonly file: OpenFile
  readonly slots: ReadonlySet<number>
}

export function listText(parts: readonly ListedPart[]): string {
  return `${MAGIC}${JSON.stringify({ parts }, null, 2)}\n`
}

export function isList(file: OpenFile): boolean {
  return file.read(0, MAGIC.length).latin1Slice() === MAGIC
}

export class ClusterBackup implements Disposable {
  readonly path: string
  readonly parts: Part[] = []
  size = 0

  /** @throws Mistake unless all parts lie beside the list, just as they were saved */
  constructor(file: OpenFile) {
    const { path } = file
    this.path = path
    if (file.isCopy)
      throw new Mistake(`${path} only lists the parts of a backup; name that file, uncompressed.`)
    const text = file.read(MAGIC.length, Math.min(file.size, LIST_BYTES_MAX)).toString()
    const parts = parsed(text, list)?.parts ?? []
    const slots = parts.map(part => parseRanges(part.slots) ?? [])
    if (slots.flat().length !== SLOT_COUNT || new Set(slots.flat()).size !== SLOT_COUNT)
      throw new Mistake(`${path} is damaged: it does not list a part for every slot.`)
    try {
      for (const [at, part] of parts.entries()) this.open(part, new Set(slots[at]))
    } catch (error) {
      this[Symbol.dispose]()
      throw error
    }
  }

  private open({ file: name, bytes, sha256 }: ListedPart, slots: ReadonlySet<number>): void {
    const path = join(dirname(this.path), name)
    if (!existsSync(path)) throw new Mistake(`${path} is missing; it is a part of the backup ${this.path}.`)
    const file = new OpenFile(path)
    this.parts.push({ file, slots })
    this.size += file.size
    const unlike = (what: string): Mistake =>
      new Mistake(`${path} is damaged, or from another backup than ${basename(this.path)}: ${what}.`)
    if (file.size !== bytes)
      throw unlike(`it has ${size(Math.abs(file.size - bytes))} ${file.size < bytes ? 'less' : 'more'}`)
    const digest = file.pieces().reduce((hash, piece) => hash.update(piece), createHash('sha256'))
    if (digest.digest('hex') !== sha256) throw unlike('its SHA-256 differs')
  }

  [Symbol.dispose](): void {
    for (const { file } of this.parts) file[Symbol.dispose]()
  }
}

export type Snapshots = OpenFile | ClusterBackup

/** Takes the file over. */
export function snapshotsIn(file: OpenFile, isRelaxed = false): Snapshots {
  if (!isList(file)) return Object.assign(file, { isRelaxed })
  using closing = file
  const backup = new ClusterBackup(closing)
  for (const part of backup.parts) part.file.isRelaxed = isRelaxed
  return backup
}

/**
 * `readRdb`, which reads the parts of a cluster's backup as one file.
 * @throws Mistake if a part is damaged
 */
export async function readSnapshots(
  snapshots: Snapshots,
  afterPiece: Parameters<typeof readRdb>[1],
  visit?: Parameters<typeof readRdb>[2],
  selection?: Selection,
): Promise<Contents> {
  if (snapshots instanceof OpenFile) return readRdb(snapshots, afterPiece, visit, selection)
  const contents = new Contents()
  let done = 0
  for (const { file, slots } of snapshots.parts) {
    // A shard may still have old copies of the keys that it has given away. Valkey spreads every database.
    const holds: Selection['holds'] = (db, { bytes, off, len }) =>
      slots.has(slotOfKey(contents.aux.has(WHOLE_DATABASES.name) ? db : 0, bytes, off, len))
    contents.aux.clear()
    contents.length = 0
    await readRdb(file, at => afterPiece(done + at), visit, { ...selection, holds }, contents)
    if (contents.damage !== null) throw new Mistake(damageText(file.path, contents))
    done += file.size
  }
  contents.length = done
  keepFirst(contents.libraries, code => /name=([^ \t\r\n]*)/.exec(latin1(code))?.[1])
  keepFirst(contents.metadata, ({ kind, name }) => `${kind} ${name}`)
  return contents
}

/** Each shard has its own copy of the libraries and the metadata. */
function keepFirst<T>(items: T[], nameOf: (item: T) => unknown): void {
  const copies = Map.groupBy(items.splice(0), nameOf)
  for (const [first] of copies.values()) items.push(first!)
}
