// By how much a server's memory has grown.
import type { ServerProcess } from '../support/server-process.ts'
import { info } from './contestants.ts'
import { rssBytes, settledRssBytes } from './process-usage.ts'

/** Bytes. */
export interface Growth {
  rss: number
  used: number
}

export async function state(server: ServerProcess): Promise<Growth> {
  return { rss: await settledRssBytes(server.pid), used: await info(server, 'used_memory') }
}

export function since(before: Growth, after: Growth): Growth {
  return { rss: after.rss - before.rss, used: after.used - before.used }
}

/** The largest growth of the server's memory during a save, including what was copied for a child. */
export async function growing<T>(
  server: ServerProcess,
  work: () => Promise<T>,
): Promise<{ result: T; growth: number }> {
  const before = rssBytes(server.pid)
  let most = before
  const watch = setInterval(() => {
    most = Math.max(most, rssBytes(server.pid))
  }, 100)
  const result = await work()
  clearInterval(watch)
  // Holdfast has no child: its copies are part of its own resident memory.
  const copied = server.maker === 'redis' ? await info(server, 'rdb_last_cow_size') : 0
  return { result, growth: most - before + copied }
}

export function mib(bytes: number): string {
  return `${(bytes / 1024 / 1024).toFixed(1)} MiB`
}
