/** Requests to a store overlap, because each takes a round trip. */
const AHEAD = 8

/** The result for each item, in order. */
export async function* readAhead<Item, Result>(
  items: readonly Item[],
  read: (item: Item) => Promise<Result>,
): AsyncGenerator<[Item, Result]> {
  const running: Promise<Result>[] = []
  for (const [at, item] of items.entries()) {
    for (const next of items.slice(at + running.length, at + AHEAD)) {
      running.push(read(next))
      // Its failure counts when its turn comes.
      running.at(-1)!.catch(() => {})
    }
    yield [item, await running.shift()!]
  }
}
