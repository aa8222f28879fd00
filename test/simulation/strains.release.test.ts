/* Each strain reaches the servers, so that a run with it shows something. */
import { expect, onTestFinished, test } from 'vitest'
import { HoldingConnection } from '../../shared/net/holding-connection.ts'
import { quorumPlanOf } from './quorum/plan.ts'
import { infoAt } from './quorum/status.ts'
import { breaks, runPlan } from './scenarios/run-plan.ts'
import type { Strain } from './scenarios/strains.ts'
import type { Machine } from './world/machine.ts'

test.each<[Strain, RegExp]>([
  ['memory limit', /errorstat_OOM/],
  ['scripts', /cmdstat_eval:calls=\d+,.*failed_calls=0/],
  ['CLIENT QUORUM', /cmdstat_client\|quorum:calls=\d\d/],
  ['large values', /total_net_repl_input_bytes:\d{6}/],
])('%s', async (kind, sign) => {
  const servers: Machine[] = []
  const faults = [1, 2, 3, 4, 5, 6].map(dice => ({ atMs: 100 * dice, kind, ms: 900, dice }))
  const plan = { ...quorumPlanOf(1), faults }
  const { violation } = await runPlan(plan, { ready: server => servers.push(server) })
  expect(violation).toBe(null)
  expect(servers.map(server => infoAt(server, 'everything')).join()).toMatch(sign)
})

test('clients notice if the code of real connections holds no reply', async () => {
  const { prototype } = HoldingConnection as unknown as { prototype: { send: unknown; sendNow?: unknown } }
  const { send } = prototype
  prototype.send = function (this: { sendNow(...args: unknown[]): boolean }, ...args: unknown[]) {
    return this.sendNow(...args)
  }
  onTestFinished(() => void Object.assign(prototype, { send }))
  const plans = Array.from({ length: 100 }, (_, n) => quorumPlanOf(n + 1))
  expect(await breaks(plans, ['lost', 'dirty'])).toBe(true)
})
