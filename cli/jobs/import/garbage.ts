/** All the data passes through the tool and becomes garbage, of which V8 would keep hundreds of megabytes. */
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

const LOOK_MS = 10
const GARBAGE_BYTES = 32 * 1024 * 1024
const YOUNG_BYTES = 16 * 1024 * 1024

/** Buffers and long strings, which count little towards V8's own reasons to collect. */
function largeBytes(): number {
  return getHeapSpaceStatistics()
    .filter(({ space_name }) => space_name.includes('large_object'))
    .reduce((sum, space) => sum + space.space_used_size, getHeapStatistics().external_memory)
}

export function limitGarbage(): void {
  setFlagsFromString('--heap-growing-percent=30')
  setFlagsFromString('--expose-gc')
  const collect: () => void = runInNewContext('gc')
  let least = largeBytes()
  // The largest size of the young generation can be set only before the start.
  const growing = setInterval(() => {
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
    if (young === undefined || young.space_size < YOUNG_BYTES) return
    setFlagsFromString('--semi-space-growth-factor=1')
    clearInterval(growing)
  }, LOOK_MS).unref()
  setInterval(() => {
    const bytes = largeBytes()
    least = Math.min(least, bytes)
    if (bytes - least < GARBAGE_BYTES) return
    collect()
    least = largeBytes()
  }, LOOK_MS).unref()
}
