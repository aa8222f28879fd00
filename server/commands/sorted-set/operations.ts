/** The ways to combine sorted sets. */
export const UNION = 0
export const INTER = 1
export const DIFF = 2
