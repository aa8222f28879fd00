/**
 * Counts work that cannot be told from a request beforehand, for `commands/work-limit.ts`. A step is about
 * one hash of a short item, or one look into a bucket.
 */
export const work = { steps: 0 }
