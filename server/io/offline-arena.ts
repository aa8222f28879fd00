/** A tool that loads data has no configuration, so the environment says how much room it needs. */
import { parseMemory } from '../../shared/config/numbers.ts'
import { capacity, granuleFor, setGranule } from '../memory/granule.ts'

/**
 * Makes room for so many bytes, and for HOLDFAST_MAXMEMORY; returns an error, or null. Arenas from before it
 * are lost if that takes a larger granule.
 */
export function sizeOfflineArenas(bytes = 0): string | null {
  const given = parseMemory(process.env.HOLDFAST_MAXMEMORY || '0')
  if (given === null) return 'HOLDFAST_MAXMEMORY must be a size, such as 128gb.'
  setGranule(granuleFor(Math.max(capacity(), bytes, Number(given))))
  return null
}
