/*
 * Tests with more seeds than `make test` has time for run in both suites (vitest.config.ts lists them): the
 * long suite takes the remaining seeds.
 */
export const isLongSuite = process.env.HOLDFAST_TEST_SUITE === 'long'

/** This suite's part of the seeds from 1 to `all`, of which `make test` takes the first `short`. */
export function seedsOfSuite(short: number, all: number): number[] {
  const seeds = Array.from({ length: all }, (_, at) => at + 1)
  return isLongSuite ? seeds.slice(short) : seeds.slice(0, short)
}
