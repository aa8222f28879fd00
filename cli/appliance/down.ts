/* `holdfast down`: stops the supervisor, or else the nodes that it has left behind. */

import { Mistake } from '../core/errors/mistake.ts'
import {
  holdsAppliance,
  keptLayout,
  nodePid,
  orphans,
  removePid,
  resolveDirectory,
  supervisorPid,
} from '../core/local/directory.ts'
import type { Program } from '../core/local/layout.ts'
import { flagName, USUAL, type Words } from '../core/local/wording.ts'
import { until } from '../core/operation/patience.ts'

/** Sentinels, replicas and the primary are stopped one after the other, and servers save their data first. */
const stopPatienceMs = 400_000

export async function down(data: string, words: Words): Promise<void> {
  const plan = keptLayout(resolveDirectory(data, words))
  const running = supervisorPid(plan)
  if (running) {
    process.kill(running, 'SIGTERM')
    await untilStopped(() => supervisorPid(plan) && `The appliance, pid ${running}, does not stop.`)
    return console.log('Stopped.')
  }
  const left = orphans(plan)
  if (left.length === 0) {
    const remedy = `name another directory with ${flagName(words, 'data')}`
    const nothing = `No appliance is running in ${plan.dataDirectory}; ${remedy}.`
    // The name is probably misspelled, and the appliance that was meant still runs.
    if (data !== USUAL.data && !holdsAppliance(plan.dataDirectory)) throw new Mistake(nothing)
    return console.log(nothing)
  }
  console.log(`The supervisor is gone; stopping what it left: ${left.map(node => node.name).join(', ')}.`)
  // Without a supervisor it is unknown which server is the primary, but it matters only that sentinels stop
  // first.
  for (const kind of ['proxy', 'sentinel', 'server'])
    await stopOrphans(left.filter(node => node.kind === kind))
  for (const path of [plan.pidPath, ...left.map(node => node.pidPath)]) removePid(path)
  console.log('Stopped.')
}

export async function stopOrphans(group: readonly Program[], waitMs?: number): Promise<void> {
  for (const pid of group.map(nodePid)) if (pid) process.kill(pid, 'SIGTERM')
  const left = (): string[] => group.filter(nodePid).map(node => node.name)
  await untilStopped(() => left().length > 0 && `These do not stop: ${left()}.`, waitMs)
}

function untilStopped(complaint: () => unknown, waitMs = stopPatienceMs): Promise<unknown> {
  return until(async () => complaint(), { waitMs, pollMs: 50, gaveUp: why => why })
}
