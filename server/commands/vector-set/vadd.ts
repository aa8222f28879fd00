import { oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { NO_ELEMENT } from '../../values/vector-set/elements.ts'
import {
  EF_MAX,
  M_DEFAULT,
  M_MAX,
  M_MIN,
  PROJECTION_CELLS_MAX,
  VectorSetError,
} from '../../values/vector-set/limits.ts'
import { DEFAULT_QUANTIZATION, normOf, QUANTIZATIONS } from '../../values/vector-set/quantization.ts'
import type { Form, VectorSet } from '../../values/vector-set/vector-set.ts'
import { vectorSetType } from '../../values/vector-set/vector-set-type.ts'
import { exceedsMaxmemory, OVER_MAXMEMORY } from '../memory-limit.ts'
import {
  attributesAt,
  checkFinite,
  dimensionMismatch,
  INVALID_VECTOR,
  inputMismatch,
  optionAt,
  vectorAt,
} from './arguments.ts'
import { elementAt, vectorSetCommand, writeSet } from './lookup.ts'

const EF_DEFAULT = 200

export const vadd = vectorSetCommand({
  name: 'VADD',
  since: '8.0.0',
  arity: -5,
  summary: 'Stores a vector under a name in a vector set. The first one fixes the form of the set.',
  complexity: 'O(D*EF*log(N)) for N elements of D dimensions.',
  syntax:
    'key [REDUCE dimensions:integer] vector=(FP32 floats|VALUES (count:integer value:double...)) ' +
    'element [CAS] quantization=[NOQUANT|Q8|BIN] [EF candidates:integer] [SETATTR attributes] ' +
    '[M links:integer]',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    const request = readRequest(ctx, args)
    const { vector, nameAt, ef, attributes } = request
    const found = writeSet(ctx, args)
    if (found !== null) checkForm(request, found)
    checkFinite(ctx, { norm: normOf(vector) })
    const set = found ?? createSet(ctx, request)
    const stored = set.quantization.encode(set.projection?.apply(vector) ?? vector)
    let element = elementAt(set, args, nameAt)
    const isNew = element === NO_ELEMENT
    if (isNew) element = set.add(args.view(nameAt), stored, ef)
    else set.replace(element, stored, ef)
    if (attributes !== null) set.setAttributes(element, attributes)
    ctx.changedSilently(args, 1)
    ctx.reply.boolean(isNew)
  },
})

interface Request extends Form {
  readonly vector: Float32Array
  readonly nameAt: number
  readonly ef: number
  readonly attributes: Uint8Array | null
}

function readRequest(ctx: ServerContext, args: Args): Request {
  const isReduced = args.is(2, 'REDUCE')
  const { vector, next: nameAt } = vectorAt(args, isReduced ? 4 : 2)
  const dimensions = isReduced ? args.integer(3) : vector.length
  if (!(dimensions >= 1 && dimensions <= vector.length)) throw new VectorSetError(INVALID_VECTOR)
  if (nameAt === args.argc) throw new VectorSetError(wrongArity('vadd'))
  let [quantization, m, ef] = [DEFAULT_QUANTIZATION, M_DEFAULT, EF_DEFAULT]
  let attributes: Uint8Array | null = null
  for (let i = nameAt + 1; i < args.argc; i++) {
    const word = args.keyword(i)
    const hasValue = i + 1 < args.argc
    const named = QUANTIZATIONS.find(({ option }) => option === word)
    if (named !== undefined) quantization = named
    else if (word === 'EF' && hasValue) ef = optionAt(args, ++i, 1, EF_MAX)
    else if (word === 'M' && hasValue) m = optionAt(args, ++i, M_MIN, M_MAX)
    else if (word === 'SETATTR' && hasValue) attributes = attributesAt(ctx, args, ++i)
    // CAS has Redis look for the neighbors in another thread. The result is the same without.
    else if (word !== 'CAS') throw new VectorSetError('ERR invalid option after element')
  }
  return {
    quantization,
    dimensions,
    inputs: isReduced ? vector.length : 0,
    m,
    vector,
    nameAt,
    ef,
    attributes,
  }
}

/** Every request must repeat the options with which the set was created. */
function checkForm({ quantization, dimensions, inputs, m, vector }: Request, set: Form): void {
  if (quantization !== set.quantization)
    throw new VectorSetError('ERR asked quantization mismatch with existing vector set')
  if (m !== set.m) throw new VectorSetError('ERR asked M value mismatch with existing vector set')
  const fits =
    set.inputs === 0 ? vector.length === set.dimensions : inputs !== 0 && dimensions === set.dimensions
  if (!fits) throw dimensionMismatch(vector.length, set.dimensions)
  if (inputs === set.inputs) return
  if (set.inputs !== 0) throw inputMismatch(inputs, set.inputs)
  throw new VectorSetError('ERR cannot add projection to existing set without projection')
}

function createSet(ctx: ServerContext, form: Form): VectorSet {
  const { db, values } = ctx
  if (form.inputs * form.dimensions > PROJECTION_CELLS_MAX)
    throw new VectorSetError(
      `ERR REDUCE: input times output dimensions may be at most ${PROJECTION_CELLS_MAX}`,
    )
  const matrixBytes = form.inputs * form.dimensions * Float32Array.BYTES_PER_ELEMENT
  if (exceedsMaxmemory(ctx, matrixBytes, 0)) throw new VectorSetError(OVER_MAXMEMORY)
  values.blocks.arena.demand(matrixBytes)
  db.create(vectorSetType.number, 4, -1)
  const set = values.vectorSets.create(db, form)
  set.projection?.generate(form.dimensions)
  return set
}
