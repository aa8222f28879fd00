/*
 * A cluster client that writes to the keys of one slot. It follows MOVED and ASK, and now and then tries any
 * node.
 */
import { runTask, type Task, waitFor } from '../../../server/scheduler/task.ts'
import type { Operation } from '../checkers/operation.ts'
import { attemptAt, byNodes, VerdictChecker } from '../checkers/verdict.ts'
import { Caller } from '../world/caller.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import type { Judge } from './judge.ts'
import { PORT, type Shards, slotOf } from './shards.ts'

const TIMEOUT_MS = 400
const PAUSE_MS = 250
/** While its slot moves it sends this many requests in quick succession. */
const BURST = 16
const BURST_PAUSE_MS = 3

export class Traffic {
  acknowledged = 0
  isStopped = false
  readonly verdicts: VerdictChecker
  private readonly attempts: Operation[] = []
  private stops = false
  private burst = 0
  private resume: () => void = () => {}
  private readonly shards: Shards
  private readonly life: Life
  private readonly callers = new Map<string, Caller>()

  constructor(shards: Shards, judge: Judge, tag: string) {
    this.shards = shards
    this.life = new Life(shards.world.time, 'client')
    this.verdicts = new VerdictChecker(() => byNodes(shards.servers, slotOf(tag)), this.attempts)
    runTask(this.write(judge, tag))
  }

  hurry(): void {
    this.burst = BURST
    this.resume()
  }

  stop(): void {
    this.stops = true
    this.resume()
  }

  private *write(judge: Judge, tag: string): Task {
    const { manners, servers, world } = this.shards
    const { random } = world
    let server = this.shards.owner(tag)!
    let asked: Machine | null = null
    let [key, padding] = ['', '']
    while (!this.stops) {
      if (asked === null) padding = manners.padding()
      // Nothing could be appended behind the padding.
      if (asked === null) key = `{${tag}}${padding === '' ? random.below(2) : `large${padding.length}`}`
      const to: Machine = asked ?? (random.chance(0.1) ? random.pick(servers) : server)
      const [write, acknowledged] = judge.sending(key, to)
      const lines: string[] = [
        ...(asked === null ? [] : ['ASKING']),
        manners.phrase(`APPEND ${key} ${write.id},${padding}`),
      ]
      const { now } = world.time
      const reply: string = (yield* this.callerOf(to).ask(lines, TIMEOUT_MS))[lines.length - 1] ?? ''
      this.attempts.push(attemptAt(to, key, now, reply.startsWith(':')))
      const [, redirect, host] = /^-(MOVED|ASK) \d+ (.*):/.exec(reply) ?? []
      const named = servers.find(each => each.host === host)
      if (reply.startsWith(':')) {
        acknowledged()
        this.acknowledged++
        if (asked === null) server = to
      } else if (redirect !== 'ASK') server = named ?? random.pick(servers)
      if (/^-(MOVED|ASK|TRYAGAIN|CLUSTERDOWN|LOADING|OOM) /.test(reply)) write.outcome = 'refused'
      asked = redirect === 'ASK' ? (named ?? null) : null
      yield* this.pause(this.burst-- > 0 || asked !== null ? BURST_PAUSE_MS : PAUSE_MS)
    }
    for (const caller of this.callers.values()) caller.close()
    this.isStopped = true
  }

  private callerOf({ host }: Machine): Caller {
    if (this.callers.get(host)?.isClosed !== false) {
      this.callers.set(host, new Caller(this.shards.world.network, this.life, host, PORT))
    }
    return this.callers.get(host)!
  }

  private pause(mostMs: number): Task {
    return waitFor(done => {
      const timer = this.life.after(this.shards.world.random.between(1, mostMs), () => this.resume())
      this.resume = () => {
        this.resume = () => {}
        timer.cancel()
        done()
      }
    })
  }
}
