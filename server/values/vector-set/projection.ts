/**
 * The matrix by which REDUCE multiplies vectors. Its rows are stored as points, for the kernels. A new matrix
 * is the first rows of a Hadamard matrix, as in Redis 8.8; one that was loaded may be any.
 */
import type { Blocks } from '../paged/blocks.ts'
import { Points } from '../vectors/points.ts'
import { Space } from '../vectors/space.ts'
import { bytesOf } from './quantization.ts'

export class Projection {
  private readonly rows: Points
  private readonly inputs: number

  constructor(blocks: Blocks, table: number, inputs: number) {
    this.rows = new Points(
      blocks,
      table,
      new Space({ component: 'FLOAT32', dimensions: inputs, metric: 'IP' }),
    )
    this.inputs = inputs
  }

  row(i: number): Uint8Array {
    return this.rows.vector(i)
  }

  addRow(floats: Uint8Array): void {
    this.rows.space.setQuery(floats)
    this.rows.pushQuery()
  }

  /** Adds the rows of a new matrix. */
  generate(outputs: number): void {
    const row = new Float32Array(this.inputs)
    row[0] = 1 / Math.fround(Math.sqrt(this.inputs))
    for (let i = 0; i < outputs; i++) {
      // A cell is negative if its row and its column have an odd number of bits in common.
      for (let j = 1; j < row.length; j++)
        row[j] = (i & j & -j) === 0 ? row[j & (j - 1)]! : -row[j & (j - 1)]!
      this.addRow(bytesOf(row))
    }
  }

  apply(vector: Float32Array): Float32Array {
    const { rows } = this
    const result = new Float32Array(rows.length)
    rows.space.setQuery(bytesOf(vector))
    for (let i = 0; i < result.length; i++) result[i] = rows.compare(i)
    return result
  }
}
