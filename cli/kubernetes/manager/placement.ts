/**
 * Parts pods that share a node or a zone although they prefer their own, as they do after drains. Kubernetes
 * places a pod only once, so one of the pair is evicted. The manager may not see the nodes: it takes those on
 * which the release has run for free, and waits ever longer if the new pod lands where the old one was.
 */
import type { State } from '../state/state.ts'
import type { Wish } from './wish.ts'
import type { ReleasePod } from './workloads.ts'

/** How long a pair must last before the first attempt, so that a drain or an update has ended. */
const FIRST_WAIT_MS = 60_000
const GROWTH = 3
/** The last is after six hours. A volume may tie a pod to its node for good. */
const ATTEMPTS_MAX = 6

type Spreads = Wish['spreads']

interface Stack {
  /** A sentence for the log, which is the same for the pods' successors. */
  readonly why: string
  readonly pods: readonly ReleasePod[]
}

export class Placement {
  private seen = new Map<string, { sinceMs: number; attempts: number }>()

  /** Call it while all pods are ready. Returns the pods of which one is to be evicted now. */
  due(spreads: Spreads, places: State['places'], pods: readonly ReleasePod[], nowMs: number): Stack | null {
    const stacks = (['node', 'zone'] as const).flatMap(kind => stacksOf(kind, spreads, places[kind], pods))
    this.seen = new Map(stacks.map(({ why }) => [why, this.seen.get(why) ?? { sinceMs: nowMs, attempts: 0 }]))
    for (const stack of stacks) {
      const { sinceMs, attempts } = this.seen.get(stack.why)!
      if (attempts >= ATTEMPTS_MAX || nowMs - sinceMs < FIRST_WAIT_MS * GROWTH ** attempts) continue
      this.seen.set(stack.why, { sinceMs: nowMs, attempts: attempts + 1 })
      return stack
    }
    return null
  }
}

function stacksOf(
  kind: keyof Spreads,
  spreads: Spreads,
  known: readonly string[],
  pods: readonly ReleasePod[],
): Stack[] {
  const spread = pods.filter(pod => spreads[kind].includes(pod.component) && pod[kind] !== '')
  return [...Map.groupBy(spread, ({ group }) => group)].flatMap(([group, members]) => {
    const byPlace = Map.groupBy(members, pod => pod[kind])
    const [most] = [...byPlace.values()].sort((a, b) => b.length - a.length)
    const least = Math.min(...known.map(place => byPlace.get(place)?.length ?? 0))
    return most!.length - least > 1 ? [{ why: `Pods of ${group} share a ${kind}.`, pods: most! }] : []
  })
}
