/**
 * Keeps the label by which the Services select their pods in step with this server's role. Each pod labels
 * only itself, when its own role changes; so there is no delay by polling, and no decision is based on
 * an outdated view of another pod.
 *
 * A pod that is no longer the primary keeps the label until its successor is in the Service (succession.ts).
 * If kube-proxy saw the Service without a pod for a moment, it would refuse connections for a second.
 *
 * If the API is slow or unavailable, the label is set when it responds again, and nothing waits for that. The
 * label is set again once a minute, because a tool or an operator may have changed it.
 */
import type { RoleNews } from '../../shared/io/process/role-news.ts'

type Label = RoleNews['role']

const RETRY_MS = 100
const RETRY_MAX_MS = 5000
const RENEW_MS = 60_000
/**
 * The least time from a change of role to the change of the label. A new primary first serves the clients
 * that are waiting for it: the handshake with the API would delay them.
 */
export const LABEL_AFTER_MS = { primary: 100, replica: 1000 } as const

interface RoleLabelOptions {
  readonly label: string
  /** Sets a label of this pod; returns null, or an error text. */
  readonly setLabel: (name: string, value: string) => Promise<string | null>
  /** Resolves when the primary's Service needs this pod no longer. */
  readonly replaced: () => Promise<void>
  readonly sleep: (ms: number) => Promise<unknown>
  readonly log: (text: string) => void
}

export class RoleLabel {
  private readonly options: RoleLabelOptions
  private wanted: Label | null
  /**
   * The label in the API; null: unknown, as after a start, when the previous process's label may still be
   * set.
   */
  private current: Label | null
  /** Incremented at each change of role: a wait that began before the last one is out of date. */
  private changes: number
  private working: boolean
  private renewal: NodeJS.Timeout | undefined
  /** The last label that was logged. */
  private told: Label | null

  constructor(options: RoleLabelOptions) {
    this.options = options
    this.wanted = null
    this.current = null
    this.changes = 0
    this.working = false
    this.told = null
  }

  /** Called when the server's role has changed. */
  hear(role: Label): void {
    this.changes++
    if (this.wanted === null) this.want(role)
    else void this.wantLater(role)
  }

  private async wantLater(role: Label): Promise<void> {
    const { changes, options } = this
    await options.sleep(LABEL_AFTER_MS[role])
    if (role === 'replica' && this.wanted === 'primary') await options.replaced()
    if (this.changes === changes) this.want(role)
  }

  private want(role: Label): void {
    this.wanted = role
    if (!this.working) void this.work()
  }

  private async work(): Promise<void> {
    const { label, setLabel, sleep, log } = this.options
    this.working = true
    clearTimeout(this.renewal)
    let wait = RETRY_MS
    while (this.wanted !== null && this.wanted !== this.current) {
      const value: Label = this.wanted
      const failure = await setLabel(label, value)
      if (failure === null) {
        wait = RETRY_MS
        this.current = value
        if (value !== this.told) log(`This pod is labelled ${label}=${value}`)
        this.told = value
        continue
      }
      // A request without a response may have succeeded.
      this.current = null
      if (wait < RETRY_MAX_MS) log(`The label ${label}=${value} could not be set: ${failure}`)
      this.told = null
      await sleep(wait)
      wait = Math.min(wait * 2, RETRY_MAX_MS)
    }
    this.working = false
    this.renewal = setTimeout(() => {
      this.current = null
      void this.work()
    }, RENEW_MS).unref()
  }
}
