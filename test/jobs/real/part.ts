/* The part `jobs` of the lab: each sequence in a sandbox of its own. It returns its complaints. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Options } from '../../lab/options.ts'
import { Sandbox } from '../../lab/sandbox.ts'

export async function runJobs(
  { plans, jobs }: Pick<Options, 'plans' | 'jobs'>,
  directory: string,
): Promise<string[]> {
  if (plans.some(({ variant }) => variant.slowDisks)) return ['slow-disks needs make sim MODE=jobs']
  const complaints: string[] = []
  const waiting = plans.values()
  const work = async (): Promise<void> => {
    for (const plan of waiting) {
      const own = join(directory, `seed-${plan.seed}`)
      mkdirSync(own)
      await using sandbox = new Sandbox()
      const failure = await sandbox.call('judgeJobs', plan, own).catch(String)
      console.log(`SEEDS=${plan.seed} STEPS="${plan.words}": ${failure ?? 'all rules hold'}`)
      if (failure !== null) complaints.push(`Seed ${plan.seed}: ${failure}`)
    }
  }
  await Promise.all(Array.from({ length: jobs }, work))
  return complaints
}
