/** The settings of one copy of cjson. They last until the interpreter is dropped, as in Redis. */
import { Field } from '../../runtime/table.ts'

export class JsonSettings {
  /** Whether a list with too many holes becomes an object, rather than an error. */
  sparseConverts = false
  /** It has too many if it is longer than `sparseSafe`, and `sparseRatio` times longer than it has values. */
  sparseRatio = 2
  sparseSafe = 10
  encodeDepth = 1000
  decodeDepth = 1000
  precision = 14
  /** Has no effect. */
  keepsBuffer = true
  /** What becomes of infinity and not-a-number: an error, their names, or `null`. */
  encodesInvalid: boolean | 'null' = false
  decodesInvalid = true
  /** Whether decoded lists get a metatable with `IS_ARRAY`. */
  marksArrays = false
}

/** In a metatable: its tables are encoded as lists, even empty ones. */
export const IS_ARRAY = new Field('__is_cjson_array')
