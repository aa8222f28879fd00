/** Formats that only the pages need. Sizes and durations are those of the tools (shared/health/words.ts). */

/** As in logs: 24 hours, with seconds. */
export function timeOfDay(at: Date): string {
  return at.toLocaleTimeString('en-GB')
}

/** 12500 becomes `12.5k`. */
export function short(count: number): string {
  if (count >= 1e6) return `${+(count / 1e6).toFixed(1)}M`
  return count >= 1e3 ? `${+(count / 1e3).toFixed(1)}k` : String(+count.toFixed(1))
}
