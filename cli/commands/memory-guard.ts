/**
 * A tool in a server's pod shares the server's memory limit, and the kernel would kill both. So the tool ends
 * first. That matters for a restore, which holds as much data as the server.
 */
import { readFileSync } from 'node:fs'
import { exitCodes } from '../core/errors/failure.ts'
import { shell } from '../core/io/ports.ts'
import { moreMemory } from '../core/pod/chart-ways.ts'
import type { Release } from '../core/pod/release.ts'

const LOOK_EVERY_MS = 50
const MIB = 2 ** 20
const RESERVE = 32 * MIB
/** Any tool takes about this much, and must still be able to look at a full server. */
const OWN_SHARE = 128 * MIB

/** Without the pages of files, which the kernel can drop. 0 if the process does not tell. */
function anonymousBytes(process: string): number {
  try {
    return (
      1024 * Number(/^RssAnon:[ \t]*(\d+)/m.exec(readFileSync(`/proc/${process}/status`, 'latin1'))?.[1] ?? 0)
    )
  } catch {
    return 0
  }
}

export function spareTheServer(release: Release): void {
  const limit = Number(shell().env.HOLDFAST_MEMORY_LIMIT)
  if (!(limit > 0)) return
  const { stderr } = shell()
  const look = (): void => {
    // The server is the first process of its container.
    const [own, server] = [anonymousBytes('self'), anonymousBytes('1')]
    if (own < OWN_SHARE || own + server < limit - RESERVE) return
    const [used, all] = [own, limit].map(bytes => Math.round(bytes / MIB))
    stderr.write(
      `This command is stopped, because its ${used} MiB and the server would exceed the pod's ${all} MiB. ` +
        `Repeat it from a machine of yours, or after: ${moreMemory(release)}\n`,
    )
    process.exit(exitCodes.failed)
  }
  setInterval(look, LOOK_EVERY_MS).unref()
}
