/*
 * Writes directly to one server all the time, whatever the sentinels say, like a client with an outdated
 * address. So the lab knows when each server was writable, even while no client library uses it.
 */
import { appendFileSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Connection } from '../appliance/connection.ts'
import type { Daemon } from '../appliance/daemon.ts'
import { now } from '../clock.ts'
import { listKey, type Span, type Write } from '../history.ts'

const pauseMs = 20
/** A server that took longer to acknowledge was not writable in between: it was frozen, or had no quorum. */
const stallMs = 500
/** It waits for a busy server, so that every connection that ends was ended by the server. */
const patienceMs = 120_000

export class Probe {
  readonly name: string
  readonly server: Daemon
  /** When it sent the last write that was refused because the server is not the primary. */
  lastReadOnly = 0
  /** How often the server has taken writes after being a replica. A restart does not count. */
  promotions = 0
  /** The errors and lost connections from the server's first write until it was gone or a replica. */
  readonly troubles: Error[] = []
  private role: 'primary' | 'replica' | undefined
  private writes: Write[] = []
  private spans: Span[] = []
  private span: Span | undefined

  constructor(server: Daemon, directory: string) {
    this.name = `direct-${server.host.address}`
    this.server = server
    void this.run(openSync(join(directory, `${this.name}.journal`), 'a'))
  }

  /** The writes that were acknowledged since the last `take`. */
  read(): readonly Write[] {
    return this.writes
  }

  take(): Write[] {
    return this.writes.splice(0)
  }

  takeSpans(): Span[] {
    this.span = undefined
    return this.spans.splice(0)
  }

  private async run(journal: number): Promise<void> {
    const server = this.server.host.address
    const connection = new Connection(server, this.server.port, patienceMs)
    for (let count = 0; ; count++) {
      const [value, sent] = [`${this.name}:${count}`, now()]
      const reply = await connection.ask('RPUSH', listKey, value)
      const acknowledged = now()
      if (typeof reply !== 'number' || acknowledged - sent > stallMs) this.span = undefined
      if (typeof reply === 'number') {
        if (this.role === 'replica') this.promotions++
        this.role = 'primary'
        this.writes.push({ value, sent, acknowledged, server })
        appendFileSync(journal, `${value} ${sent} ${acknowledged} ${server}\n`)
        if (this.span === undefined) {
          this.span = { server, firstAcknowledged: acknowledged, lastSent: sent }
          this.spans.push(this.span)
        }
        this.span.lastSent = sent
      } else {
        if (this.role === 'primary') this.troubles.push(reply as Error)
        if (/READONLY|MOVED|CLUSTERDOWN/.test(String(reply))) this.lastReadOnly = sent
        if (/READONLY|MOVED/.test(String(reply))) this.role = 'replica'
        else if (/ECONNREFUSED/.test(String(reply))) this.role = undefined
      }
      await sleep(pauseMs)
    }
  }
}
