/* Tests with more seeds than CI has time for run again in the release suite (vitest.config.ts lists them). */
export const isReleaseSuite = process.env.HOLDFAST_TEST_SUITE === 'release'

/** This suite's part of the seeds from 1 to `all`, of which CI takes the first `inCi`. */
export function seedsOfSuite(inCi: number, all: number): number[] {
  const seeds = Array.from({ length: all }, (_, at) => at + 1)
  return isReleaseSuite ? seeds.slice(inCi) : seeds.slice(0, inCi)
}
