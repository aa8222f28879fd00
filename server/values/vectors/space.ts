/**
 * Vectors of one shape, and the distance between them. A *point* is a vector as it is stored: a double, its
 * scale, and then its components. Distances are measured from the *query*, a point in the workspace of the
 * kernels. All spaces share that workspace, so a query lasts only until the next one is set in any of them.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import type { Viewed } from '../../../shared/bytes/view.ts'
import {
  type Component,
  type Kernel,
  OTHER_PLACE,
  QUERY_PLACE,
  STEP_BYTES,
  type Workspace,
  workspace,
} from './kernels.ts'

/**
 * L2 is the squared Euclidean distance, which for bits is the number that differ. IP is 1 minus the inner
 * product, and COSINE 1 minus the cosine. UNIT is COSINE for vectors that have length 1 when multiplied by a
 * scale that the caller knows.
 */
export type Metric = 'L2' | 'IP' | 'COSINE' | 'UNIT'

export interface VectorFormat {
  readonly component: Component
  readonly dimensions: number
  readonly metric: Metric
}

export const SCALE_BYTES = 8
const QUERY_SCALE = QUERY_PLACE / 8 - 1
const OTHER_SCALE = OTHER_PLACE / 8 - 1
const HALF_EXPONENT = 0x7c
const SHORTENING = 2 ** -80

const BITS: Record<Component, number> = {
  FLOAT32: 32,
  FLOAT64: 64,
  FLOAT16: 16,
  BFLOAT16: 16,
  INT8: 8,
  UINT8: 8,
  BIT: 1,
}

/** The bytes of a vector's components; bits come in words of 64. A space takes up to VECTOR_BYTES_MAX. */
export function vectorBytes(component: Component, dimensions: number): number {
  return component === 'BIT' ? 8 * Math.ceil(dimensions / 64) : (dimensions * BITS[component]) / 8
}

export class Space {
  readonly vectorBytes: number
  /** A multiple of 8. */
  readonly pointBytes: number
  private readonly component: Component
  private readonly metric: Metric
  private readonly sums: 'words' | 'floats' | 'doubles'
  private readonly workspace: Workspace
  private readonly kernel: Kernel

  constructor({ component, dimensions, metric }: VectorFormat) {
    this.vectorBytes = vectorBytes(component, dimensions)
    this.pointBytes = SCALE_BYTES + 8 * Math.ceil(this.vectorBytes / 8)
    this.component = component
    this.metric = metric
    this.sums = component === 'FLOAT64' ? 'doubles' : BITS[component] > 8 ? 'floats' : 'words'
    this.workspace = workspace()
    this.kernel = metric === 'L2' ? this.workspace.squares(component) : this.workspace.dot(component)
  }

  /** Whether bytes are a vector of this space: of its size, and finite. Ends the query. */
  accepts(vector: Uint8Array): boolean {
    if (vector.length !== this.vectorBytes) return false
    // The kernels read the infinities and NaNs of this type as numbers.
    if (this.component === 'FLOAT16')
      for (let i = 1; i < vector.length; i += 2)
        if ((vector[i]! & HALF_EXPONENT) === HALF_EXPONENT) return false
    this.setQuery(vector)
    // Products that overflow may add up to NaN. Squares of differences cannot.
    if (this.metric !== 'L2') return Number.isFinite(this.squaredLength())
    this.kernel(QUERY_PLACE, QUERY_PLACE, this.vectorBytes)
    return this.sum() === 0
  }

  /** Takes `vectorBytes` of little-endian components. Only UNIT uses `scale`. */
  setQuery(vector: Uint8Array, scale = 1): void {
    const { bytes, doubles, floats } = this.workspace
    bytes.set(vector, QUERY_PLACE)
    this.pad()
    if (this.metric === 'COSINE') {
      let squared = this.squaredLength()
      // A shorter vector in the same direction has the same cosines.
      if (squared === Number.POSITIVE_INFINITY && this.component === 'FLOAT32') {
        for (let at = 0; at < this.vectorBytes; at += 4) floats[(QUERY_PLACE + at) / 4]! *= SHORTENING
        squared = this.squaredLength()
      }
      doubles[QUERY_SCALE] = squared === 0 ? 0 : 1 / Math.sqrt(squared)
    } else doubles[QUERY_SCALE] = scale
  }

  /** Makes a stored point the query. */
  loadQuery(from: Viewed, at: number): void {
    copyBytes(from, at, this.workspace.bytes, QUERY_PLACE - SCALE_BYTES, this.pointBytes)
    this.pad()
  }

  storeQuery(to: Viewed, at: number): void {
    copyBytes(this.workspace.bytes, QUERY_PLACE - SCALE_BYTES, to, at, this.pointBytes)
  }

  /** The sum of the kernel for the query and a stored point: of squares for L2, else of products. */
  compare(from: Viewed, at: number): number {
    copyBytes(from, at, this.workspace.bytes, OTHER_PLACE - SCALE_BYTES, this.pointBytes)
    this.kernel(QUERY_PLACE, OTHER_PLACE, this.vectorBytes)
    return this.sum()
  }

  /** From the query to a stored point. It is the same in both directions, to the last bit. */
  distance(from: Viewed, at: number): number {
    const { doubles } = this.workspace
    const sum = this.compare(from, at)
    if (this.metric === 'L2') return this.rounded(sum)
    if (this.metric === 'IP') return this.rounded(1 - sum)
    const scale = doubles[QUERY_SCALE]! * doubles[OTHER_SCALE]!
    // UNIT rounds where Redis does, for the same scores.
    const cosine = this.metric === 'UNIT' ? Math.fround(sum) * Math.fround(scale) : sum * scale
    const distance = this.rounded(1 - this.rounded(cosine))
    return distance < 2 ? Math.max(distance, 0) : 2
  }

  private rounded(n: number): number {
    return this.sums === 'doubles' ? n : Math.fround(n)
  }

  private squaredLength(): number {
    this.workspace.dot(this.component)(QUERY_PLACE, QUERY_PLACE, this.vectorBytes)
    return this.sum()
  }

  private sum(): number {
    const { words, floats, doubles } = this.workspace
    if (this.sums === 'floats') return floats[0]! + floats[1]! + floats[2]! + floats[3]!
    if (this.sums === 'words') return words[0]! + words[1]! + words[2]! + words[3]!
    return doubles[0]! + doubles[1]!
  }

  /** Clears what longer vectors have left in the last step of both places. */
  private pad(): void {
    const { bytes } = this.workspace
    for (let i = this.vectorBytes; i % STEP_BYTES !== 0; i++) {
      bytes[QUERY_PLACE + i] = 0
      bytes[OTHER_PLACE + i] = 0
    }
  }
}
