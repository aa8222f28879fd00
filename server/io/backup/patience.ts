/**
 * How long a request to the store may make no progress. The limit is short at first, because the log piles up
 * behind an upload that hangs. It doubles with each timeout, and follows the pauses of the requests that
 * succeed, so a store that is only slow gets its time.
 */
const TICK_MS = 100
const FIRST_MS = 2500
/** A store needs time for the bytes that it has taken: 1 s for 32 MiB, and at worst as for 100 KB/s. */
const BYTES_PER_MS = { first: 32 * 1024, least: 100 }
const OVERDUE_EVERY_MS = 500
const LARGE_BYTES = 2 ** 20
/** What each success leaves of the memory of a long pause. */
const FADING = 0.75
const RAISED_MAX = 64

export interface Watch {
  advance(): void
  /** `overtaken`: a copy of the request was answered, so its pauses say nothing about the store. */
  end(outcome: 'answered' | 'overtaken' | 'failed'): void
}

export class Patience {
  private readonly limitMsMax: number
  /** By kind of request. */
  private readonly learnedMs = new Map<string, number>()
  /** By kind, and by request too: the successes of others must not keep a slow one from its time. */
  private readonly raisedMs = new Map<string, number>()

  constructor(limitMsMax: number) {
    this.limitMsMax = limitMsMax
  }

  /**
   * Time is counted in ticks, so that a busy or stopped thread does not blame the store.
   * @param onOverdue is called again and again while only earlier timeouts let the request go on
   */
  watch(
    verb: string,
    name: string,
    bytes: number,
    giveUp: (why: string) => void,
    onOverdue?: () => void,
  ): Watch {
    const { learnedMs, raisedMs } = this
    const kind = bytes < LARGE_BYTES ? verb : `large ${verb}`
    const keys = [kind, `${kind} ${name}`]
    const usualMs = Math.max(learnedMs.get(kind) ?? 0, FIRST_MS + Math.floor(bytes / BYTES_PER_MS.first))
    const limitMs = Math.min(
      Math.max(usualMs, ...keys.map(key => raisedMs.get(key) ?? 0)),
      this.limitMsMax + bytes / BYTES_PER_MS.least,
    )
    let [silentMs, longestMs] = [0, 0]
    const timer = setInterval(() => {
      silentMs += TICK_MS
      longestMs = Math.max(longestMs, silentMs)
      if (silentMs >= usualMs && silentMs < limitMs && silentMs % OVERDUE_EVERY_MS === 0) onOverdue?.()
      if (silentMs < limitMs) return
      clearInterval(timer)
      if (raisedMs.size >= RAISED_MAX) raisedMs.clear()
      for (const key of keys) raisedMs.set(key, 2 * limitMs)
      giveUp(`no answer within ${silentMs / 1000} s`)
    }, TICK_MS).unref()
    return {
      advance: () => {
        silentMs = 0
      },
      end: outcome => {
        clearInterval(timer)
        if (outcome === 'failed' || silentMs >= limitMs) return
        for (const key of keys) raisedMs.delete(key)
        if (outcome === 'overtaken') return
        learnedMs.set(kind, Math.max(2 * longestMs, FADING * (learnedMs.get(kind) ?? 0)))
      },
    }
  }
}
