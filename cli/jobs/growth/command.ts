/** `holdfast cluster adopt` (docs/to-shards.md). */
import { readTarget } from '../../core/connect/target.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { runJob } from '../../core/operation/command.ts'
import type { JobFlags } from '../../core/operation/flags.ts'
import { type Operation, operate } from '../../core/operation/operation.ts'
import { print } from '../../core/output/output.ts'
import { dropAndEmpty, dropGrowth, type GrowthFlags, growToShards } from './growth.ts'

const TITLE = 'cluster adopt'
const INTERRUPTED =
  'Interrupted. The applications go on; the same command finishes the move, and --drop gives it up.'

interface Flags extends JobFlags, GrowthFlags {
  readonly drop?: boolean
}

export async function adopt(old: string, cluster: string | undefined, flags: Flags): Promise<void> {
  const run = <T>(job: (from: Operation, to: Operation) => Promise<T>): Promise<T> => {
    const shards = readTarget(cluster, flags, 'server')
    const both = (from: Operation): Promise<T> => operate(shards, from.options, to => job(from, to))
    return runJob(TITLE, readTarget(old, flags, 'server'), flags, both, INTERRUPTED)
  }
  if (flags.drop) {
    const found = await run(cluster === undefined ? dropGrowth : dropAndEmpty)
    if (found === 'moved') throw new Mistake('The deployment has moved to its shards already.')
    if (!flags.quiet && !flags.dryRun)
      print(found === 'dropped' ? 'The move is dropped.' : 'No move has begun.')
    return
  }
  if (cluster === undefined) throw new Mistake('Name a node of the cluster too.')
  await run((from, to) => growToShards(from, to, flags))
  if (flags.quiet || flags.dryRun) return
  print('The shards serve the URL now. The old servers may stop when each proxy has the directive "shards".')
}
