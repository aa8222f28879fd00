/**
 * The full sync of a standby. The RDB payload goes to the local disk first, and each server reads that file
 * at its own pace. A snapshot that waited for a distant site would hold up saves and the full syncs of our
 * own members, and keep old values in memory. If the disk has no room, `FullSync` sends the payload directly.
 */
import { crc32 } from '../../shared/bytes/crc32.ts'
import { attempt } from '../../shared/disk/attempt.ts'
import type { OpenFile } from '../../shared/ports/files.ts'
import type { Disk } from '../persistence/disk.ts'
import { featuresInUse } from '../persistence/file-dialect.ts'
import type { ImageFile } from '../persistence/image-file.ts'
import { beginRdbFile } from '../persistence/open-image.ts'
import { Rank, type Walker } from '../persistence/snapshot-queue.ts'
import type { Quorum } from '../quorum/quorum.ts'
import { dialectFor, HOLDFAST } from '../rdb/dialect.ts'
import { BulkChunk, type ReplicaPeer } from '../replication/replica-peer.ts'

const PIECE = 256 * 1024
/** After a failure the disk is left alone for this long. */
const DIRECT_MS = 60_000

interface Payload {
  readonly image: ImageFile
  readonly offset: number
  readonly beganAt: number
  /** Null until the payload is complete. The file is unlinked, so it disappears with the process. */
  file: OpenFile | null
}

interface Transfer {
  position: number
  sum: number
  isReading: boolean
  readonly spare: Uint8Array[]
}

type AskForRoom = (answer: (hasRoom: boolean) => void) => void

export class StandbySync implements Walker {
  readonly rank: number = Rank.routine
  private readonly quorum: Quorum
  private readonly askForRoom: AskForRoom
  private readonly disk: Disk
  private readonly walk: () => void
  private readonly path: string
  private readonly transfers = new Map<ReplicaPeer, Transfer>()
  private payload: Payload | null = null
  private room: 'unknown' | 'asked' | 'enough' = 'unknown'
  private directUntil = 0

  constructor(quorum: Quorum, askForRoom: AskForRoom) {
    const { wiring } = quorum.replication
    const { files } = quorum.world
    this.quorum = quorum
    this.askForRoom = askForRoom
    this.disk = wiring.saves.newDisk()
    this.walk = wiring.saves.background.add({ slice: us => this.payload?.image.slice(us) ?? false })
    this.path = files.resolve(`temp-standby-${wiring.ownPort()}`)
    for (const ending of ['', '.part']) attempt(() => files.removeNow(this.path + ending))
  }

  /** The number of keys in the payload so far, while it is being written. */
  get preparedKeys(): number | undefined {
    return this.payload?.file === null ? this.payload.image.written : undefined
  }

  /** At the end of a turn, outside scripts. */
  work(): void {
    for (const peer of this.quorum.replication.primary.peers) if (awaitsFile(peer)) this.serve(peer)
    if (this.payload === null) return
    for (const [peer, transfer] of this.transfers) this.read(peer, transfer)
  }

  /** That server needs the payload no longer. */
  leave(peer: ReplicaPeer): void {
    this.transfers.delete(peer)
    if (this.transfers.size === 0 && !this.quorum.replication.primary.peers.values().some(awaitsFile))
      this.giveWay()
  }

  /** Discards the payload. Those who wait get another. */
  giveWay(): void {
    this.payload?.image.stop()
    this.payload?.file?.close()
    this.payload = null
    this.room = 'unknown'
  }

  private serve(peer: ReplicaPeer): void {
    const { payload, quorum } = this
    const { replication, server } = quorum
    if (quorum.now() < this.directUntil) peer.syncsFromFile = false
    else if (payload === null) this.begin()
    else if (payload.file === null) this.resume(payload.image)
    else if (payload.offset < server.replicationLog.earliest) this.fail('the log since then is gone')
    else {
      replication.primary.fullSync.greet(peer, payload.offset, server.random.hex(40))
      this.transfers.set(peer, { position: 0, sum: 0, isReading: false, spare: [] })
    }
  }

  /** Continues the snapshot when `rdb-key-save-delay` has passed, since no event tells of that. */
  private resume(image: ImageFile): void {
    if (image.snapshot.delay !== null && image.delayUs === 0) this.walk()
  }

  private begin(): void {
    const { path, quorum } = this
    const { replication, server } = quorum
    const { snapshots } = replication.wiring.saves
    if (this.room === 'unknown') this.lookForRoom()
    if (this.room !== 'enough' || server.shuttingDown || !snapshots.admits(this)) return
    const { end: offset } = server.replicationLog
    server.logger.notice('Site: writing a snapshot for the standby.')
    const image = beginRdbFile(
      server,
      this.disk,
      { temporary: `${path}.part`, name: path },
      {
        place: { db: replication.streamDb(), id: replication.history.id, offset },
        dialect: dialectFor(HOLDFAST, featuresInUse(server.keyspace)),
        wake: this.walk,
        ended: error => (error === null ? this.open() : this.fail(error)),
      },
    )
    this.payload = { image, offset, beganAt: quorum.now(), file: null }
    snapshots.began(this, image)
    this.walk()
  }

  private lookForRoom(): void {
    const { replication, world } = this.quorum
    this.room = 'asked'
    this.askForRoom(hasRoom =>
      world.outsideScript(() => {
        if (this.room !== 'asked') return
        this.room = 'enough'
        if (hasRoom) replication.wake()
        else this.fail('the disk is too full')
      }),
    )
  }

  private open(): void {
    const { path, payload } = this
    const { replication, world } = this.quorum
    world.files.open(path, 'read', (error, file) =>
      world.files.remove(path, () =>
        world.outsideScript(() => {
          if (payload !== this.payload) return error === null ? file.close() : undefined
          if (error !== null) return this.fail(error.message)
          payload!.file = file
          replication.wake()
        }),
      ),
    )
  }

  private read(peer: ReplicaPeer, transfer: Transfer): void {
    if (transfer.isReading || peer.bulkBytes > 0) return
    const { now, replication, server, world } = this.quorum
    const { beganAt, file, image } = this.payload!
    const piece = transfer.spare.pop() ?? Buffer.allocUnsafeSlow(PIECE)
    transfer.isReading = true
    file!.read(piece, transfer.position, (error, n) =>
      world.outsideScript(() => {
        if (!this.transfers.has(peer)) return
        if (error !== null || n === 0) return this.fail(error?.message ?? 'it has become shorter')
        const bytes = piece.subarray(0, n)
        transfer.isReading = false
        transfer.position += n
        transfer.sum = crc32(bytes, transfer.sum)
        const isLast = transfer.position >= image.bytesWritten
        if (isLast && transfer.sum !== image.sum) return this.fail('it is damaged')
        peer.queueBulk(new BulkChunk(bytes, 1, () => transfer.spare.push(piece)))
        replication.wake()
        if (!isLast) return
        peer.payloadBytes = transfer.position
        server.parts.observe.fullSync((now() - beganAt) / 1000, transfer.position)
        this.leave(peer)
      }),
    )
  }

  private fail(why: string): void {
    const { now, replication, server } = this.quorum
    server.logger.warning(`Site: the standby gets its snapshot directly, and not from a file: ${why}.`)
    this.directUntil = now() + DIRECT_MS
    for (const peer of this.transfers.keys()) replication.primary.drop(peer)
    this.giveWay()
    replication.wake()
  }
}

function awaitsFile({ state, syncsFromFile }: ReplicaPeer): boolean {
  return syncsFromFile && state === 'wait_bgsave'
}
