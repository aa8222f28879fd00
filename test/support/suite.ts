/* Tests with more seeds than CI has time for run again in the release suite (vitest.config.ts lists them). */
export const isReleaseSuite = process.env.HOLDFAST_TEST_SUITE === 'release'

/** This suite's part of the seeds from 1 to `all`, of which CI takes the first `inCi`. */
export function seedsOfSuite(inCi: number, all: number): number[] {
  const seeds = Array.from({ length: all }, (_, at) => at + 1)
  return isReleaseSuite ? seeds.slice(inCi) : seeds.slice(0, inCi)
}

/** The number of random runs: CI takes a third. */
export const runsOfSuite = (all: number): number => (isReleaseSuite ? all : Math.ceil(all / 3))

/** Like `test.each` or `describe.each`, with further rows for the release suite. The file need not be listed. */
export function withRepeats<Row>(declare, inCi: readonly Row[], repeats: readonly Row[]) {
  return (name: string, body): void => {
    declare.each(inCi)(name, body)
    declare.each(repeats)(name, { tags: 'release' }, body)
  }
}
