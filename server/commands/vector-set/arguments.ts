/** The vectors, numbers and attributes in the arguments of commands on vector sets. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { ATTRIBUTES_BYTES_MAX, DIMENSIONS_MAX, VectorSetError } from '../../values/vector-set/limits.ts'
import { floatsOf, type Quantized } from '../../values/vector-set/quantization.ts'
import { hasLimits } from '../has-limits.ts'

export const INVALID_VECTOR = 'ERR invalid vector specification'

/** Reads `FP32 bytes` or `VALUES count value...` from argument i on. `next` is the argument after it. */
export function vectorAt(args: Args, i: number): { vector: Float32Array; next: number } {
  const isBinary = i + 1 < args.argc && args.is(i, 'FP32')
  const isListed = i + 1 < args.argc && args.is(i, 'VALUES')
  const dimensions = isBinary ? args.len[i + 1]! / 4 : isListed ? args.integer(i + 1) : 0
  const next = i + 2 + (isListed ? dimensions : 0)
  if (!Number.isInteger(dimensions) || dimensions < 1 || dimensions > DIMENSIONS_MAX || next > args.argc)
    throw new VectorSetError(INVALID_VECTOR)
  if (isBinary) return { vector: floatsOf(args.view(i + 1)), next }
  const vector = new Float32Array(dimensions)
  for (let k = 0; k < dimensions; k++) {
    vector[k] = args.double(i + 2 + k)
    if (Number.isNaN(vector[k])) throw new VectorSetError(INVALID_VECTOR)
  }
  return { vector, next }
}

/** Redis accepts such a vector, whose similarity to any other has no meaning. */
export function checkFinite(ctx: ServerContext, { norm }: Pick<Quantized, 'norm'>): void {
  if (!Number.isFinite(norm) && hasLimits(ctx))
    throw new VectorSetError(`${INVALID_VECTOR}: its length is not a finite float`)
}

/** The value of the option before argument i. */
export function optionAt(args: Args, i: number, least: number, most = Number.POSITIVE_INFINITY): number {
  const n = args.long(i)
  if (n >= least && n <= most) return n
  throw new VectorSetError(`ERR invalid ${args.keyword(i - 1)}`)
}

export function attributesAt(ctx: ServerContext, args: Args, i: number): Uint8Array {
  if (args.len[i]! > ATTRIBUTES_BYTES_MAX && hasLimits(ctx))
    throw new VectorSetError(`ERR attributes may have at most ${ATTRIBUTES_BYTES_MAX} bytes`)
  return args.view(i)
}

export function dimensionMismatch(got: number, has: number): VectorSetError {
  return new VectorSetError(`ERR Vector dimension mismatch - got ${got} but set has ${has}`)
}

export function inputMismatch(got: number, expected: number): VectorSetError {
  return new VectorSetError(
    `ERR Input dimension mismatch for projection - got ${got} but projection expects ${expected}`,
  )
}
