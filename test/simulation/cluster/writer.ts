/*
 * A cluster client that keeps adding new members to one set: it follows MOVED, and tries any node after an
 * error.
 */
import { runTask, type Task, waitFor } from '../../../server/scheduler/task.ts'
import { Caller } from '../world/caller.ts'
import { Life } from '../world/life.ts'
import { PORT, type Shards } from './shards.ts'

const TIMEOUT_MS = 1000

export class Writer {
  readonly key: string
  readonly acknowledged: string[] = []
  isStopped = false
  private stops = false

  /** `pauseMs`: the longest time between two requests. */
  constructor(shards: Shards, key: string, pauseMs: number) {
    this.key = key
    runTask(this.write(shards, pauseMs))
  }

  stop(): void {
    this.stops = true
  }

  /** The acknowledged members that are not in the reply to SMEMBERS. */
  missingFrom(reply: string): string[] {
    const members = new Set(reply.split('\r\n'))
    return this.acknowledged.filter(member => !members.has(member))
  }

  private *write({ world, servers }: Shards, pauseMs: number): Task {
    const life = new Life(world.time, 'client')
    let caller = new Caller(world.network, life, servers[0]!.host, PORT)
    for (let n = 0; !this.stops; n++) {
      const [reply = ''] = yield* caller.ask([`SADD ${this.key} m${n}`], TIMEOUT_MS)
      const moved = /^-MOVED \d+ (.*):/.exec(reply)?.[1]
      if (reply === ':1') this.acknowledged.push(`m${n}`)
      else {
        caller.close()
        caller = new Caller(world.network, life, moved ?? world.random.pick(servers).host, PORT)
      }
      yield* waitFor(resume => life.after(world.random.between(1, pauseMs), resume))
    }
    caller.close()
    this.isStopped = true
  }
}
