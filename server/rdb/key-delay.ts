/**
 * The additional delay per key, for tests that observe a save or a load (`rdb-key-save-delay`,
 * `key-load-delay`): in microseconds; a negative value -n means one microsecond per n keys on average. Redis
 * sleeps, in its child process and while loading. Here the delays add up to a debt: the work pauses until it
 * is over, and other clients are served.
 */

/** Background work resumes with the server's next tick. So much of that lateness pays for further keys. */
const CREDIT_MAX_US = 1_000_000

export class KeyDelay {
  private readonly perKeyUs: number
  /** When the delay is over, monotonic us; null before the first key. */
  private paidAt: number | null = null

  constructor(setting: number) {
    this.perKeyUs = perKeyUs(setting)
  }

  /** Adds the delay of `keys` keys that were processed until `nowUs`. */
  add(keys: number, nowUs: number): void {
    this.paidAt = Math.max(this.paidAt ?? nowUs, nowUs - CREDIT_MAX_US) + keys * this.perKeyUs
  }

  /** Microseconds still to wait. */
  left(nowUs: number): number {
    return Math.max(0, (this.paidAt ?? nowUs) - nowUs)
  }
}

/** The delay per key for a value of the setting, in microseconds. */
export function perKeyUs(setting: number): number {
  return setting >= 0 ? setting : -1 / setting
}
