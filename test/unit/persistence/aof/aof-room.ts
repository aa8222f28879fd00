/**
 * A server with an append only file on a simulated disk, whose clients know what was acknowledged to them;
 * and the data that a server loads from such a disk.
 */

import { scriptingCommands } from '../../../../server/commands/scripting/index.ts'
import { dataDigest } from '../../../../server/keyspace/digest.ts'
import type { Aof } from '../../../../server/persistence/aof/aof.ts'
import { AofLoader } from '../../../../server/persistence/aof/aof-loader.ts'
import { EMPTY_MANIFEST, type Manifest, parseManifest } from '../../../../server/persistence/aof/manifest.ts'
import type { RunningSum } from '../../../../server/persistence/files/running-sum.ts'
import { crc32 } from '../../../../shared/bytes/crc32.ts'
import type { Client } from '../../../../shared/client/client.ts'
import type { Keeper, ReplyBarrier, Transport } from '../../../../shared/ports/transport.ts'
import type { VirtualDisk } from '../../../simulation/world/disk.ts'
import { ServerRoom } from '../../commands/server-room.ts'
import { SteppedFiles } from '../stepped-files.ts'

export const DIRECTORY = 'appendonlydir'
const MANIFEST = `${DIRECTORY}/appendonly.aof.manifest`

/** A connection that keeps its replies as long as it must. */
class KeepingWire implements Transport, Keeper {
  heard = ''
  barrier: ReplyBarrier | null = null
  private readonly kept: string[] = []

  send(buf: Uint8Array, start: number, end: number): boolean {
    const text = Buffer.from(buf.subarray(start, end)).latin1Slice()
    if (this.kept.length > 0 || this.barrier?.holds()) {
      this.kept.push(text)
      this.barrier?.keep(this)
    } else this.heard += text
    return true
  }

  release(): void {
    this.heard += this.kept.shift() ?? ''
  }

  pending(): number {
    return 0
  }

  destroy(): void {
    this.heard += 'closed'
  }

  drained(): void {}
  end(): void {}
  pause(): void {}
}

export class AofRoom {
  readonly room: ServerRoom
  readonly aof: Aof
  readonly files: SteppedFiles
  readonly disk: VirtualDisk
  private readonly wire: KeepingWire
  private readonly client: Client
  /** The primary that the data comes from. */
  origin: string | null = null
  private slicing = false

  constructor(disk?: VirtualDisk, options: Record<string, string> = {}) {
    this.files = new SteppedFiles(disk)
    this.disk = this.files.disk
    this.room = new ServerRoom(options, scriptingCommands, this.files)
    const { server, node } = this.room
    server.replicationLog.mode({ backlog: false })
    this.aof = node.persistence.aof
    // biome-ignore lint/complexity/useLiteralKeys: a private field.
    Object.assign(this.aof['parts'], {
      origin: () => this.origin,
      wake: () => {
        this.slicing = true
      },
    })
    this.room.diskError = () => this.aof.misconf
    ;[this.wire, this.client] = this.connected()
  }

  private connected(): [KeepingWire, Client] {
    const wire = new KeepingWire()
    const client = this.room.connect(wire)
    wire.barrier = this.room.server.confirmation.barrier(client)
    return [wire, client]
  }

  /** Loads what the disk contains, and continues with it. */
  static started(disk?: VirtualDisk, options: Record<string, string> = {}): AofRoom {
    const it = new AofRoom(disk, { appendonly: 'yes', ...options })
    const { manifest, sums } = load(it.room, it.disk)
    let error: string | null = 'not open'
    it.aof.open(manifest, sums, failure => {
      error = failure
    })
    it.settle()
    if (error !== null) throw new Error(error)
    return it
  }

  /** Runs a command, whose reply may be delayed. */
  say(...words: (string | number)[]): void {
    this.sayAs(this.client, words)
  }

  /**
   * Another client: a function that sends a command, and one that returns what arrived since the last call.
   */
  another(): [say: (...words: (string | number)[]) => void, heard: () => string] {
    const [wire, client] = this.connected()
    return [(...words) => this.sayAs(client, words), () => takeHeard(wire)]
  }

  private sayAs(client: Client, words: readonly (string | number)[]): void {
    const bytes = Buffer.from(
      `*${words.length}\r\n${words.map(word => `$${String(word).length}\r\n${word}\r\n`).join('')}`,
      'latin1',
    )
    this.room.engine.receive(client, bytes, bytes.length)
    this.room.engine.endTurn()
  }

  /** What arrived since the last call. */
  heard(): string {
    return takeHeard(this.wire)
  }

  /** The disk replies once, or a slice of a rewrite runs. */
  step(): void {
    if (this.slicing) {
      this.slicing = this.aof.rewriter.slice()
      this.room.engine.endTurn()
    }
    this.room.pass(0)
    this.files.step()
    this.room.engine.endTurn()
  }

  steps(count: number): void {
    for (let i = 0; i < count; i++) this.step()
  }

  /** Continues until there is nothing left to do. */
  settle(): void {
    for (let i = 0; i < 10_000 && (this.slicing || !this.files.idle); i++) this.step()
  }

  /** Advances the time, in ticks of a tenth of a second. */
  pass(ms: number): void {
    for (let t = 0; t < ms; t += 100) {
      this.room.pass(100)
      this.aof.tick()
      this.room.engine.endTurn()
    }
  }

  /** The names of the files, sorted. */
  get parts(): string[] {
    return this.files.listNow(DIRECTORY)
  }

  get manifest(): Manifest {
    return parseManifest(this.disk.text(MANIFEST)!)
  }

  get digest(): string {
    return dataDigest(this.room.server.keyspace)
  }
}

function takeHeard(wire: KeepingWire): string {
  const { heard } = wire
  wire.heard = ''
  return heard
}

interface Loaded {
  manifest: Manifest
  sums: RunningSum[]
  origin: string | null
}

/** Loads the files into `room`; only the last one with content may be truncated. */
function load(room: ServerRoom, disk: VirtualDisk): Loaded {
  if (disk.file(MANIFEST) === null) return { manifest: EMPTY_MANIFEST, sums: [], origin: null }
  const manifest = parseManifest(disk.text(MANIFEST)!)
  const { base, incremental } = manifest
  const sums: RunningSum[] = []
  let torn = false
  let origin: string | null = null
  room.server.setLoading(true)
  for (const { name } of [...(base === null ? [] : [base]), ...incremental]) {
    const file = disk.file(`${DIRECTORY}/${name}`)
    if (file === null) throw new Error(`${name} is missing`)
    if (torn && file.content.length > 0) throw new Error(`what stands before ${name} is torn`)
    const loader = new AofLoader(room.engine)
    loader.push(file.content, 0, file.content.length)
    const end = loader.finish()
    origin = end.origin === undefined ? origin : end.origin
    torn ||= end.torn
    file.content = file.content.subarray(0, end.valid)
    file.synced = file.content
    loader.check.sums.cutTo({ size: end.valid, sum: crc32(file.content) })
    sums.push(loader.check.sums)
  }
  room.server.setLoading(false)
  return { manifest, sums, origin }
}

/** The primary that the data on the disk comes from. */
export function originOn(disk: VirtualDisk): string | null {
  return load(new ServerRoom(), disk).origin
}

/** The digest of the data that a server would load from the disk. */
export function loaded(disk: VirtualDisk): string {
  const room = new ServerRoom()
  load(room, disk)
  return dataDigest(room.server.keyspace)
}
