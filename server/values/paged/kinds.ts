/** The number in the root of a paged value that tells its type. It is stored in no file. */
export const kind = {
  json: 0,
  vectorSet: 1,
  bloom: 2,
  cuckoo: 3,
  countMin: 4,
  topK: 5,
  tDigest: 6,
  array: 7,
  timeSeries: 8,
} as const

export type Kind = (typeof kind)[keyof typeof kind]
