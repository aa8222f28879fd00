/**
 * The two ends of a compaction rule name each other's key, and the rule counts only while they do. So nothing
 * has to happen when a key is deleted, expires, is evicted or overwritten: its rules have ended. And a rule
 * goes on when both of its ends have been restored under their names, as in a slot migration.
 *
 * Names that lead nowhere stay in a value until its rules are changed. No read removes one, because a replica
 * would not.
 */
import { slotOfName } from '../../../shared/bytes/key-slot.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Database } from '../../keyspace/database.ts'
import { openPaged } from '../../values/paged/paged-types.ts'
import { type Destinations, openBucket } from '../../values/time-series/compaction.ts'
import type { Sample } from '../../values/time-series/samples.ts'
import type { Series } from '../../values/time-series/series.ts'
import { seriesType } from '../../values/time-series/series-type.ts'
import { typeOf } from '../../values/type-numbers.ts'
import type { Values } from '../../values/values.ts'
import { noteEnd } from './series-end.ts'

/** The series that the database has looked up last, opened in `values`; null for another type. */
export function opened(values: Values, db: Database): Series | null {
  const isSeries = typeOf(db.records.meta) === seriesType.number && openPaged(values, db) === seriesType
  return isSeries ? values.series.open() : null
}

/** What a read needs of its context; a query across shards keeps it beyond the command. */
export type Reader = Pick<ServerContext, 'client' | 'db' | 'server'>

/** The series that `key` names as its other end, in the keyspace's second flyweights. */
function otherEnd(ctx: Reader, key: string, other: string, to: 'read' | 'write'): Series | null {
  const { db, server } = ctx
  const name = latin1Bytes(other)
  // A file of a standalone server may have a rule between slots.
  if (other === key || (server.inCluster && db.index === 0 && slotOfName(other) !== slotOfName(key)))
    return null
  // The request does not name this key, so quorum writes would not know that the reply depends on it.
  if (to === 'read') server.confirmation.commit.showsAll(ctx.client)
  const ref = to === 'read' ? db.peekKey(name, 0, name.length) : db.writeKey(name, 0, name.length)
  return ref === 0 ? null : opened(server.keyspace.others, db)
}

/** Whether the series `key` has a rule to `destination` that counts, given that it names it. */
export function feeds(ctx: ServerContext, key: string, destination: string): boolean {
  return otherEnd(ctx, key, destination, 'read')?.rules.source === key
}

/** The source of the series `key`, if its rule counts. */
export function sourceOf(ctx: Reader, key: string, series: Series): Series | null {
  const { source } = series.rules
  const other = source === null ? null : otherEnd(ctx, key, source, 'read')
  return other?.rules.destinations.includes(key) ? other : null
}

/** The bucket that the series' source has not completed yet (LATEST). */
export function latestOf(ctx: Reader, key: string, series: Series): Sample | null {
  const rules = sourceOf(ctx, key, series)?.rules
  return rules === undefined ? null : openBucket(rules.at(rules.destinations.indexOf(key)))
}

/** Removes the names that lead nowhere from a series that was looked up for changes. */
export function prune(ctx: ServerContext, key: string, series: Series): void {
  if (sourceOf(ctx, key, series) === null) series.rules.source = null
  series.rules.keep(destination => feeds(ctx, key, destination))
}

/** A command has changed a key that it does not name. */
function reportChange({ db, events, server }: ServerContext, key: string, event: string | null): void {
  const name = latin1Bytes(key)
  server.confirmation.commit.changes?.addKey(name, 0, name.length)
  events.touched(db.index, name, 0, name.length)
  if (event !== null) events.noted(db.index, name, 0, name.length, 'd', event)
}

/** The destinations of the series at an argument of the running command. */
class NamedDestinations implements Destinations {
  ctx!: ServerContext
  args!: Args
  at = 0
  private name = ''

  open(source: Series, index: number): Series | null {
    const key = this.args.text(this.at)
    this.name = source.rules.destinations[index]!
    const destination = otherEnd(this.ctx, key, this.name, 'write')
    if (destination?.rules.source !== key) return null
    noteEnd(this.ctx.db, destination)
    return destination
  }

  changed(isAppended: boolean): void {
    this.ctx.db.grew()
    reportChange(this.ctx, this.name, isAppended ? 'ts.add:dest' : null)
  }
}

const destinations = new NamedDestinations()

/** Valid until the next call. */
export function destinationsOf(ctx: ServerContext, args: Args, at: number): Destinations {
  destinations.ctx = ctx
  destinations.args = args
  destinations.at = at
  return destinations
}

/**
 * RENAME has given the key looked up last a new name. If it is a series, the other ends of its rules follow.
 */
export function followRename(ctx: ServerContext, from: string, to: string): void {
  const series = opened(ctx.values, ctx.db)
  if (series === null) return
  // It may have replaced the other end of one of its own rules.
  if (series.rules.source === to) series.rules.source = null
  series.rules.keep(destination => destination !== to)
  prune(ctx, from, series)
  const { source, destinations } = series.rules
  for (const other of source === null ? destinations : [source, ...destinations]) {
    const { rules } = otherEnd(ctx, from, other, 'write')!
    if (rules.source === from) rules.source = to
    // A rule that has ended may still have the new name.
    rules.keep(destination => destination !== to)
    rules.destinations = rules.destinations.map(destination => (destination === from ? to : destination))
    reportChange(ctx, other, null)
  }
}

/** COPY has made the key that `db` has looked up last. The copy of a series has no rules. */
export function unlinkCopy({ values }: ServerContext, db: Database): void {
  const rules = opened(values, db)?.rules
  if (rules === undefined) return
  rules.source = null
  rules.destinations = []
}
