/** All primaries of the target of a restore. */

import { shardOf, UNSHARDED } from '../../../server/backup/layout.ts'
import type { Target } from '../../core/connect/target.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { expectOwnPrimary } from '../../core/sites/refusal.ts'
import { locateEntry } from '../backups/entry.ts'
import { dbsOf, type ShardFlush } from '../backups/flushes.ts'
import { primariesWith } from '../cluster/primaries.ts'
import { Destination, InCluster } from './destination.ts'
import { keepsExisting, overwrites, type RestoreFlags } from './flags.ts'
import type { Origin } from './origin.ts'

/** The second file of a backup would delete the keys of the first. */
const NO_REPLACE =
  'An RDB file may hold only one shard, so a cluster takes it only without --replace. For the backup of a ' +
  'cluster, give the name that "holdfast backups save" got. Or send FLUSHALL to each primary, and use ' +
  '--merge.'

/** The primaries of a target, with a connection to each. */
export class Destinations implements Disposable {
  readonly all: Destination[] = []
  /** Whether sentinels have named the primary, and so would name its successor. */
  isFollowed = false

  async open(target: Target, { isWhole }: Pick<Origin, 'isWhole'>, flags: RestoreFlags): Promise<void> {
    const { address, through } = await locateEntry(target)
    expectOwnPrimary(through?.row['site-role'], 'Loading data')
    const single = await attempt(Destination.open(address, target))
    this.isFollowed = through !== null
    if (single instanceof InCluster) {
      if (flags.replace && !isWhole) throw new Mistake(NO_REPLACE)
      for (const primary of await primariesWith(address, target))
        this.all.push(await Destination.open(primary.address, primary.target, new Set(primary.slots)))
      for (const each of this.all) each.keepsDatabasesWhole = this.all.some(({ before }) => before.isOurs)
    } else if (single instanceof Mistake) throw single
    else this.all.push(single)
  }

  /** Which slots were flushed shows only in the data, but a shard knows which backups are its own. */
  confineTo(flushes: readonly ShardFlush[]): void {
    const shards = flushes.filter(({ keys }) => keys > 0).map(({ history }) => history.shard)
    for (const each of this.all) {
      const own = shardOf(each.before.backup?.folder ?? '')
      const isHit = !each.isShard || shards.includes(UNSHARDED) || shards.includes(own)
      each.confine({ dbs: isHit ? dbsOf(flushes) : [], slots: null }, false)
    }
  }

  async refuseToOverwrite({ isWhole }: Origin, flags: RestoreFlags): Promise<void> {
    for (const destination of overwrites(flags) ? [] : this.all) {
      const holdings = await destination.holdings()
      // A flush leaves the functions.
      if (holdings === null || (holdings === 'functions' && flags.beforeFlush)) continue
      const canReplace = (isWhole || !destination.isShard) && (await destination.flushRefusal()) === null
      const others = this.all.length > 1 && !flags.beforeFlush ? ' and those of the other shards' : ''
      const replace = canReplace ? `--replace deletes them${others}, ` : ''
      const source = isWhole ? 'backup' : 'file'
      const some = isWhole ? ', and --match or --only-db some of those' : ''
      const merge = keepsExisting(flags)
        ? `keeps them and adds the ${source}'s other keys`
        : `overwrites those that the ${source} has${some}`
      const ways = `${replace}--merge ${merge}`
      throw new Mistake(`${destination.session.where} holds ${holdings}; ${ways}.`)
    }
  }

  [Symbol.dispose](): void {
    for (const { session } of this.all) session.close()
  }
}
