/**
 * `holdfast check --shards`: watches a server through MONITOR, and names what the URL of shards would refuse
 * (docs/to-shards.md). MONITOR hides administrative commands, so those are counted by INFO. A second
 * connection lists the clients, and ends the watch before its unread lines burden the server.
 */
import { type CommandEntry, flagBit } from '../../../../shared/command/entry.ts'
import type { CommandTable } from '../../../../shared/command/table.ts'
import { roughly } from '../../../../shared/health/words.ts'
import { callsIn, type Info } from '../../../core/connect/info.ts'
import { Session } from '../../../core/connect/session.ts'
import type { Target } from '../../../core/connect/target.ts'
import { locate } from '../../../core/deployment/locate.ts'
import { BeforeShards } from '../../../core/deployment/shard-proxies.ts'
import { attempt } from '../../../core/errors/failure.ts'
import { Mistake } from '../../../core/errors/mistake.ts'
import { keyText } from '../../../core/files/rdb-file.ts'
import { deadline, nowMs, randomHex } from '../../../core/io/ports.ts'
import { count, size, warn } from '../../../core/output/output.ts'
import { commandsOf } from '../configuration.ts'
import type { Findings } from '../findings.ts'
import { isAboutOneNode, mayBeRefused, REASONS, spelling } from './judge.ts'
import { MonitorLines } from './monitor-lines.ts'
import { Traffic } from './traffic.ts'

export interface WatchFlags {
  /** Seconds. */
  readonly for?: number
  readonly crossShardWrites?: boolean
  /** Ctrl-C ends the process, and not just the watch. */
  readonly isWhole?: boolean
}

const HAS_SHARDS = 'That is a cluster already; --shards checks a deployment without shards.'
const USUAL_S = 60
const LIST_EVERY_MS = 1000
/** From 3 MiB of waiting output, Holdfast slows its clients to the reader's pace. Redis keeps any amount. */
const UNREAD = { bytesMax: 32 * 1024 * 1024, lastingBytes: 1024 * 1024, lastingLists: 3 }
const SIGNALS = ['SIGINT', 'SIGTERM'] as const

export async function checkForShards(target: Target, flags: WatchFlags, findings: Findings): Promise<void> {
  const { address } = await locate(target).catch(error => {
    throw error instanceof BeforeShards ? new Mistake(HAS_SHARDS) : error
  })
  const open = (use: (session: Session) => Promise<void>) => Session.with(address, 'server', target, use)
  await open(asking => open(monitor => new Watch(asking, monitor, flags, findings).run()))
}

class Watch {
  private readonly asking: Session
  private readonly monitor: Session
  private readonly flags: WatchFlags
  private readonly findings: Findings
  private readonly commands: CommandTable = commandsOf('server')
  private readonly traffic = new Traffic(this.commands)
  private readonly name = `holdfast-check-${randomHex(4)}`
  private isOver = false
  /** The requests with keys that had been read at each of the last lists that found the tool behind. */
  private readonly behindAt = new Set<number>()
  private wake = () => {}

  constructor(asking: Session, monitor: Session, flags: WatchFlags, findings: Findings) {
    this.asking = asking
    this.monitor = monitor
    this.flags = flags
    this.findings = findings
  }

  async run(): Promise<void> {
    const { asking, findings, monitor, traffic } = this
    const { where } = asking
    const before = await asking.info('all')
    if (before.isCluster) throw new Mistake(HAS_SHARDS)
    await monitor.ask('CLIENT', 'SETNAME', this.name)
    await this.listClients()
    await monitor.ask('MONITOR')
    const start = nowMs()
    const failure = await attempt(this.watch(this.flags.for ?? USUAL_S))
    const time = roughly(Math.round((nowMs() - start) / 1000))
    const after = await attempt(asking.info('all'))
    traffic.end()
    findings.checked.push(
      `${where}: ${before.product}, ${count(traffic.withKeys, 'request')} with keys in ${time}`,
    )
    const trouble = [failure, after].find(each => each instanceof Mistake)
    if (trouble !== undefined) this.unchecked(`The watch was cut short: ${trouble.message}`)
    this.reportRequests()
    this.reportState(before, after instanceof Mistake ? before : after)
  }

  private async watch(seconds: number): Promise<void> {
    const { monitor } = this
    const stop = (): void => {
      this.isOver = true
      this.wake()
    }
    const cancel = deadline(1000 * seconds, stop)
    const { isWhole } = this.flags
    for (const signal of isWhole ? [] : SIGNALS) process.on(signal, stop)
    const way = isWhole ? '' : ' Ctrl-C ends that earlier.'
    warn(`Watching ${monitor.where} for ${roughly(seconds)}, which slows it down.${way}`)
    const { patienceMs } = monitor
    monitor.patienceMs = Infinity
    const reading = attempt(this.read()).finally(stop)
    try {
      while (!this.isOver) {
        await new Promise<void>(resolve => {
          const cancelPause = deadline(LIST_EVERY_MS, resolve)
          this.wake = () => resolve(cancelPause())
        })
        await this.listClients()
      }
      // Its reply follows the lines that are still under way.
      monitor.send(['PING'])
      monitor.limitPatience(patienceMs)
      const failure = await reading
      if (failure instanceof Mistake) throw failure
    } finally {
      cancel()
      monitor.close()
      await reading
    }
  }

  private async read(): Promise<void> {
    const lines = new MonitorLines()
    while (!lines.hasEnded) lines.read(await this.monitor.some(), line => this.traffic.hear(line))
  }

  private async listClients(): Promise<void> {
    const text = await this.asking.ask<string>('CLIENT', 'LIST')
    this.traffic.list(text)
    const unread = Number(new RegExp(` name=${this.name} .* omem=(\\d+)`).exec(text)?.[1])
    // One long line is no lasting lag.
    if (unread > UNREAD.lastingBytes) this.behindAt.add(this.traffic.withKeys)
    else this.behindAt.clear()
    if (unread > UNREAD.bytesMax || this.behindAt.size >= UNREAD.lastingLists)
      throw new Mistake(`The requests came faster than they were read, and the server held ${size(unread)}.`)
  }

  private reportRequests(): void {
    const { findings, flags, traffic } = this
    const all = [...traffic.refused.values()].sort((a, b) => b.tally.count - a.tally.count)
    for (const { example, tally } of all) {
      const [fault, remedy] = REASONS[example.reason]
      const keys = example.keys.map(key => keyText(Buffer.from(key, 'latin1'))).join(' and ')
      const what = `${example.subject} ${fault}: ${count(tally.count, 'time')}${keys && `, as with ${keys}`}.`
      const isAllowed = example.reason === 'spans' && flags.crossShardWrites
      const message = `${what} ${isAllowed ? 'It will not be atomic.' : remedy}`
      const severity = isAllowed || example.reason === 'order' ? 'note' : 'blocker'
      for (const client of tally.clients) findings.add(severity, 'command', client, message)
    }
    if (traffic.withKeys === 0) this.unchecked('No request had a key. Watch while the applications work.')
    if (traffic.unknown > 0)
      this.unchecked(
        `${count(traffic.unknown, 'request')} had a command that is renamed, or that Holdfast lacks.`,
      )
    if (traffic.hasUnixTransactions)
      this.unchecked(
        'Transactions on a unix socket were not judged: MONITOR does not tell its clients apart.',
      )
  }

  private reportState(before: Info, after: Info): void {
    const { findings, traffic } = this
    const { where } = this.asking
    const keys = new Map(after.databases.filter(({ db }) => db > 0).map(({ db, keys }) => [db, keys]))
    for (const db of new Set([...keys.keys(), ...traffic.databases.keys()])) {
      const { clients = [where], count: requests = 0 } = traffic.databases.get(db) ?? {}
      const use = `has ${count(keys.get(db) ?? 0, 'key')} and got ${count(requests, 'request')}`
      const message = `Database ${db} ${use}. It will live whole on one shard, hidden from cluster clients.`
      for (const client of clients) findings.add('note', 'data', client, message)
    }
    const earlier = this.callsIn(before)
    const unseen: string[] = []
    for (const [entry, total] of this.callsIn(after)) {
      // The watch has called MONITOR itself, and so has each earlier one.
      if (!mayBeRefused(entry) || traffic.commandsSeen.has(entry) || entry.name === 'monitor') continue
      const calls = total - (earlier.get(entry) ?? 0)
      const [fault, remedy] = REASONS.node
      if (calls > 0 && (entry.flags & flagBit.admin) !== 0 && isAboutOneNode(entry)) {
        const what = `${spelling(entry)} ${fault}: ${count(calls, 'time')}, by unknown clients.`
        findings.add('blocker', 'command', where, `${what} ${remedy}`)
      } else unseen.push(`${spelling(entry)} (${count(total, 'time')})`)
    }
    const note = (message: string): void => findings.add('note', 'access', where, message)
    if (unseen.length > 0)
      note(`These may be refused, and ran earlier but not during the watch: ${unseen.sort().join(', ')}.`)
    if (before.role !== 'primary' || after.role !== 'primary')
      this.unchecked("It is a replica, or has become one, so the primary's clients were not seen.")
    else if (after.replicas.length > 0) note('Clients that read from replicas were not seen.')
    note('Only what ran during the watch was judged, so review rare jobs and the other branches of scripts.')
  }

  /** Since the server's start, or CONFIG RESETSTAT. */
  private callsIn(info: Info): Map<CommandEntry, number> {
    const calls = new Map<CommandEntry, number>()
    for (const [name, total] of callsIn(info)) {
      const entry = this.commands.get(name)
      if (entry !== undefined) calls.set(entry, total)
    }
    return calls
  }

  private unchecked(message: string): void {
    this.findings.add('unchecked', 'access', this.asking.where, message)
  }
}
