/** Why a value keeps its document out of an index, as FT.INFO of Redis says it. */
import type { Kind } from '../../values/json/text.ts'
import { vectorBytes } from '../../values/vectors/space.ts'
import { UnfitValue } from '../error.ts'
import type { Field } from '../schema/definition.ts'

export const POSITION_BYTES_MAX = 128
const SHOWN_BYTES = 128
const USES: Readonly<Partial<Record<Kind, string>>> = {
  string: 'String type can represent only TEXT, TAG, GEO or GEOMETRY field',
  number: 'Numeric type can represent only NUMERIC field',
  boolean: 'Boolean type can represent only TAG field',
  object: 'Object type can represent only GEOMETRY fields',
  array: 'Nested arrays can represent only VECTOR field',
}

function error({ number }: Field, code: string, text: string): UnfitValue {
  return new UnfitValue(number, `SEARCH_${code} ${text}`)
}

function elements(field: Field): UnfitValue {
  const { dimensions, elementType } = field.vector!
  return error(field, 'VALUE_BAD', `A vector takes ${dimensions} finite numbers of the type ${elementType}`)
}

export const unfit = {
  kind(field: Field, kind: Kind): UnfitValue {
    return error(field, 'JSON_TYPE_INVALID', `Invalid JSON type: ${USES[kind]}`)
  },
  booleans(field: Field): UnfitValue {
    return error(field, 'JSON_TYPE_INVALID', 'Invalid JSON type: several tags must be strings, not booleans')
  },
  number(field: Field, text: string): UnfitValue {
    return error(field, 'NUMERIC_VALUE_INVALID', `Invalid numeric value: '${text.slice(0, SHOWN_BYTES)}'`)
  },
  position(field: Field, { length }: string): UnfitValue {
    const why =
      length > POSITION_BYTES_MAX
        ? `Geo string cannot be longer than ${POSITION_BYTES_MAX} bytes`
        : 'Invalid geo string'
    return error(field, 'PARSE_ARGS', why)
  },
  coordinates(field: Field, longitude: number, latitude: number): UnfitValue {
    const both = `${longitude.toFixed(6)}, ${latitude.toFixed(6)}`
    return error(field, 'GEO_COORDINATES_INVALID', `Invalid geo coordinates: ${both}`)
  },
  shape(field: Field, why: string): UnfitValue {
    return error(field, 'VALUE_BAD', `Error indexing geoshape: ${why.replace(/^ERR /, '')}`)
  },
  shapes(field: Field): UnfitValue {
    return error(field, 'JSON_TYPE_INVALID', 'Invalid JSON type: Array type cannot represent GEOMETRY field')
  },
  blob(field: Field, bytes: number): UnfitValue {
    const expected = vectorBytes(field.vector!.elementType, field.vector!.dimensions)
    const why = `Could not add vector with blob size ${bytes} (expected size ${expected})`
    return bytes === expected ? elements(field) : error(field, 'VECTOR_BLOB_SIZE_MISMATCH', why)
  },
  array(field: Field, value: unknown): UnfitValue {
    const { dimensions } = field.vector!
    if (!Array.isArray(value) || value.length === dimensions) return elements(field)
    return error(
      field,
      'VECTOR_LEN_BAD',
      `Invalid vector length. Expected ${dimensions}, got ${value.length}`,
    )
  },
}
