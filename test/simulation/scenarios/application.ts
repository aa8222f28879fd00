/*
 * A client that finds the primary through the sentinels, writes, and keeps a history. Each write appends its
 * ID to the journal, a string, in one transaction with a change of another key. So a server's journal shows
 * which writes it has, and in which order.
 */
import { runTask, type Task, waitFor } from '../../../server/scheduler/task.ts'
import type { Operation } from '../checkers/operation.ts'
import { attemptAt } from '../checkers/verdict.ts'
import { Caller } from '../world/caller.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import { SeededRandom } from '../world/random.ts'
import { SENTINEL_PORT } from '../world/sentinel-machine.ts'
import { type Appliance, SERVER_PORT } from './appliance.ts'

export interface Write {
  /** As it stands in a journal. */
  readonly id: string
  readonly server: Machine
  outcome: 'unknown' | 'refused' | 'acknowledged'
  /** What WAIT or WAITAOF has replied: replicas that have it, and files that have it synced. */
  replicas: number
  syncedLocally: boolean
  syncedReplicas: number
}

export function newWrite(id: string, server: Machine): Write {
  return { id, server, outcome: 'unknown', replicas: 0, syncedLocally: false, syncedReplicas: 0 }
}

export interface HistoryWatch {
  readonly attempts: Operation[]
  sending(write: Write): void
  /** The client has learned all that it ever will about the write. */
  ended(write: Write): void
}

const TIMEOUT_MS = 2500
const SENTINEL_TIMEOUT_MS = 300
const WAIT_MS = 300

/** Commands whose effect depends on the time, on chance, or on the database are the interesting ones. */
const CHANGES: ((key: number, value: string) => string[])[] = [
  (key, value) => [`SET string:${key} ${value}`],
  (key, value) => [`SET short:${key} ${value} PX ${200 + 400 * key}`],
  key => [`APPEND short:${key} x`],
  key => [`INCRBYFLOAT float:${key} 0.1`],
  (_, value) => [`RPUSH list ${value}`, 'LTRIM list -5 -1'],
  (key, value) => [`HSET hash f${key} ${value}`, `HPEXPIRE hash 700 FIELDS 1 f${key}`],
  (_, value) => [`SADD set ${value} ${value}b`, 'SPOP set'],
  (key, value) => [`ZINCRBY zset ${value.length} m${key}`],
  (_, value) => [`XADD stream MAXLEN 4 * f ${value}`],
  (key, value) => ['SELECT 1', `SET other:${key} ${value}`, 'SELECT 0'],
  (key, value) => [`SET large:${key % 2} ${value.repeat(400)}`],
  key => [`DEL string:${key} large:${key}`],
]

export class Application {
  /** It finishes its current write, and begins no other. */
  stopping = false
  stopped = false
  private readonly appliance: Appliance
  private readonly watch: HistoryWatch
  private readonly life: Life
  private readonly random: SeededRandom
  private count = 0

  constructor(appliance: Appliance, name: string, watch: HistoryWatch) {
    this.appliance = appliance
    this.watch = watch
    this.life = new Life(appliance.world.time, name)
    this.random = new SeededRandom(appliance.world.random.below(2 ** 31))
    runTask(this.run())
  }

  private *run(): Task {
    while (!this.stopping) {
      const server = yield* this.discover()
      if (server !== undefined) yield* this.use(server)
      yield* this.sleep(this.random.between(10, 200))
    }
    this.stopped = true
  }

  private *discover(): Task<Machine | undefined> {
    const { sentinels, servers, world } = this.appliance
    const caller = new Caller(world.network, this.life, this.random.pick(sentinels).host, SENTINEL_PORT)
    const [reply = ''] = yield* caller.ask(['SENTINEL GET-MASTER-ADDR-BY-NAME m'], SENTINEL_TIMEOUT_MS)
    caller.close()
    return servers.find(({ host }) => host === reply.split('\r\n')[2])
  }

  private *use(server: Machine): Task {
    const caller = new Caller(this.appliance.world.network, this.life, server.host, SERVER_PORT)
    const [role = ''] = yield* caller.ask(['ROLE'], TIMEOUT_MS)
    let works = role.includes('master')
    while (works && !this.stopping) {
      works = yield* this.write(caller, server)
      yield* this.sleep(this.random.between(1, this.random.pick([5, 300, 300])))
    }
    caller.close()
  }

  /** Returns whether the connection is of further use. */
  private *write(caller: Caller, server: Machine): Task<boolean> {
    const { random } = this
    const id = `${this.life.host}${this.count++};`
    const write = newWrite(id, server)
    const { manners } = this.appliance
    const padding = manners.padding()
    const changes =
      padding === '' ? random.pick(CHANGES)(random.below(4), id) : [`SET large:0 ${id}${padding}`]
    const lines = ['MULTI', manners.phrase(`APPEND journal ${id}`), ...changes, 'EXEC']
    const { now } = server.world.time
    this.watch.sending(write)
    const reply = (yield* caller.ask(lines, TIMEOUT_MS))[lines.length - 1]
    if (reply !== undefined) write.outcome = reply.startsWith('-') ? 'refused' : 'acknowledged'
    this.watch.attempts.push(attemptAt(server, 'journal', now, write.outcome === 'acknowledged'))
    if (write.outcome === 'acknowledged' && random.chance(0.25)) yield* this.wait(caller, write)
    this.watch.ended(write)
    return write.outcome === 'acknowledged' && !caller.isClosed
  }

  private *wait(caller: Caller, write: Write): Task {
    const { random, appliance } = this
    const wanted = random.between(1, appliance.servers.length - 1)
    const line = random.pick(['WAIT', 'WAIT', 'WAITAOF 0', 'WAITAOF 1'])
    const [reply = ''] = yield* caller.ask([`${line} ${wanted} ${WAIT_MS}`], TIMEOUT_MS)
    const numbers = [...reply.matchAll(/^:(\d+)/gm)].map(([, digits]) => Number(digits))
    write.replicas = numbers.at(-1) ?? 0
    if (numbers.length < 2) return
    write.syncedLocally = numbers[0] === 1
    write.syncedReplicas = write.replicas
  }

  private sleep(ms: number): Task {
    return waitFor(resume => this.life.after(ms, resume))
  }
}
