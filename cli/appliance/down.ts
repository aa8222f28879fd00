/* `holdfast down`: stops the supervisor, or else the nodes that it has left behind. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Mistake } from '../mistake.ts'
import {
  holdsAppliance,
  keptLayout,
  nodePid,
  orphans,
  removePid,
  resolveDirectory,
  supervisorPid,
} from './directory.ts'
import { USUAL, type Words } from './wording.ts'

/** Sentinels, replicas and the primary are stopped one after the other, and servers save their data first. */
const stopPatienceMs = 400_000

export async function down(data: string, words: Words): Promise<void> {
  const plan = keptLayout(resolveDirectory(data, words))
  const running = supervisorPid(plan)
  if (running) {
    process.kill(running, 'SIGTERM')
    const gone = await waitUntil(() => supervisorPid(plan) === undefined)
    if (!gone) throw new Mistake(`The appliance, pid ${running}, does not stop.`)
    return console.log('Stopped.')
  }
  const left = orphans(plan)
  if (left.length === 0) {
    const remedy = `name another directory with ${words.names.data}`
    const nothing = `No appliance is running in ${plan.dataDirectory}; ${remedy}.`
    // The name is probably misspelled, and the appliance that was meant still runs.
    if (data !== USUAL.data && !holdsAppliance(plan.dataDirectory)) throw new Mistake(nothing)
    return console.log(nothing)
  }
  console.log(`The supervisor is gone; stopping what it left: ${left.map(node => node.name).join(', ')}.`)
  // Without a supervisor it is unknown which server is the primary, but it matters only that sentinels stop
  // first.
  for (const kind of ['proxy', 'sentinel', 'server']) {
    const group = left.filter(node => node.kind === kind)
    for (const node of group) {
      const pid = nodePid(node)
      if (pid) process.kill(pid, 'SIGTERM')
    }
    if (!(await waitUntil(() => !group.some(nodePid)))) {
      throw new Mistake(`These do not stop: ${group.filter(nodePid).map(node => node.name)}.`)
    }
  }
  for (const path of [plan.pidPath, ...left.map(node => node.pidPath)]) removePid(path)
  console.log('Stopped.')
}

async function waitUntil(done: () => boolean): Promise<boolean> {
  for (const limit = performance.now() + stopPatienceMs; performance.now() < limit; await sleep(50)) {
    if (done()) return true
  }
  return done()
}
