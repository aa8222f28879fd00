/* An operator who moves the slot of one key with SETSLOT and MIGRATE, and repeats each step until it succeeds. */
import { runTask, type Task, waitFor } from '../../../server/node/scheduler/task.ts'
import { idOf, PORT, slotOf } from '../cluster/shards.ts'
import { Caller } from '../world/caller.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import type { QuorumShards } from './quorum-shards.ts'

const TIMEOUT_MS = 1000
const RETRY_MS = 100

export class KeyMover {
  isDone = false
  /** A RESTORE that is still on its way would overwrite later writes, so REPLACE waits for a calm network. */
  mayReplace = false
  private readonly shards: QuorumShards
  private readonly life: Life
  private readonly pauseMs: number

  /** `pauseMs`: the longest time between two steps. */
  constructor(shards: QuorumShards, key: string, from: number, to: number, pauseMs: number) {
    this.shards = shards
    this.life = new Life(shards.world.time, 'operator')
    this.pauseMs = pauseMs
    runTask(this.move(key, from, to))
  }

  private *move(key: string, from: number, to: number): Task {
    const set = (how: string) => (other: Machine) => `CLUSTER SETSLOT ${slotOf(key)} ${how} ${idOf(other)}`
    const migrate = ({ host }: Machine): string =>
      `MIGRATE ${host} ${PORT} ${key} 0 ${TIMEOUT_MS / 2}${this.mayReplace ? ' REPLACE' : ''}`
    yield* this.insist(to, from, set('IMPORTING'))
    yield* this.insist(from, to, set('MIGRATING'))
    yield* this.insist(from, to, migrate)
    yield* this.insist(to, to, set('NODE'))
    yield* this.insist(from, to, set('NODE'))
    this.isDone = true
  }

  /** Sends the leader of a shard a request about the leader of another. */
  private *insist(shard: number, about: number, lineFor: (other: Machine) => string): Task {
    const { life, shards } = this
    const { world } = shards
    for (let reply = ''; !reply.startsWith('+'); ) {
      const [server, other] = [shards.leaderOf(shard), shards.leaderOf(about)]
      if (server !== undefined && other !== undefined) {
        const caller = new Caller(world.network, life, server.host, PORT)
        const line = lineFor(other)
        reply = (yield* caller.ask([line], TIMEOUT_MS))[0] ?? 'no reply'
        caller.close()
        world.note('operator', `${server.host} ${line}: ${reply}`)
      }
      const ms = reply.startsWith('+') ? world.random.between(1, this.pauseMs) : RETRY_MS
      yield* waitFor(resume => life.after(ms, resume))
    }
  }
}
