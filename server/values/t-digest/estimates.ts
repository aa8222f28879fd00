/**
 * What a compressed list of centroids, which is not empty, says about its observations. Half of a centroid's
 * weight lies on each side of its mean, spread evenly up to the neighbour's half. A centroid of weight 1 is
 * an exact observation, and is not spread; so are the least and the greatest observation.
 */
import { between, type Centroids } from './centroids.ts'

/** The observation that has the share q of all below it. */
export function quantile(list: Centroids, q: number): number {
  const { count, total, min, max } = list
  if (count === 1) return list.mean(0)
  const last = count - 1
  const rank = q * total
  if (rank < 1) return min
  if (rank > total - 1) return max
  let middle = list.weight(0) / 2
  if (rank < middle) return min + ((rank - 1) / (middle - 1)) * (list.mean(0) - min)
  for (let i = 0; i < last; i++) {
    const span = (list.weight(i) + list.weight(i + 1)) / 2
    if (middle + span > rank) {
      const past = rank - middle - unspread(list, i)
      const ahead = middle + span - rank - unspread(list, i + 1)
      if (past < 0) return list.mean(i)
      return ahead <= 0 ? list.mean(i + 1) : between(list.mean(i), ahead, list.mean(i + 1), past)
    }
    middle += span
  }
  const tail = list.weight(last) / 2 - 1
  return tail <= 0 ? max : max - ((total - rank - 1) / tail) * (max - list.mean(last))
}

/** The share of observations below `value`; those equal to it count half. */
export function shareBelow(list: Centroids, value: number): number {
  const { count, total, min, max } = list
  const last = count - 1
  if (value < min) return 0
  if (value > max) return 1
  if (count === 1) return 0.5
  if (value < list.mean(0)) return inTail(value - min, list.mean(0) - min, list.weight(0)) / total
  if (value > list.mean(last))
    return 1 - inTail(max - value, max - list.mean(last), list.weight(last)) / total
  let below = 0
  let i = 0
  while (i < last && list.mean(i) < value && list.mean(i + 1) <= value) below += list.weight(i++)
  if (i === last) return 1 - 0.5 / total
  if (list.mean(i) === value) {
    let equal = 0
    while (i < count && list.mean(i) === value) equal += list.weight(i++)
    return (below + equal / 2) / total
  }
  const spread = (list.weight(i) + list.weight(i + 1)) / 2 - unspread(list, i) - unspread(list, i + 1)
  const passed = spread === 0 ? 0 : (spread * (value - list.mean(i))) / (list.mean(i + 1) - list.mean(i))
  return (below + list.weight(i) / 2 + unspread(list, i) + passed) / total
}

/** The mean of the observations between two shares. */
export function trimmedMean(list: Centroids, lowShare: number, highShare: number): number {
  const from = Math.floor(list.total * lowShare)
  const to = Math.ceil(list.total * highShare)
  let sum = 0
  let taken = 0
  for (let i = 0, below = 0; i < list.count && below < to; below += list.weight(i++)) {
    const weight = Math.max(0, Math.min(to, below + list.weight(i)) - Math.max(from, below))
    sum += list.mean(i) * weight
    taken += weight
  }
  return sum / taken
}

/** The weight on each side of a centroid that stays at its mean. */
function unspread(list: Centroids, i: number): number {
  return list.weight(i) === 1 ? 0.5 : 0
}

/** The weight within `distance` of the outermost observation, whose centroid is `width` away from it. */
function inTail(distance: number, width: number, weight: number): number {
  return distance === 0 ? 0.5 : 1 + (distance / width) * (weight / 2 - 1)
}
