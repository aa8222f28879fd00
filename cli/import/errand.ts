/**
 * What copying and comparing share: each key is tried whole, then by the commands of its type, and a large
 * one alone.
 */
import type { Route } from './route.ts'
import type { Side } from './side.ts'
import { bySize, GROUP_BYTES, ROOM_BYTES, readWhole, roomToDump, type Whole } from './whole.ts'

export type ReadWhole = (side: Side, keys: readonly string[]) => Promise<Whole[]>

export abstract class Errand {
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

  async runSmall(keys: readonly string[]): Promise<void> {
    const { route, db } = this
    const { groups, large } = await bySize(route.source, db, keys, route.bandwidth.portion(GROUP_BYTES))
    this.large.push(...large)
    for (const group of groups) {
      const means = { dumps: route.dumps, usesMget: route.usesMget, room: ROOM_BYTES }
      const rest = await this.whole(group, (side, some) => readWhole(side, db, some, means))
      if (rest.length > 0) await this.inPieces(rest, false)
    }
  }

  private async runLarge(key: string): Promise<void> {
    const { route, db } = this
    const means = {
      dumps: true,
      usesMget: false,
      room: route.dumps ? await roomToDump(route.source, db, key) : 0,
    }
    const rest =
      means.room > 0 ? await this.whole([key], (side, some) => readWhole(side, db, some, means)) : [key]
    if (rest.length + this.large.splice(0).length > 0) await this.inPieces([key], true)
  }

  /** Returns the keys that need the commands of their types. Both methods may add to `large`. */
  protected abstract whole(keys: readonly string[], read: ReadWhole): Promise<string[]>
  protected abstract inPieces(keys: readonly string[], isLarge: boolean): Promise<void>
}
