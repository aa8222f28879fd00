/**
 * The proxy's place in a deployment with an ID: what it reports to the sentinels, and which of them it
 * believes. Sentinels without an ID give no briefing, and among those alone all are believed.
 */
import type { ConfigStore } from '../../shared/config/store.ts'
import type { Briefing, ProxyReport } from '../../shared/replication/briefing.ts'
import { hostAndPort } from '../../shared/replication/remedies.ts'
import { type Address, PLAIN_URL } from '../config/directives.ts'

/** These say nothing about where other hosts find the proxy. */
const VAGUE_BIND = /^-|\*|^(0\.0\.0\.0|::|127\.0\.0\.1|::1|localhost)$/

export function isSame(a: Address, b: Address): boolean {
  return a.host === b.host && a.port === b.port
}

function compare(a: Briefing, b: Briefing): number {
  return a.generation - b.generation || a.version - b.version
}

export class Membership {
  /** `deployment-id`, or else that of the first sentinel with one. */
  id: string
  /** The last that we have gone by. */
  briefing: Briefing | null = null
  private readonly isFixed: boolean
  private readonly store: ConfigStore

  constructor(store: ConfigStore, id: string) {
    this.store = store
    this.id = id
    this.isFixed = id !== ''
  }

  /** Whether a sentinel with that ID may be ours. */
  accepts(id: string): boolean {
    this.id ||= id
    return id === '' || id === this.id
  }

  /** Only a configured sentinel of another deployment answers. What we have merely learned gives way. */
  startOver(): void {
    if (this.isFixed) return
    this.id = ''
    this.briefing = null
  }

  /** Not one that has lost the record, nor one that was removed and has come back with an old one. */
  believes(address: Address, theirs: Briefing | null): boolean {
    const ours = this.briefing
    if (ours === null || ours.generation === 0) return true
    if (theirs?.generation === 0) return false
    if (theirs !== null && compare(theirs, ours) >= 0) return true
    return ours.sentinels.some(each => isSame(each, address) || each.id === theirs?.id)
  }

  /** @param mayGoBack a majority answers, so a later record that none of them has was undone */
  learn(briefing: Briefing | null, mayGoBack: boolean): void {
    if (briefing !== null && (mayGoBack || compare(briefing, this.briefing ?? briefing) >= 0))
      this.briefing = briefing
  }

  /** @param laddr our end of the connection to that sentinel */
  report(name: string, laddr: string, state: ProxyReport): string[] {
    const { host, port } = this.ownAddress(laddr)
    return ['SENTINEL', 'PROXY', name, this.id, host, String(port), state]
  }

  /** What the page tells applications to use; undefined with only a unix socket. */
  url(laddr: string): string | undefined {
    const { host, port } = this.ownAddress(laddr)
    const scheme = this.store.number('port') > 0 ? 'redis' : 'rediss'
    const own = `${scheme}://${hostAndPort(host, port)}`
    return [this.store.text('announce-url'), own].find(each => PLAIN_URL.test(each))
  }

  ownAddress(laddr: string): Address {
    const { store } = this
    const host =
      store.text('announce-ip') ||
      store.list('bind').find(each => !VAGUE_BIND.test(each)) ||
      laddr.replace(/^\[?(?:::ffff:)?(.*?)\]?:\d+$/, '$1')
    const port = store.number('announce-port') || store.number('port') || store.number('tls-port')
    return { host, port }
  }
}
