/** One try of a growth: locks the shards, fills them from a snapshot and the log, and switches. */
import type { Growth } from '../../../shared/resp/proxy-growth.ts'
import { Session } from '../../core/connect/session.ts'
import type { Cluster, Server } from '../../core/deployment/model.ts'
import { ownAddress } from '../../core/deployment/survey.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { sizeArenas } from '../../core/files/arena-size.ts'
import { temporaryFile } from '../../core/files/input-file.ts'
import { damageText, type OpenFile, readRdb } from '../../core/files/rdb-file.ts'
import { announce, receiveSnapshot } from '../../core/files/snapshot.ts'
import { nowMs, randomHex, sleep, wallMs } from '../../core/io/ports.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { Fatal, Refusal } from '../../core/operation/refusal.ts'
import { size } from '../../core/output/output.ts'
import { backupsAt, type FormerBackups } from '../backups/before-shards.ts'
import { hasSlots } from '../cluster/nodes.ts'
import { ShutdownWatch } from '../import/replication.ts'
import { Destination } from '../restore/destination.ts'
import { transfer } from '../restore/transfer.ts'
import { Mirror } from './mirror.ts'
import { Relay } from './relay.ts'
import type { Sides } from './sides.ts'

const NAME = 'holdfast-growing-'
/** For `REPLCONF RESTORE-BEGIN`: an ID and the time of the source. */
const ANNOUNCEMENT = 'toshards 0'
/** The old primary lets writes go on after the first time. The shards are opened only within the second. */
const HOLD_MS = 1700
const OPEN_MS = 1000
const HOLDS_MAX = 10
/** The shards are near enough for a hold when they have taken all that has waited within this time. */
const NEAR_MS = 100
const REPORT_MS = 2000

/** Whether that shard has the keys of an unfinished growth. */
export async function isAnnounced(op: Operation, primary: Server): Promise<boolean> {
  return (await op.ask<string>(primary, 'REPLCONF', 'RESTORE-PENDING', '')).endsWith(` ${ANNOUNCEMENT}`)
}

/** Returns the primaries that had one. */
export async function endAnnouncements(op: Operation, { shards }: Cluster): Promise<Server[]> {
  const ended: Server[] = []
  for (const { primary } of shards.filter(hasSlots)) {
    if (!(await isAnnounced(op, primary))) continue
    await op.ask(primary, 'REPLCONF', 'RESTORE-END', ANNOUNCEMENT)
    ended.push(primary)
  }
  return ended
}

export function notEmpty(where: string): Refusal {
  return new Refusal(`${where} has keys or functions, which the move would delete`)
}

export class Copy {
  private readonly op: Operation
  private readonly source: Session
  private readonly shards: readonly Destination[]
  private readonly terms: Growth
  private readonly mirror: Mirror

  private constructor(op: Operation, source: Session, shards: readonly Destination[], terms: Growth) {
    this.op = op
    this.source = source
    this.shards = shards
    this.terms = terms
    this.mirror = new Mirror(source, shards)
  }

  /** @throws Mistake if it is disturbed; the move may be decided all the same */
  static async run(
    from: Operation,
    to: Operation,
    sides: Sides,
    terms: Growth,
    quiet: boolean,
  ): Promise<void> {
    using sessions = new DisposableStack()
    const keep = (session: Session): Session => sessions.adopt(session, () => session.close())
    const open = async (): Promise<Session> =>
      keep(await Session.open(sides.primary.address, 'server', from.target))
    const owners = sides.cluster.shards.filter(hasSlots)
    const shards: Destination[] = []
    for (const { primary, slots } of owners) {
      const shard = await Destination.open(
        await ownAddress(to.connections, primary),
        to.target,
        new Set(slots),
      )
      keep(shard.session)
      shard.keepsDatabasesWhole = shard.keepsExpired = true
      shards.push(shard)
    }
    const copy = new Copy(from, await open(), shards, terms)
    await copy.lock()
    await copy.mirror.carrySettings()
    const link = await open()
    const watch = new ShutdownWatch(link, await open())
    link.patienceMs = from.target.patienceMs
    using file = await download(link, quiet)
    watch.isReceiving = false
    using relay = new Relay(link, shards, copy.mirror, () => watch.suspect())
    await copy.load(file, quiet)
    const backups = await backupsAt(copy.source)
    await copy.holdWhenNear(relay)
    await copy.switchOver(backups)
  }

  /**
   * An earlier run may still be at work. It can neither write to the shards after this, nor switch. And this
   * one deletes nothing unless the move is undecided at a time when it has the locks.
   */
  private async lock(): Promise<void> {
    const name = NAME + randomHex(4)
    for (const { session } of this.shards) {
      await session.ask('CLIENT', 'SETNAME', name)
      await session.ask('CLIENT', 'QUORUM', 'ON')
      await session.ask('REPLCONF', 'RESTORE-LOCK', 'SOURCE')
      for (const row of (await session.ask<string>('CLIENT', 'LIST')).split('\n'))
        if (row.includes(` name=${NAME}`) && !row.includes(name))
          await session.ask('CLIENT', 'KILL', 'ID', /^id=(\d+)/.exec(row)![1]!)
      const { keys, libraries } = await session.info('all')
      const pending = await session.ask<string>('REPLCONF', 'RESTORE-PENDING', '')
      if ((keys > 0 || libraries) && !pending.endsWith(ANNOUNCEMENT)) throw notEmpty(session.where)
    }
    await this.source.ask('PROXY', 'GROWTH', 'BEGIN', JSON.stringify(this.terms))
    this.source.keepAlive()
    for (const { session } of this.shards) await session.ask('REPLCONF', 'RESTORE-BEGIN', ANNOUNCEMENT)
  }

  private async load(file: OpenFile, quiet: boolean): Promise<void> {
    const { mirror, shards } = this
    sizeArenas(shards[0]!.before.memory.capacity ?? 0)
    const contents = await readRdb(file, () => sleep(0), undefined, { names: () => false })
    if (contents.damage !== null) throw new Mistake(damageText(file.path, contents))
    for (const entry of contents.metadata) mirror.note({ does: 'SET', ...entry })
    for (const shard of shards) await shard.askForChunks()
    const refusals = new Set<string>()
    const load = {
      opened: { file },
      libraries: null,
      indexes: mirror.takeIndexes(),
      difference: null,
      refusals,
    }
    await transfer(load, shards, { replace: true, quiet })
    if (refusals.size > 0) throw new Fatal([...refusals].join(' '))
  }

  /** Returns while writes are held, and the shards have everything. */
  private async holdWhenNear(relay: Relay): Promise<void> {
    const { mirror, op, source, terms } = this
    op.tell('Following the changes ...')
    for (let holds = 1; holds <= HOLDS_MAX; holds++) {
      await this.catchUp(relay)
      await mirror.carry()
      await this.catchUp(relay)
      const heldAt = nowMs()
      await source.ask('PROXY', 'GROWTH', 'HOLD', terms.id, String(HOLD_MS))
      await relay.passUntilHold(holds)
      await mirror.carry()
      if (nowMs() - heldAt < OPEN_MS) return
      op.tell('The last changes took too long, so writes go on. Trying again ...')
      await sleep(2 * HOLD_MS)
    }
    throw new Fatal(`The shards did not get the last changes within ${OPEN_MS} ms. Try again with less load.`)
  }

  private async catchUp(relay: Relay): Promise<void> {
    for (let toldAt = nowMs(); ;) {
      const beganAt = nowMs()
      await relay.passWaiting()
      if (nowMs() - beganAt < NEAR_MS) return
      if (nowMs() - toldAt < REPORT_MS) continue
      toldAt = nowMs()
      this.op.tell(`  The shards are ${size(relay.waitingBytes)} behind.`)
    }
  }

  /** An open shard expires keys by itself, so it cannot follow the log again if the switch fails. */
  private async switchOver(backups: FormerBackups | null): Promise<void> {
    const { shards, source, terms } = this
    await this.expectSameCounts()
    const former = backups === null ? '' : JSON.stringify({ ...backups, untilMs: wallMs() })
    const opened = shards.map(({ session }) => session.ask<string>('PROXY', 'GROWTH', 'OPEN', former))
    const marks = (await Promise.all(opened)).map(reply => reply.split(' '))
    await source.ask('PROXY', 'GROWTH', 'SWITCH', JSON.stringify({ ...terms, marks }))
  }

  private async expectSameCounts(): Promise<void> {
    const sessions = [this.source, ...this.shards.map(({ session }) => session)]
    const [old, ...parts] = await Promise.all(sessions.map(async each => (await each.info('keyspace')).keys))
    const copied = parts.reduce((a, b) => a + b)
    if (copied !== old) throw new Mistake(`The shards have ${copied} keys, and the old primary has ${old}.`)
  }
}

/** The log follows on that connection. */
function download(link: Session, quiet: boolean): Promise<OpenFile> {
  return temporaryFile(`The snapshot of ${link.where}`, async sink => {
    await announce(link, true)
    link.send(['PSYNC', '?', '-1'])
    await receiveSnapshot(link, quiet, bytes => sink(bytes, bytes.length))
  })
}
