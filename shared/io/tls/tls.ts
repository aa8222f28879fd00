/**
 * TLS according to the `tls-` directives, for accepted and outgoing connections. Node's module is loaded on
 * first use. As in Redis, a peer's certificate must be signed by the CA; the name in it does not matter.
 *
 * Each connection takes the certificates that are current when it begins, so a change touches no socket.
 */

import { statSync } from 'node:fs'
import { createRequire } from 'node:module'
import type { Server as NetServer } from 'node:net'
import type { ConnectionOptions, SecureContextOptions, Server, TlsOptions } from 'node:tls'
import type { Objection, Prepared } from '../../config/change.ts'
import type { ConfigStore } from '../../config/store.ts'
import { certificateFindings, expiriesOf } from '../../health/certificates.ts'
import { OWN_CONDITIONS } from '../../health/own-conditions.ts'
import type { Log } from '../../ports/log.ts'
import type { Destination } from '../../ports/network.ts'
import type { Certificates } from '../../ports/process.ts'
import { lazyModule } from '../lazy-module.ts'
import { TIMER_MAX } from '../timers.ts'
import { type HashesOf, keyedBy, type LinkLogin } from './link-key.ts'
import type * as Options from './tls-options.ts'
import type { Material, TlsPaths } from './tls-options.ts'

/** A process without TLS never loads the code that reads its files. */
const options = lazyModule<typeof Options>(() => createRequire(import.meta.url)('./tls-options.ts'))

/** A change of these directives leaves the certificates as they were read. */
const WITHOUT_RELOAD = ['tls-port', 'tls-auth-clients', 'tls-auth-clients-user', 'tls-auto-reload-interval']

const REMINDER_MS = 6 * 3_600_000

interface Loaded {
  readonly paths: TlsPaths
  readonly material: Material
  /** These show whether a file, or one of the CA directories, has changed since it was read. */
  readonly fileMarks: string
  readonly directoryMarks: string
}

/** What `encrypt-links` derives its keys from. */
interface LinkSecrets {
  /** That of this process at the servers. */
  login(): LinkLogin
  /** Missing in a process that accepts no links. */
  readonly hashesOf?: HashesOf
}

export class Tls {
  /** Set before the first connection. */
  secrets: LinkSecrets = { login: () => ['', ''] }
  private readonly store: ConfigStore
  private readonly log: Log
  /** The control ports, which keep certificates of their own. */
  private readonly ports: Set<Server>
  private readonly asClient: ConnectionOptions
  /** Null while nothing uses TLS. */
  private loaded: Loaded | null
  private timer: NodeJS.Timeout | undefined
  private reminder: NodeJS.Timeout | undefined
  /** Why changed files could not be used at the last attempt; it is logged once. */
  private failure: string

  constructor(store: ConfigStore, log: Log) {
    this.store = store
    this.log = log
    this.ports = new Set()
    this.loaded = null
    this.timer = undefined
    this.reminder = undefined
    this.failure = ''
    const current = (): Material => this.current()
    this.asClient = {
      rejectUnauthorized: true,
      checkServerIdentity: () => undefined,
      get secureContext() {
        return current().client
      },
    }
  }

  get certificates(): Certificates | null {
    return this.loaded?.material.certificates ?? null
  }

  /** Reads all files at start. False when something is invalid, which is logged. */
  renew(): boolean {
    const prepared = this.prepare(null)
    if ('reason' in prepared) return false
    prepared.commit?.()
    return true
  }

  /** Checks the configuration after a change of the directives `changed`; null: at start. */
  prepare(changed: readonly string[] | null): Prepared | Objection {
    if (!isWanted(this.store)) return { commit: () => this.commit(null) }
    try {
      options().checkComplete(this.store)
      const stays = changed?.every(name => WITHOUT_RELOAD.includes(name))
      const loaded = (stays && this.loaded) || this.load(options().pathsOf(this.store), changed === null)
      return { commit: () => this.commit(loaded) }
    } catch (error) {
      this.log.warning((error as Error).message)
      return { reason: 'Unable to update TLS configuration. Check server logs.' }
    }
  }

  private load(paths: TlsPaths, starting: boolean): Loaded {
    // The marks are taken first, so that a change during the reading is noticed.
    const marks = { fileMarks: marksOf(filesOf(paths)), directoryMarks: marksOf(paths.caDirectories) }
    return { paths, ...marks, material: options().readMaterial(this.store, paths, starting) }
  }

  private commit(loaded: Loaded | null): void {
    this.use(loaded)
    clearInterval(this.timer)
    const ms = Math.min(this.store.number('tls-auto-reload-interval') * 1000, TIMER_MAX)
    if (loaded !== null && ms > 0) this.timer = setInterval(() => this.reloadIfChanged(), ms).unref()
  }

  private use(loaded: Loaded | null): void {
    if (loaded !== null && loaded !== this.loaded) {
      for (const warning of loaded.material.warnings) this.log.warning(warning)
      for (const port of this.ports) port.setSecureContext(loaded.material.options)
    }
    const isNew = loaded !== this.loaded
    this.loaded = loaded
    this.failure = ''
    if (isNew) this.remind()
  }

  /** Logs a certificate that expires soon, at once, a few times a day, and when it does. */
  private remind(): void {
    clearTimeout(this.reminder)
    if (this.loaded === null) return
    for (const { code, detail } of certificateFindings(this.certificates, Date.now()))
      this.log.warning(`TLS: ${detail}. ${OWN_CONDITIONS[code].remedy}`)
    const leftMs = (expiriesOf(this.certificates)[0]?.at ?? 0) - Date.now()
    const ms = leftMs > 0 ? Math.min(leftMs + 1000, REMINDER_MS) : REMINDER_MS
    this.reminder = setTimeout(() => this.remind(), ms).unref()
  }

  /** Certificates are usually renewed every few weeks, in the same files. */
  private reloadIfChanged(): void {
    const { paths, fileMarks } = this.loaded!
    if (marksOf(filesOf(paths)) === fileMarks) return
    if (this.attempt(() => this.load(paths, false))) this.log.notice('TLS certificates were read anew')
  }

  /**
   * What a connection that begins now uses. OpenSSL searches a CA directory during each handshake, so a new
   * link in it counts at once.
   */
  current(): Material {
    const loaded = this.loaded!
    const directoryMarks = marksOf(loaded.paths.caDirectories)
    if (directoryMarks !== loaded.directoryMarks) {
      this.attempt(() => ({ ...loaded, directoryMarks, material: loaded.material.withDirectoriesReread() }))
    }
    return this.loaded!.material
  }

  private attempt(read: () => Loaded): boolean {
    try {
      this.use(read())
      return true
    } catch (error) {
      const { message } = error as Error
      if (message !== this.failure) this.log.warning(`${message}. The certificates in use are kept.`)
      this.failure = message
      return false
    }
  }

  /**
   * Options for the control port; null: it speaks plain HTTP. Clients need no certificate there: Kubernetes's
   * probes have none, and the token controls access.
   */
  get control(): TlsOptions | null {
    return this.store.bool('control-tls') ? (this.loaded?.material.options ?? null) : null
  }

  /** Gives a control port renewed certificates until it is closed, if it uses TLS at all. */
  renews(port: NetServer): void {
    if (!('setSecureContext' in port)) return
    this.ports.add(port as Server)
    port.once('close', () => this.ports.delete(port as Server))
  }

  /**
   * Options for a connection to another server or sentinel; null: without TLS.
   * @param isForeign it is no node of this deployment, and so has no key
   */
  peers(directive: Destination['tls'] = 'tls-replication', isForeign = false): ConnectionOptions | null {
    if (this.store.bool(directive)) return this.asClient
    return isForeign || this.linkLogin === null ? null : keyedBy(this.linkLogin)
  }

  /** Null unless the links that have no certificates get a key. */
  get linkLogin(): LinkLogin | null {
    return this.store.text('encrypt-links') === 'yes' ? this.secrets.login() : null
  }

  /** The options of `peers()` in a form that can be sent to another thread. */
  get forThread(): SecureContextOptions | LinkLogin | null {
    return this.store.bool('tls-replication') ? this.current().clientOptions : this.linkLogin
  }
}

function filesOf({ caDirectories: _, ...files }: TlsPaths): string[] {
  return Object.values(files)
}

function marksOf(paths: readonly string[]): string {
  return paths.map(markOf).join()
}

function markOf(path: string): string {
  try {
    const { ino, size, mtimeMs, ctimeMs } = statSync(path)
    return `${ino}/${size}/${mtimeMs}/${ctimeMs}`
  } catch {
    return ''
  }
}

/** Whether any part of this process uses TLS. */
function isWanted(store: ConfigStore): boolean {
  const control = store.bool('control-tls') && store.number('control-port') > 0
  return control || store.number('tls-port') > 0 || store.bool('tls-replication') || store.bool('tls-cluster')
}
