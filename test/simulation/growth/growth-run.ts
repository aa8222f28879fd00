/* `make sim MODE=growth`: a growth to shards under load, with faults at random requests of the tool. */
import type { Outcome } from '../../jobs/simulated/modes.ts'
import { demand, violationOf } from '../checkers/violation.ts'
import type { Host } from '../world/host.ts'
import type { ToolProcess } from '../world/tool-ports.ts'
import { Applications } from './applications.ts'
import { Scene } from './scene.ts'

const RUNS_MAX = 6
/** A fault comes before the request, or up to so long after it. */
const DELAY_MS = 30

/** The beginnings of the tool's requests. */
export const STEPS = [
  'PROXY GROWTH BEGIN',
  'REPLCONF RESTORE-LOCK',
  'PSYNC',
  'SELECT',
  'PROXY GROWTH HOLD',
  'PROXY GROWTH OPEN',
  'PROXY GROWTH SWITCH',
  'REPLCONF RESTORE-END',
]

function restart({ world }: Scene, host: Host | undefined): void {
  if (!host?.isRunning) return
  host.kill()
  world.time.after(world.random.between(50, 4000), () => host.boot())
}

/** A promise makes the tool wait. */
export const FAULTS: Record<string, (it: Scene, tool: ToolProcess) => unknown> = {
  'the tool dies': (_, tool) => tool.interrupt(),
  'the tool hesitates': ({ world }) =>
    new Promise(resolve => {
      world.time.after(world.random.between(500, 5000), () => resolve(world.time.settle()))
    }),
  'the old primary dies': it => restart(it, it.primary),
  'the old primary pauses': it => it.primary?.pause(it.world.random.between(200, 4000)),
  'the primary of a shard dies': it => restart(it, it.shards.leaderOf(it.world.random.below(3))),
  'a proxy dies': it => restart(it, it.proxies[it.world.random.below(2)]),
  'a proxy pauses': it => it.proxies[it.world.random.below(2)].pause(it.world.random.between(200, 4000)),
}

export type Fault = readonly [step: string, fault: string, delayMs: number]

function faultsOf({ world: { random } }: Scene): Fault[] {
  const pick = <T>(all: readonly T[]): T => all[random.below(all.length)]
  const fault = (): Fault => [
    pick(STEPS),
    pick(Object.keys(FAULTS)),
    random.below(2) * random.below(DELAY_MS),
  ]
  return Array.from({ length: random.below(4) }, fault)
}

export async function runGrowth(seed: number, given?: Fault[]): Promise<Outcome & { slowestMs: number }> {
  const it = new Scene(seed)
  const { world } = it
  const faults = given ?? faultsOf(it)
  it.connect(Array.from({ length: 20 }, (_, n) => `SET old:${n} ${n}`)).close()
  const applications = new Applications(it)
  const adopt = () => {
    const tool = it.tool((_, words) => {
      const at = faults.findIndex(([step]) => words.join(' ').startsWith(step))
      if (at < 0) return undefined
      const [step, name, delayMs] = faults.splice(at, 1)[0]
      world.note('*', `${name}, ${delayMs} ms after ${step}`)
      if (delayMs === 0) return FAULTS[name](it, tool) as Promise<void> | undefined
      world.time.after(delayMs, () => void FAULTS[name](it, tool))
    })
    return it.adopt([], tool)
  }
  let violation = null
  try {
    await world.pass(500)
    let last = await adopt()
    for (let runs = 1; runs < RUNS_MAX && last.code === 130; runs++) last = await adopt()
    demand(last.code === 0, 'the job ends', () => last.stderr)
    await world.pass(1000)
    applications.isEnding = true
    it.shards.until(() => applications.running === 0, 200_000)
    it.shards.until(() => it.shards.setIllness() === null && !it.proxies.some(({ isPaused }) => isPaused))
    await world.pass(1000)
    applications.checkMessages()
    const keys = Array.from({ length: 20 }, (_, n) => `old:${n}`)
    for (const proxy of it.proxies) {
      const [info, found] = [it.ask('INFO cluster', proxy), it.ask(`EXISTS ${keys.join(' ')}`, proxy)]
      demand(/holdfast_shards:3/.test(info!) && found === ':20', 'all has moved', () => `${found} ${info}`)
    }
  } catch (error) {
    violation = violationOf(error)
  }
  const { acknowledged, slowestMs } = applications
  const { time, trace } = world
  violation = applications.violation ?? violation
  return { violation, acknowledged, slowestMs, healedAfterMs: 0, virtualMs: time.now, trace }
}

/** Prints the whole trace, and returns whether all rules hold. */
export async function replayGrowth(seed: number): Promise<boolean> {
  const { trace, violation } = await runGrowth(seed)
  console.log(
    [...trace, violation ? `${violation.rule}: ${violation.message}` : 'All rules hold.'].join('\n'),
  )
  return violation === null
}
