/*
 * Today's Redis and Valkey, which `.ci/prepare` installs from conda-forge beside Debian's Redis 7.0. A test
 * that needs one is declared with `test.skipIf(!hasOracles)`: the run then reports it as skipped, which is a
 * failure in CI.
 */
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'

export const oracles = ['redis-8.8', 'valkey-9.1'] as const
export type Oracle = (typeof oracles)[number]

export const oraclesDirectory = join(
  process.env.XDG_CACHE_HOME || join(homedir(), '.cache'),
  'holdfast/oracles',
)

/** The path of one of its programs. */
export function oracleProgram(oracle: Oracle, tool: 'server' | 'cli' | 'benchmark' = 'server'): string {
  return join(oraclesDirectory, oracle, 'bin', `${oracle.split('-')[0]}-${tool}`)
}

export const hasOracles = oracles.every(oracle => existsSync(oracleProgram(oracle)))
