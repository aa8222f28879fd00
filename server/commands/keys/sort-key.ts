/**
 * SORT and SORT_RO. Elements are copied out of the collection and sorted; then they, or what GET finds for
 * them, are sent or stored as a list. Unlike Redis, which converts a small sorted set to a skip list when
 * sorting it, this leaves it a listpack: reading changes nothing.
 */

import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { EMPTY_LIST } from '../../values/list/list.ts'
import { TYPE_BITS, TYPE_SHIFT, type } from '../../values/type-numbers.ts'
import { openVisible, reclaimSets } from '../set/open-set.ts'
import { logBlessing } from './log-blessing.ts'
import { SortItems } from './sort-items.ts'
import { readSortOptions, type SortOptions } from './sort-options.ts'
import type { SortPattern } from './sort-pattern.ts'
import { parseWeight } from './sort-weight.ts'
import { storeNothing, storeResult } from './store-result.ts'

/** The most elements of one RPUSH in the log. */
const LOG_BATCH = 1024

export function sortKey(ctx: ServerContext, args: Args, readOnly: boolean): void {
  const options = readSortOptions(ctx, args, readOnly)
  if (options === null) return
  if (options.store > 0) reclaimSets(ctx, args, 1, 2)
  const typeNumber = sourceType(ctx, args)
  if (typeNumber < 0) return
  if (options.unsorted && typeNumber === type.set && (options.store > 0 || ctx.inScript)) {
    // A result that is stored, or used by a script, must not depend on the order of a hash table.
    options.unsorted = false
    options.alpha = true
    options.by = null
  }
  const length = openSource(ctx, typeNumber)
  const first = Math.min(Math.max(options.offset, 0), length)
  const end = options.count < 0 ? length : Math.min(first + options.count, length)
  const part = options.unsorted
  const items = takePart(ctx, typeNumber, part ? first : 0, part ? end : length, part && options.descending)
  if (!part) {
    items.first = first
    items.end = end
    if (!options.alpha && !findWeights(ctx, items, options.by))
      return ctx.reply.error("ERR One or more scores can't be converted into double")
    if (options.alpha && options.by !== null) findTexts(ctx, items, options.by)
    items.sort(!options.alpha, options.descending, !options.alpha || options.store > 0)
  }
  if (options.store === 0) return replyItems(ctx, items, options.gets)
  storeItems(ctx, args, items, options)
  // Members with equal texts stay in the order of their table, which differs between servers.
  if (typeNumber === type.set && options.alpha && options.by !== null) logList(ctx, args, options.store)
}

/** Logs the stored list, if there is one, instead of the request. */
function logList(ctx: ServerContext, args: Args, store: number): void {
  if (ctx.db.peek(args, store) === 0 || !ctx.logAs('DEL')?.arg(args, store)) return
  const { lists } = ctx.values
  lists.open(ctx.db)
  lists.seekEnd(true)
  for (let n = 0; n === 0 || lists.next(); n++) {
    if (n % LOG_BATCH === 0) ctx.logAs('RPUSH')!.arg(args, store)
    lists.read()
    ctx.logged!.bytes(lists.element.bytes, lists.element.off, lists.element.len)
  }
  logBlessing(ctx, args, store)
}

/** The type of the collection to sort, list for a missing key; -1 after an error reply. */
function sourceType(ctx: ServerContext, args: Args): number {
  const { db } = ctx
  if (db.read(args, 1) === 0) return NO_KEY
  const typeNumber = (db.records.meta & TYPE_BITS) >>> TYPE_SHIFT
  if (typeNumber === type.list || typeNumber === type.set || typeNumber === type.zset) return typeNumber
  ctx.reply.error(errors.wrongType)
  return -1
}

/** Used as the type of a missing key. */
const NO_KEY = 99

/** Opens the collection under the key looked up last; returns its length. */
function openSource(ctx: ServerContext, typeNumber: number): number {
  const { lists, sets, zsets } = ctx.values
  if (typeNumber === NO_KEY) return 0
  const collection = typeNumber === type.list ? lists : typeNumber === type.set ? sets : zsets
  if (collection === sets) openVisible(ctx, sets)
  else collection.open(ctx.db)
  return collection.length()
}

/**
 * Elements `first` to `end` - 1 in the collection's own order; for a list or sorted set, optionally from its
 * end.
 */
function takePart(
  ctx: ServerContext,
  typeNumber: number,
  first: number,
  end: number,
  backwards: boolean,
): SortItems {
  const { lists, sets, zsets } = ctx.values
  const items = new SortItems(Math.max(end - first, 0))
  if (first >= end) return items
  if (typeNumber === type.set) {
    for (let p = sets.walk(0), i = 0; i < end; p = sets.walk(p), i++) if (i >= first) items.add(sets.element)
  } else if (typeNumber === type.list) {
    lists.seek(backwards ? lists.length() - 1 - first : first)
    for (let i = first; i < end; i++) {
      lists.read()
      items.add(lists.element)
      if (i + 1 < end) backwards ? lists.previous() : lists.next()
    }
  } else {
    zsets.at(backwards ? zsets.length() - 1 - first : first)
    for (let i = first; i < end; i++) {
      items.add(zsets.element)
      if (i + 1 < end) backwards ? zsets.backward() : zsets.forward()
    }
  }
  return items
}

/** False when a weight is not a number. */
function findWeights(ctx: ServerContext, items: SortItems, by: SortPattern | null): boolean {
  const { elements } = items
  let numbers = true
  for (let i = 0; i < items.count; i++) {
    const off = elements.off[i]!
    const len = elements.len[i]!
    let weight = 0
    if (by === null) weight = parseWeight(elements.bytes, off, len)
    else if (by.find(ctx, elements.bytes, off, len)) weight = parseWeight(by.bytes, by.off, by.len)
    items.setWeight(i, weight)
    if (Number.isNaN(weight)) numbers = false
  }
  return numbers
}

function findTexts(ctx: ServerContext, items: SortItems, by: SortPattern): void {
  items.compareOthers()
  const { elements } = items
  for (let i = 0; i < items.count; i++) {
    if (!by.find(ctx, elements.bytes, elements.off[i]!, elements.len[i]!)) continue
    items.setText(i, by.bytes, by.off, by.len)
  }
}

function replyItems(ctx: ServerContext, items: SortItems, gets: SortPattern[]): void {
  const { reply } = ctx
  const { elements, order } = items
  reply.array((items.end - items.first) * Math.max(1, gets.length))
  for (let n = items.first; n < items.end; n++) {
    const off = elements.off[order[n]!]!
    const len = elements.len[order[n]!]!
    if (gets.length === 0) reply.bulk(elements.bytes, off, len)
    for (const get of gets) {
      if (get.find(ctx, elements.bytes, off, len)) reply.bulk(get.bytes, get.off, get.len)
      else reply.null()
    }
  }
}

function storeItems(ctx: ServerContext, args: Args, items: SortItems, { gets, store }: SortOptions): void {
  const count = (items.end - items.first) * Math.max(1, gets.length)
  if (count === 0) return storeNothing(ctx, args, store)
  buildList(ctx, args, items, gets, store)
  storeResult(ctx, args, store, count, 'l', 'sortstore')
  ctx.dirty += count - 1
}

/**
 * Builds the result as a list in a detached record; where GET found nothing, the element is an empty string.
 */
function buildList(
  ctx: ServerContext,
  args: Args,
  items: SortItems,
  gets: SortPattern[],
  store: number,
): void {
  const { arena, detached, others } = ctx.server.keyspace
  const { lists } = others
  const { elements, order } = items
  detached.begin(type.list, args.buf, args.off[store]!, args.len[store]!, -1, EMPTY_LIST)
  lists.begin(detached)
  const append = (bytes: Uint8Array, off: number, len: number): void => {
    arena.demand(arena.roomFor(len))
    lists.append(bytes, off, len)
  }
  for (let n = items.first; n < items.end; n++) {
    const off = elements.off[order[n]!]!
    const len = elements.len[order[n]!]!
    if (gets.length === 0) append(elements.bytes, off, len)
    for (const get of gets) {
      if (get.find(ctx, elements.bytes, off, len)) append(get.bytes, get.off, get.len)
      else append(elements.bytes, off, 0)
    }
  }
  lists.compact(false)
}
