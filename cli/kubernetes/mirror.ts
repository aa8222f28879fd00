/**
 * Keeps a copy of a list in the Kubernetes API: reads it, watches it, and begins again when the watch ends.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Api } from './api.ts'

const FIRST_RETRY_MS = 250

interface Listener<Item> {
  /** The whole list, at first and after each change. */
  heard(items: readonly Item[]): void
  /** `isFirst`: the attempt before this one has succeeded. */
  failed(error: Error, isFirst: boolean): void
  recovered?(): void
}

/**
 * Goes on for the life of the process, which it does not prolong.
 * @param path with a query
 */
export async function mirror<Item extends { readonly metadata: { name: string } }>(
  api: Pick<Api, 'ask' | 'watch'>,
  path: string,
  mostRetryMs: number,
  listener: Listener<Item>,
): Promise<never> {
  for (let failures = 0; ;) {
    try {
      const list = JSON.parse(await api.ask('GET', path))
      const items = new Map((list.items as Item[]).map(item => [item.metadata.name, item]))
      listener.heard([...items.values()])
      await api.watch(path, list.metadata.resourceVersion, event => {
        const { type, object } = event as { type: string; object: Item }
        // After an error the server ends the watch.
        if (type === 'ERROR') return
        if (type === 'DELETED') items.delete(object.metadata.name)
        else items.set(object.metadata.name, object)
        listener.heard([...items.values()])
      })
      if (failures > 0) listener.recovered?.()
      failures = 0
    } catch (error) {
      listener.failed(error as Error, failures++ === 0)
    }
    await sleep(Math.min(FIRST_RETRY_MS * 2 ** failures, mostRetryMs), undefined, { ref: false })
  }
}
