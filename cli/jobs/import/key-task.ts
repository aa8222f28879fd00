/**
 * What copying and comparing share: each key is tried whole, then by the commands of its type, and a large
 * one alone.
 */
import type { Route } from './route.ts'
import { bySize, type Means, ROOM_BYTES, roomToDump, sizesOf } from './whole.ts'

export abstract class KeyTask {
  /** What is wrong with a key, as a clause. */
  readonly faults = new Map<string, string>()
  /** The keys that `runSmall` has left. */
  readonly large: string[] = []
  protected readonly route: Route
  protected readonly db: number

  constructor(route: Route, db: number) {
    this.route = route
    this.db = db
  }

  async run(keys: readonly string[]): Promise<this> {
    await this.runSmall(keys)
    for (const key of this.large.splice(0)) await this.runLarge(key)
    return this
  }

  async runSmall(keys: readonly string[], knownSizes?: readonly number[]): Promise<void> {
    const { route, db } = this
    const { groupBytes, largeBytes } = route.portions
    const sizes = knownSizes ?? (await sizesOf(route.source, db, keys))
    const { groups, large } = bySize(keys, sizes, route.origin.bandwidth.portion(groupBytes), largeBytes)
    this.large.push(...large)
    for (const group of groups) {
      const means = { dumps: route.dumps, usesMget: route.usesMget, room: ROOM_BYTES }
      const rest = await this.whole(group, means)
      if (rest.length > 0) await this.inPieces(rest, false)
    }
  }

  private async runLarge(key: string): Promise<void> {
    const { route, db } = this
    const room = route.dumps ? await roomToDump(route.source, db, key, route.portions.streamBytes) : 0
    const rest = room > 0 ? await this.whole([key], { dumps: true, usesMget: false, room }) : [key]
    if (rest.length + this.large.splice(0).length > 0) await this.inPieces([key], true)
  }

  /** Returns the keys that need the commands of their types. Both methods may add to `large`. */
  protected abstract whole(keys: readonly string[], means: Means): Promise<string[]>
  protected abstract inPieces(keys: readonly string[], isLarge: boolean): Promise<void>
}
