/**
 * Bounds the heap's young generation. V8 lets it grow to 32 MiB plus as much again when many objects in it
 * survive, as those of many clients' requests do. V8 accepts a limit only on the command line, but at any
 * time a factor by which the generation may grow.
 */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'

/** From 1 MiB to 8 MiB at once, as set in v8-flags.ts. */
const GROWTH = 8
/** Between the two sizes: V8 does not report all of the 8 MiB. */
const LARGE_BYTES = 4 * 1024 * 1024

function isLarge(): boolean {
  const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
  return young !== undefined && young.space_used_size + young.space_available_size >= LARGE_BYTES
}

/** Returns a function that must be called several times a second. */
export function limitYoungHeap(): () => void {
  let limited = false
  return () => {
    if (isLarge() === limited) return
    limited = !limited
    setFlagsFromString(`--semi-space-growth-factor=${limited ? 1 : GROWTH}`)
  }
}
