/* What a bad disk does to a server's directory. The simulator and the lab apply it to their own disks. */
import type { SeededRandom } from '../simulation/world/random.ts'

/** Each find of a server logs these words. */
export const ALARM = 'Damage found'
/** It is in the name of each file that a server keeps as evidence. */
export const EVIDENCE = '.damaged'

/** The files of a directory and of those below it, by their relative paths. */
export type Image = ReadonlyMap<string, Buffer>

/** Changes are durable at once, and a process that has the file open sees them. */
export interface Medium {
  sizes(): Map<string, number>
  read(path: string, start: number, end: number): Buffer
  overwrite(path: string, start: number, bytes: Buffer): void
  truncate(path: string, length: number): void
  /** Creates the file if there is none. */
  put(path: string, content: Buffer): void
  remove(path: string): void
  /** Reads of these bytes fail from now on, whatever name the file gets. */
  spoil(path: string, start: number, end: number): void
}

interface Target {
  readonly medium: Medium
  readonly path: string
  readonly size: number
  /** Earlier states of the directory. */
  readonly past: readonly Image[]
  readonly dice: SeededRandom
}

/** Often near the end, where damage looks like a write that a crash has torn. */
function placeIn({ size, dice }: Target): number {
  return size - 1 - dice.below(Math.min(size, dice.pick([size, size, 4096, 200])))
}

function blockIn(target: Target): [start: number, end: number] {
  const bytes = target.dice.pick([512, 4096])
  const start = bytes * Math.floor(placeIn(target) / bytes)
  return [start, Math.min(start + bytes, target.size)]
}

/** Each says what it has done, or returns null if it cannot be done to this file. */
const HARMS = {
  'flipped-bit'(target) {
    const { medium, path, dice } = target
    const [at, bit] = [placeIn(target), dice.below(8)]
    medium.overwrite(path, at, Buffer.of(medium.read(path, at, at + 1)[0]! ^ (1 << bit)))
    return `bit ${bit} of byte ${at} is flipped`
  },
  zeros(target) {
    const [start, end] = blockIn(target)
    target.medium.overwrite(target.path, start, Buffer.alloc(end - start))
    return `bytes ${start} to ${end} are zeros`
  },
  'lost-tail'(target) {
    const { medium, path, dice } = target
    const at = placeIn(target)
    const from = Math.max(0, at - 4096)
    // A file that ends between two commands looks whole.
    const border = medium.read(path, from, at + 1).lastIndexOf('\n*')
    const length = border >= 0 && dice.chance(0.5) ? from + border + 1 : at
    medium.truncate(path, length)
    return `it ends at ${length}`
  },
  'lost-file'({ medium, path }) {
    medium.remove(path)
    return 'it is gone'
  },
  'older-file'({ medium, path, size, past, dice }) {
    const differs = (other: Buffer): boolean =>
      other.length !== size || !other.equals(medium.read(path, 0, size))
    const versions = past.flatMap(image => image.get(path) ?? []).filter(differs)
    if (versions.length === 0) return null
    const older = dice.pick(versions)
    medium.put(path, older)
    return `an older version of ${older.length} bytes is back`
  },
  'failing-reads'(target) {
    const [start, end] = blockIn(target)
    target.medium.spoil(target.path, start, end)
    return `bytes ${start} to ${end} cannot be read`
  },
} satisfies Record<string, (target: Target) => string | null>

export const FILE_HARMS = Object.keys(HARMS) as (keyof typeof HARMS)[]
/** After a `rollback` all files agree with each other, so only other servers can tell. */
export type Harm = keyof typeof HARMS | 'rollback'

export function imageOf(medium: Medium, fileBytesMax = Number.POSITIVE_INFINITY): Image {
  const files = [...medium.sizes()].filter(([, size]) => size <= fileBytesMax)
  return new Map(files.map(([path, size]) => [path, medium.read(path, 0, size)]))
}

/** Harms one file, with the chance `atLog` one of the log. Says what it has done; null if nothing. */
export function inflict(
  harm: Harm,
  medium: Medium,
  past: readonly Image[],
  dice: SeededRandom,
  atLog = 0.2,
): string | null {
  if (harm === 'rollback') return rollBack(medium, dice.pick(past))
  const files = [...medium.sizes()].filter(([path, size]) => size > 0 && !path.includes(EVIDENCE))
  while (files.length > 0) {
    const logs = files.filter(([path]) => path.endsWith('.incr.aof'))
    const file = dice.pick(logs.length > 0 && dice.chance(atLog) ? logs : files)
    const [path, size] = file
    const done = HARMS[harm]({ medium, path, size, past, dice })
    if (done !== null) return `${path} (${size} bytes): ${done}`
    files.splice(files.indexOf(file), 1)
  }
  return null
}

function rollBack(medium: Medium, image: Image): string {
  for (const path of medium.sizes().keys()) if (!image.has(path)) medium.remove(path)
  for (const [path, content] of image) medium.put(path, content)
  return 'an older version of the directory is back'
}
