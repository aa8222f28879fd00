/**
 * Resolves host names without blocking: Redis's sentinel waits for the resolver inside its event loop, and a
 * slow one causes TILT.
 *
 * Addresses are cached for a while. An outdated one is still returned while it is being resolved again, and
 * when the resolver fails.
 */

import { isIP } from 'node:net'
import { utf8 } from '../../shared/config/split-args.ts'
import { addressOf } from '../../shared/io/net/look-up.ts'
import type { Resolver } from '../node/ports.ts'

const FRESH_MS = 5000
/** A crashed primary is tried with every tick; its name is resolved again only this often. */
const DISTRUST_MS = 250

interface Entry {
  address: string | null
  /** Time of the last success, from performance.now(). */
  learnedAt: number
  distrustedAt: number
  /** The current lookup, if any. */
  asking: Promise<string | null> | null
}

/** Resolves one name; rejects when it has no address. */
type LookUp = (name: string) => Promise<string>

export class Names implements Resolver {
  private readonly lookUp: LookUp
  private readonly entries: Map<string, Entry>

  constructor(lookUp: LookUp = addressOf) {
    this.lookUp = lookUp
    this.entries = new Map()
  }

  /** The address of a host (latin1), which may already be one; null: it has none. */
  async resolve(host: string): Promise<string | null> {
    if (isIP(host) !== 0) return host
    const entry = this.entry(host)
    if (entry.address !== null) {
      if (performance.now() - entry.learnedAt > FRESH_MS) void this.refresh(host, entry)
      return entry.address
    }
    return this.refresh(host, entry)
  }

  find(host: string, names: boolean, done: (address: string | null) => void): void {
    void Promise.resolve(names || isIP(host) !== 0 ? this.resolve(host) : null).then(done)
  }

  /** Resolves several names at once; returns when all are known, or after a timeout. */
  async prepare(hosts: readonly string[], timeoutMs: number): Promise<void> {
    const asked = Promise.all(hosts.map(host => this.resolve(host)))
    const late = new Promise(resolve => setTimeout(resolve, timeoutMs).unref())
    await Promise.race([asked, late])
  }

  /** The address known so far, without a lookup; a host that is an address is returned itself. */
  known(host: string): string | null {
    return isIP(host) !== 0 ? host : (this.entries.get(host)?.address ?? null)
  }

  /** There was no response at the known address: resolves the name again for the next attempt. */
  distrust(host: string): void {
    const entry = this.entries.get(host)
    if (entry === undefined || entry.address === null) return
    if (performance.now() - entry.distrustedAt < DISTRUST_MS) return
    entry.distrustedAt = performance.now()
    void this.refresh(host, entry)
  }

  private entry(host: string): Entry {
    let entry = this.entries.get(host)
    if (entry === undefined) {
      entry = { address: null, learnedAt: 0, distrustedAt: -DISTRUST_MS, asking: null }
      this.entries.set(host, entry)
    }
    return entry
  }

  private refresh(host: string, entry: Entry): Promise<string | null> {
    entry.asking ??= this.ask(host, entry)
    return entry.asking
  }

  private async ask(host: string, entry: Entry): Promise<string | null> {
    try {
      entry.address = await this.lookUp(utf8(host))
      entry.learnedAt = performance.now()
    } catch {
      // The previous address, if any, is better than none.
    }
    entry.asking = null
    return entry.address
  }
}
