/* Takes a new deployment through a plan, and applies all checks after each job (docs/internals/simulation.md). */
import { type Violation, violationOf } from '../simulation/checkers/violation.ts'
import { checkAlarms, checkWebhook, journalOf } from './checks/alarms.ts'
import { checkData, checkSettings, checkWriters } from './checks/data.ts'
import { checkStatus } from './checks/status.ts'
import { FAULTS, inTrouble, surviveLoss } from './faults.ts'
import { foundSite } from './manual/init.ts'
import { type Jobs, jobsOf } from './manual/jobs.ts'
import { Operator } from './operator.ts'
import type { Plan, Step } from './plan.ts'
import { Scene } from './scene.ts'
import type { Testbed } from './testbed.ts'

/**
 * After a job. A process records its own conditions within 16 s, and sentinels theirs within a minute. Idle
 * time is most of a run's cost, so most rests end when `status` is healthy.
 */
const RESTS_MS = [1500, 1500, 1500, 1500, 1500, 16_000]
const LAST_RESTS_MS = [16_000, 16_000, 16_000, 60_000]

export interface Verdict {
  readonly violation: Violation | null
  readonly acknowledged: number
  /** The longest time from a fault to a healthy status. */
  readonly healedAfterMs: number
}

export async function judge(bed: Testbed, plan: Plan, jobs = jobsOf(plan.variant)): Promise<Verdict> {
  const scene = new Scene(bed, plan)
  const operator = new Operator(scene)
  const last = plan.steps.findLast(step => 'jobs' in step)
  let violation: Violation | null = null
  let doing = 'founding'
  try {
    await foundSite(scene, operator)
    await checkWriters(scene, 'writers')
    for (const step of plan.steps) {
      doing = 'fault' in step ? step.fault : `${step.jobs.join('+')}:${step.manner}`
      bed.note(`STEP ${doing}`)
      await take(scene, operator, step, jobs)
      if ('jobs' in step) await examine(scene, operator, step === last)
    }
    await checkData(scene)
    await checkSettings(scene)
  } catch (error) {
    violation = violationOf(error)
    violation.message = `at ${doing}, ${violation.message}`
  }
  for (const writer of scene.writers) writer.retire()
  const healedAfterMs = Math.max(0, ...scene.troubles.map(({ from, to }) => Math.min(to, bed.nowMs()) - from))
  return {
    violation,
    healedAfterMs,
    acknowledged: scene.writers.reduce((sum, { confirmed }) => sum + confirmed.size, 0),
  }
}

async function take(scene: Scene, operator: Operator, step: Step, jobs: Jobs): Promise<void> {
  const { random } = scene
  if ('fault' in step)
    return inTrouble(scene, operator, () => FAULTS[step.fault](scene, random.pick(scene.sites)))
  for (const name of step.jobs) {
    operator.manner = step.manner
    await jobs[name](scene, operator, random.pick(scene.sites))
  }
}

/** `status` says whether any host may fail, and one is tried; after the last job, each of the active site. */
async function examine(scene: Scene, operator: Operator, isLast: boolean): Promise<void> {
  await scene.bed.sleep(scene.random.pick(isLast ? LAST_RESTS_MS : RESTS_MS))
  await checkWriters(scene, 'writers')
  await checkData(scene)
  for (const site of scene.sites) await checkStatus(scene, operator, site)
  await checkSettings(scene)
  for (const site of scene.sites) {
    const journal = await journalOf(operator, site)
    checkAlarms(scene, journal)
    if (site.directives.has('journal-webhook'))
      await checkWebhook(scene, journal, () => journalOf(operator, site))
  }
  const site = isLast || scene.random.chance(0.5) ? scene.active : scene.random.pick(scene.sites)
  for (const host of isLast ? site.hosts : [await scene.someHost(site)])
    await surviveLoss(scene, operator, site, host)
}
