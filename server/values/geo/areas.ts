/**
 * Finds the ranges of scores that a search has to examine: the squares of a grid around the shape's centre,
 * at most nine, so large that together they cover the shape. Their order is Redis's, because it is visible in
 * unsorted results. Of each square only the sixteenths that may touch the shape are examined, while Redis
 * examines all members of the nine squares: three times as many for most circles.
 */
import { cellOf, interleave, LATITUDE_MAX, LONGITUDE_MAX, STEPS } from './position.ts'
import type { Shape } from './shape.ts'

/** Half the length of the equator, metres. */
const MERCATOR_MAX = 20037726.37

/** The centre, then its neighbours, as steps to the north and to the east. */
const PLACES: readonly (readonly [north: number, east: number])[] = [
  [0, 0],
  [1, 0],
  [-1, 0],
  [0, 1],
  [0, -1],
  [1, 1],
  [1, -1],
  [-1, 1],
  [-1, -1],
]

/** Scores from `min` to below `max`. */
interface ScoreArea {
  readonly min: number
  readonly max: number
}

/** Squares are divided into sixteenths: 4 parts in each direction, two more bits. */
const PART_STEPS = 2
const PARTS = 4 ** PART_STEPS

/**
 * `whole`: do not divide the squares, for a set so small that seeking costs more than examining its members.
 */
export function areasOf(shape: Shape, whole: boolean): ScoreArea[] {
  let steps = estimateSteps(shape.reach, shape.latitude)
  if (steps > 1 && isTooFine(shape, steps)) steps--
  const grid = new Grid(shape, steps)
  const { bounds } = shape
  // If a square extends beyond the shape, the neighbour on that side is not needed.
  const squares = steps >= 2
  const noSouth = squares && grid.south(0) < bounds.south
  const noNorth = squares && grid.north(0) > bounds.north
  const noWest = squares && grid.west(0) < bounds.west
  const noEast = squares && grid.east(0) > bounds.east
  const areas: ScoreArea[] = []
  let before = -1
  const side = 1 << (STEPS - steps)
  const scale = side * side
  for (let i = 0; i < PLACES.length; i++) {
    const north = PLACES[i]![0]
    const east = PLACES[i]![1]
    if ((noSouth && north < 0) || (noNorth && north > 0) || (noWest && east < 0) || (noEast && east > 0))
      continue
    const bits = grid.bits(north, east)
    // In a coarse grid, the neighbours on both sides are the same.
    if (bits === before) continue
    if (i > 0) before = bits
    if (whole || steps > STEPS - PART_STEPS) areas.push({ min: bits * scale, max: (bits + 1) * scale })
    else grid.addParts(north, east, bits * scale, scale / PARTS, shape, areas)
  }
  return areas
}

/** Number of bits per coordinate at which nine squares cover a circle. */
function estimateSteps(reach: number, latitude: number): number {
  if (reach === 0) return STEPS
  let steps = 1
  for (let metres = reach; metres < MERCATOR_MAX; metres *= 2) steps++
  steps -= 2
  // Squares become narrower towards the poles.
  if (Math.abs(latitude) > 66) steps--
  if (Math.abs(latitude) > 80) steps--
  return Math.min(Math.max(steps, 1), STEPS)
}

/** Whether the shape extends beyond the neighbours. */
function isTooFine(shape: Shape, steps: number): boolean {
  const grid = new Grid(shape, steps)
  const { bounds } = shape
  return (
    grid.north(1) < bounds.north ||
    grid.south(-1) > bounds.south ||
    grid.east(1) < bounds.east ||
    grid.west(-1) > bounds.west
  )
}

/** The squares around a shape's centre. */
class Grid {
  private readonly cells: number
  private readonly latitudeCell: number
  private readonly longitudeCell: number

  constructor({ longitude, latitude }: Shape, steps: number) {
    this.cells = 1 << steps
    this.latitudeCell = cellOf(latitude, LATITUDE_MAX, this.cells)
    this.longitudeCell = cellOf(longitude, LONGITUDE_MAX, this.cells)
  }

  /** Number of the square that is this many steps to the north and to the east, wrapping around the globe. */
  bits(north: number, east: number): number {
    return interleave(this.move(this.latitudeCell, north), this.move(this.longitudeCell, east))
  }

  /**
   * Adds the parts of a square that may touch the shape; their scores begin at `min`, with `size` per part.
   * Adjacent parts are merged.
   */
  addParts(north: number, east: number, min: number, size: number, shape: Shape, areas: ScoreArea[]): void {
    const rows = this.touchedParts(this.move(this.latitudeCell, north), LATITUDE_MAX, shape)
    const columns = this.touchedParts(this.move(this.longitudeCell, east), LONGITUDE_MAX, shape)
    let from = -1
    for (let part = 0; part <= PARTS; part++) {
      const row = (part & 1) | ((part >>> 1) & 2)
      const column = ((part >>> 1) & 1) | ((part >>> 2) & 2)
      const touched = part < PARTS && ((rows >>> row) & (columns >>> column) & 1) !== 0
      if (touched && from < 0) from = part
      if (touched || from < 0) continue
      areas.push({ min: min + from * size, max: min + part * size })
      from = -1
    }
  }

  /** Which quarters of a cell, as bits, overlap with the shape's range of one coordinate. */
  private touchedParts(cell: number, max: number, shape: Shape): number {
    const width = max / (2 * this.cells)
    const begin = -max + (cell / this.cells) * 2 * max
    let parts = 0
    for (let i = 0; i < 4; i++) {
      // No position is beyond the maximum, whatever the cell's limit.
      const from = Math.min(begin + i * width, max)
      const to = Math.min(begin + (i + 1) * width, max)
      const touched = max === LATITUDE_MAX ? shape.hasLatitudes(from, to) : shape.hasLongitudes(from, to)
      if (touched) parts |= 1 << i
    }
    return parts
  }

  /**
   * Moves to another cell, wrapping around the globe. The centre's own cell stays as it is, although a
   * maximum lies one beyond the last.
   */
  private move(cell: number, steps: number): number {
    return steps === 0 ? cell : (cell + steps + this.cells) % this.cells
  }

  /** Degrees of the northern edge of the square that is this many steps to the north. */
  north(steps: number): number {
    return this.edge(this.move(this.latitudeCell, steps) + 1, LATITUDE_MAX)
  }

  south(steps: number): number {
    return this.edge(this.move(this.latitudeCell, steps), LATITUDE_MAX)
  }

  east(steps: number): number {
    return this.edge(this.move(this.longitudeCell, steps) + 1, LONGITUDE_MAX)
  }

  west(steps: number): number {
    return this.edge(this.move(this.longitudeCell, steps), LONGITUDE_MAX)
  }

  private edge(cell: number, max: number): number {
    return -max + (cell / this.cells) * 2 * max
  }
}
