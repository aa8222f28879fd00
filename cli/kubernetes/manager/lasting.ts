/** Tells what has held for some time. While manifests are being applied, objects disagree for a moment. */
export class Lasting {
  private readonly since = new Map<string, number>()

  /** Whether it holds, and has at each call of the last `ms`. */
  has(key: string, holds: boolean, ms: number, now: number = Date.now()): boolean {
    if (!holds) this.since.delete(key)
    return holds && now - this.since.getOrInsert(key, now) >= ms
  }

  /** Those of all that hold now which have held for `ms`. Any other is forgotten. */
  among<T>(all: readonly T[], keyOf: (each: T) => string, ms: number, now: number = Date.now()): T[] {
    const keys = new Set(all.map(keyOf))
    for (const key of this.since.keys()) if (!keys.has(key)) this.since.delete(key)
    return all.filter(each => this.has(keyOf(each), true, ms, now))
  }
}
