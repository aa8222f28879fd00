/* The roles in an appliance with sentinels: the primary is the server that they name. */
import type { Target } from '../tools/connect/target.ts'
import { acceptLoss } from '../tools/quorum/accept-loss.ts'
import { switchMode } from '../tools/quorum/switch-mode.ts'
import { askSentinel, askServer, health, type Probe, type SentinelView } from './health.ts'
import { host, masterName, type Node } from './layout.ts'
import { afterDeath, type Condition, type Observer, type Tell, targetOf, WAIT_SECONDS } from './observer.ts'

export class SentinelObserver implements Observer {
  private readonly probes: Probe[]
  private readonly sentinels: Node[]
  private readonly tell: Tell
  private primary: Node | undefined
  private primaryDiedAtMs: number | undefined
  /** The last state reported by each sentinel that replies. */
  private readonly views = new Map<Node, SentinelView>()

  constructor(probes: Probe[], tell: Tell) {
    this.probes = probes
    this.sentinels = probes.map(({ node }) => node).filter(({ kind }) => kind === 'sentinel')
    this.tell = tell
  }

  /** The configuration files have made the roles. */
  async prepare(): Promise<boolean> {
    return true
  }

  async examine(): Promise<Condition> {
    const { problems, primary, syncSet } = await health(this.probes)
    this.primary = primary
    // Accepting the loss needs the sentinels.
    const isHalted = syncSet?.state === 'halted' && !problems.some(text => text.endsWith('does not answer'))
    return { problems, mode: syncSet?.mode ?? 'no', isHalted }
  }

  async look(probe: Probe): Promise<boolean> {
    const { node } = probe
    if (node.kind === 'sentinel') {
      const view = await askSentinel(probe)
      if (view === undefined) this.views.delete(node)
      else this.views.set(node, view)
      this.sawPrimary()
    }
    return this.views.has(node) || probe.answers()
  }

  isSpare(): boolean {
    return false
  }

  isPrimary(node: Node): boolean {
    return node === this.primary
  }

  died(node: Node): void {
    if (node === this.primary) this.primaryDiedAtMs = performance.now()
  }

  /**
   * The primary is the one that most sentinels report at the newest epoch; while fewer do, its failover may
   * still fail.
   */
  private sawPrimary(): void {
    const views = [...this.views.values()]
    const newest = Math.max(...views.map(view => view.configEpoch))
    const ports = views.filter(view => view.configEpoch === newest).map(view => view.primaryPort)
    const port = ports.find(seen => ports.filter(other => other === seen).length > this.sentinels.length / 2)
    if (port === undefined || port === this.primary?.port) return
    const after = afterDeath(this.primaryDiedAtMs)
    this.primary = this.probes.find(({ node }) => node.port === port)?.node
    this.primaryDiedAtMs = undefined
    this.tell(
      `the sentinels made ${this.primary?.name ?? 'a stranger'} (${host}:${port}) the primary${after}`,
    )
  }

  async greeting(probe: Probe): Promise<string | undefined> {
    const { node } = probe
    if (node.kind === 'sentinel') {
      return this.views.get(node)?.primaryPort === this.primary?.port ? 'is back' : undefined
    }
    const view = await askServer(probe)
    if (!view?.isReady || (view.role === 'primary' && node !== this.primary)) return undefined
    return `is back as a ${view.role}`
  }

  acceptLoss(): Promise<unknown> {
    return acceptLoss(this.target(), null, WAIT_SECONDS)
  }

  switchMode(mode: string): Promise<unknown> {
    return switchMode(this.target(), mode, WAIT_SECONDS)
  }

  private target(): Target {
    return { ...targetOf(this.sentinels, this.probes), sentinels: true, name: masterName }
  }
}
