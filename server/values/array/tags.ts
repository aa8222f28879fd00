/** The tags that tell the form of an array's element in RDB. */
export const tag = { text: 0, integer: 1, double: 2, shortText: 3 } as const

export const SHORT_TEXT_MAX = 7
