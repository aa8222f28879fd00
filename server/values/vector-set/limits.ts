/** The limits of vector sets (docs/types/vector-sets.md), and the error of a request that is refused. */

export const DIMENSIONS_MAX = 65_536
export const M_MIN = 4
export const M_DEFAULT = 16
export const M_MAX = 4096
export const EF_MAX = 1_000_000
/** Input times output dimensions of a projection: 128 MiB of floats. */
export const PROJECTION_CELLS_MAX: number = 2 ** 25
/** Of the attributes of one element. A primary may send more, of which filters read this much. */
export const ATTRIBUTES_BYTES_MAX: number = 16 * 2 ** 20
export const FILTER_BYTES_MAX: number = 2 ** 20
/** The length of an element's attributes times the members that a filter names: that test cannot pause. */
export const FILTER_READS_MAX: number = 2 ** 28

/** Its message is the error reply. */
export class VectorSetError extends Error {}
