/*
 * What was promised of a write is kept, after the faults that the promise covers:
 *
 * - A server with an append only file has each write that it acknowledged again after a kill. After a loss of
 *   power too, with `appendfsync always`, after WAITAOF, or if `everysec` had two seconds on a sound disk.
 * - The replicas that WAIT has counted have the write. If it counted all, every later primary has it, unless
 *   a server that had lost it in a crash was a primary.
 * - A write that was refused is nowhere, and none is there twice.
 *
 * A disk owes nothing from before a full sync, or from before its append only file was switched off or on. A
 * damaged one owes nothing at all.
 */
import type { Appliance } from '../scenarios/appliance.ts'
import type { HistoryWatch, Write } from '../scenarios/application.ts'
import { harmedDisks } from '../scenarios/strains.ts'
import type { VirtualDisk } from '../world/disk.ts'
import type { Machine } from '../world/machine.ts'
import { count, type Tally } from './excuses.ts'
import { journalOf, tail } from './journal.ts'
import { Successions } from './successions.ts'
import { demand } from './violation.ts'

const EVERYSEC_MS = 2200

/** A server as it was when a write was sent. */
interface Before {
  readonly server: Machine
  readonly node: Machine['node'] | null
  readonly disk: VirtualDisk
  readonly era: number
  readonly powerLosses: number
  /** Its `appendfsync`; null without a complete append only file. */
  readonly fsync: string | null
  readonly conditions: string
}

/** A write that a disk must have. */
interface Debt {
  readonly id: string
  readonly era: number
  readonly powerLosses: number
  why: string
  survivesPowerLoss: boolean
}

export class PromiseChecker implements HistoryWatch {
  readonly writes: Write[] = []
  readonly attempts: HistoryWatch['attempts'] = []
  readonly successions: Successions
  private readonly appliance: Appliance
  /** Also those that were removed, which may go on replicating. */
  private readonly servers = new Set<Machine>()
  private readonly sent = new Map<Write, Before[]>()
  private readonly debts = new Map<VirtualDisk, Debt[]>()
  /** Counts the events after which a disk owes nothing from before. */
  private readonly eras = new Map<VirtualDisk, number>()
  /** Writes that all replicas have confirmed. */
  private readonly everywhere = new Map<Write, Before[]>()

  constructor(appliance: Appliance) {
    this.appliance = appliance
    this.successions = new Successions(appliance, this.writes)
  }

  /** A server has loaded its data. */
  started(server: Machine): void {
    const { disk, node } = server
    const { store } = node.server
    const journal = journalOf(server)
    if (!this.servers.has(server)) for (const all of this.sent.values()) all.push(this.before(server))
    this.servers.add(server)
    this.successions.started(server)
    const newEra = (): void => void this.eras.set(disk, this.era(disk) + 1)
    if (!store.bool('appendonly') || harmedDisks.has(disk)) newEra()
    for (const { id, era, powerLosses, why, survivesPowerLoss } of this.debts.get(disk) ?? []) {
      if (era !== this.era(disk) || (powerLosses !== disk.powerLosses && !survivesPowerLoss)) continue
      demand(
        journal.includes(id),
        'durability',
        () => `${server.host} lost ${id} (${why}), and has ${tail(journal)}`,
      )
    }
    const replaced = node.persistence.replaced.bind(node.persistence)
    node.persistence.replaced = why => {
      newEra()
      replaced(why)
    }
    store.onChange('appendonly', newEra)
    node.replication.onRole.push(() => this.look(server))
    this.look(server)
  }

  sending(write: Write): void {
    this.writes.push(write)
    this.successions.sending(write)
    this.sent.set(
      write,
      [...this.servers].map(server => this.before(server)),
    )
  }

  ended(write: Write): void {
    const all = this.sent.get(write)!
    this.sent.delete(write)
    if (write.outcome !== 'acknowledged') return
    const own = all.find(({ server }) => server === write.server)!
    const others = all.filter(before => before !== own)
    if (own.fsync !== null) this.owe(own, write)
    if (write.replicas === 0) return
    const holders = others.filter(
      before => this.hasChanged(before) || journalOf(before.server).includes(write.id),
    )
    demand(
      holders.length >= write.replicas,
      'WAIT',
      () => `${holders.length} replicas have ${write.id}, not ${write.replicas}`,
    )
    if (write.replicas === others.length) this.everywhere.set(write, all)
    if (write.syncedReplicas === others.length)
      for (const other of others) this.add(other, write, 'WAITAOF on replicas', true)
  }

  /** Called for each server from time to time. */
  look(server: Machine): void {
    if (!server.isReady || server.node.replication.isReplica() || this.everywhere.size === 0) return
    const journal = journalOf(server)
    for (const [write, all] of this.everywhere) {
      if (journal.includes(write.id)) continue
      const crashed = all.find(before => before.server === server)?.node !== server.node
      demand(
        crashed,
        'WAIT',
        () => `all replicas had ${write.id}, but the primary ${server.host} has ${tail(journal)}`,
      )
      this.everywhere.delete(write)
    }
  }

  /** With the journal that all servers have at the end. */
  finish(journal: string, tally: Tally): void {
    const rest = this.writes.reduce((text, { id }) => text.replaceAll(id, ''), journal)
    demand(rest === '', 'wrong value', () => `nobody has written ${tail(rest)}`)
    for (const write of this.writes) {
      const { id, outcome, server } = write
      const at = journal.indexOf(id)
      demand(at === journal.lastIndexOf(id), 'once', () => `${id} is there twice`)
      demand(outcome !== 'refused' || at < 0, 'refused', () => `${id} was refused, but is there`)
      if (outcome !== 'acknowledged' || at >= 0) continue
      const excuse = this.successions.excuses.get(write)
      demand(
        excuse !== undefined,
        'lost',
        () => `${server.host} acknowledged ${id}, which no accident has taken`,
      )
      count(tally, excuse!)
    }
  }

  private owe(own: Before, write: Write): void {
    const unchanged = (): boolean => this.before(own.server).conditions === own.conditions
    const always = own.fsync === 'always' && own.node!.server.settings.appendfsync === 'always'
    const why = write.syncedLocally ? 'WAITAOF' : `appendfsync ${own.fsync}`
    const debt = this.add(own, write, why, always || write.syncedLocally)
    if (debt.survivesPowerLoss || own.fsync !== 'everysec' || !own.disk.isSound) return
    this.appliance.world.time.after(EVERYSEC_MS, () => {
      debt.survivesPowerLoss = !this.hasChanged(own) && unchanged()
    })
  }

  private add(
    { disk, era, powerLosses }: Before,
    { id }: Write,
    why: string,
    survivesPowerLoss: boolean,
  ): Debt {
    const debt = { id, era, powerLosses, why, survivesPowerLoss }
    this.debts.getOrInsert(disk, []).push(debt)
    return debt
  }

  private before(server: Machine): Before {
    const { disk, isReady } = server
    const node = isReady ? server.node : null
    const fsync = node?.persistence.aof.state === 'on' ? node.server.settings.appendfsync : null
    const conditions = `${fsync} ${disk.troubles} ${server.pauses} ${server.isPaused}`
    return { server, node, disk, era: this.era(disk), powerLosses: disk.powerLosses, fsync, conditions }
  }

  /** Whether the server has ended or got other data since. */
  private hasChanged({ server, node, disk, era }: Before): boolean {
    return !server.isReady || server.node !== node || this.era(disk) !== era
  }

  private era(disk: VirtualDisk): number {
    return this.eras.get(disk) ?? 0
  }
}
