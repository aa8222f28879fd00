/* All that the judge of jobs needs of the world. `simulated/` and `real/` implement it. */
import type { X509Certificate } from 'node:crypto'
import type { JournalEntry } from '../../shared/journal/entry.ts'

/** A command that takes longer hangs, and is interrupted. */
export const COMMAND_MS_MAX = 300_000

export type Kind = 'server' | 'sentinel' | 'proxy'

/** A service of systemd, with its file below /etc/holdfast. */
export interface Unit {
  readonly kind: Kind
  /** From when it is ready, until it is told to stop or ends. */
  readonly isRunning: boolean
  /** How often it was told to stop, or killed. */
  readonly stops: number
  config: string
  /** Resolves when it is ready. */
  start(): Promise<void>
  stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void>
}

export interface Host {
  /** What the operator calls it, which may be its address. */
  readonly name: string
  readonly address: string
  /** In the order of their start. */
  readonly units: readonly Unit[]
  /** Does what the install.sh of that directory does, which starts its units. */
  install(directory: string, mode?: '--update'): Promise<void>
  /** `systemctl disable --now`: it is no longer among `units`. */
  disable(unit: Unit): Promise<void>
  /** Its processes end, and no peer is told. */
  losePower(): Promise<void>
  /** Nothing passes between it and the other hosts. */
  cutOff(): Promise<void>
  /** Ends both, but starts nothing. */
  reconnect(): Promise<void>
  /** Gives it an empty disk. */
  format(): void
}

export interface Typing {
  readonly env: Readonly<Record<string, string>>
  readonly stdin?: string
  /** Ctrl-C follows so long after the program has loaded. */
  readonly interruptMs?: number
}

export interface Exit {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

export interface Wire {
  write(bytes: Buffer): void
  close(): void
}

export interface Testbed {
  /** For the operator's files. */
  readonly directory: string
  /** All hosts and the operator can write there. */
  readonly sharedDirectory: string
  readonly webhook: { readonly url: string; readonly taken: readonly JournalEntry[] }
  /** Unix time. */
  nowMs(): number
  /** The judge awaits one thing at a time, because in the simulator that is what makes time pass. */
  sleep(ms: number): Promise<void>
  after(ms: number, run: () => void): void
  note(text: string): void
  addHost(isNamed: boolean): Promise<Host>
  holdfast(args: readonly string[], typing: Typing): Promise<Exit>
  /** Runs a script on the operator's machine, which has `ssh`. The simulator has no shell, and no TLS. */
  shell?(script: string): Promise<string>
  /** The one that a port presents; null if that CA's file does not vouch for it under that name. */
  certificateAt?(host: Host, port: number, ca: string, name: string): Promise<X509Certificate | null>
  /** With TLS if a CA's file is given. */
  dial(host: Host, port: number, ca: string | null, data: (bytes: Buffer) => void, closed: () => void): Wire
}

/** A primary's handover needs the sentinel, and units stop in reverse order. */
export function inStartOrder<T extends Unit>(units: Iterable<T>): T[] {
  const order: Kind[] = ['sentinel', 'server', 'proxy']
  return [...units].sort((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind))
}

export function portOf({ config }: Unit): number {
  return Number(/^(?:tls-)?port ([1-9]\d*)$/m.exec(config)?.[1] ?? 6379)
}

export async function boot(host: Host): Promise<void> {
  await host.reconnect()
  for (const unit of host.units) if (!unit.isRunning) await unit.start()
}

export async function shutDown(host: Host): Promise<void> {
  for (const unit of host.units.toReversed()) await unit.stop('SIGTERM')
}
