/* Clients at the URL that know what each reply must be. Only the death of their proxy excuses a doubt. */
import { runTask, type Task, waitFor } from '../../../server/scheduler/task.ts'
import { Violation } from '../checkers/violation.ts'
import { Caller } from '../world/caller.ts'
import type { VirtualClient } from '../world/client.ts'
import { Life } from '../world/life.ts'
import type { ProxyMachine } from '../world/proxy-machine.ts'
import type { Scene } from './scene.ts'

const PATIENCE_MS = 120_000
const SCRIPT = 'return(redis.call("incr",KEYS[1]))'

/** The last reply of each has the number of times that it has run. */
const COUNTERS: ((key: string) => string[])[] = [
  key => [`INCR ${key}`],
  key => [`SET ${key}:brief 1 PX 40`, `RPUSH ${key} x`],
  key => [`EVAL ${SCRIPT} 1 ${key}`],
  key => ['SELECT 1', 'MULTI', `SET ${key}:other 1`, `INCR ${key}`, 'EXEC'],
  key => ['SELECT 2', `RPUSH ${key}:jobs x`, `BLMOVE ${key}:jobs ${key} LEFT LEFT 10`, `LLEN ${key}`],
]

export class Applications {
  acknowledged = 0
  violation: Violation | null = null
  /** The longest wait for a reply. */
  slowestMs = 0
  isEnding = false
  running = 0
  private published = 0
  private readonly scene: Scene
  private readonly life: Life
  private readonly listeners: { client: VirtualClient; proxy: ProxyMachine; node: unknown }[]

  constructor(scene: Scene) {
    this.scene = scene
    this.life = new Life(scene.world.time, 'client')
    this.listeners = scene.proxies.map((proxy, at) => {
      const client = scene.connect([at === 0 ? 'SUBSCRIBE news' : 'PSUBSCRIBE n*'], at)
      return { client, proxy, node: proxy.node }
    })
    for (const [at, proxy] of scene.proxies.entries())
      for (const [kind, requests] of COUNTERS.entries())
        this.start(this.count(proxy, requests(`c${at}${kind}`)))
    this.start(this.publish(scene.proxies[0]))
  }

  private start(task: Task): void {
    const counted = function* (this: Applications): Task {
      this.running++
      yield* task
      this.running--
    }
    runTask(counted.call(this))
  }

  private fail(rule: string, text: string): void {
    this.violation ??= new Violation(rule, text)
    this.isEnding = true
  }

  /** Asks until the end, and once more. `heard` gets null after a request whose proxy has died. */
  private *repeat(proxy: ProxyMachine, next: () => string[], heard: (reply: string | null) => void): Task {
    const { network, random, time } = this.scene.world
    let [caller, node] = [null as Caller | null, proxy.node]
    for (let isLast = false; !isLast;) {
      yield* waitFor(resume => void this.life.after(random.between(1, 200), resume))
      if (!proxy.isRunning) continue
      isLast = this.isEnding
      const isAfterDeath = node !== proxy.node
      if (caller === null || isAfterDeath) caller = new Caller(network, this.life, proxy.host, 6379)
      node = proxy.node
      const [lines, beganMs] = [next(), time.now]
      const replies = yield* caller.ask(lines, PATIENCE_MS)
      this.slowestMs = Math.max(this.slowestMs, time.now - beganMs)
      const isClosed = replies.length < lines.length
      // The proxy's successor takes the request for a resend of the last one.
      if (isAfterDeath && replies.some(reply => reply.includes('an equal one has run'))) replies.length = 0
      if (replies.some(reply => reply.startsWith('-'))) return this.fail('no errors', `${lines}: ${replies}`)
      if (isClosed && proxy.isRunning && proxy.node === node)
        return this.fail(
          'connections stay',
          `${lines}: ${[...proxy.reasons.values()].filter(why => why !== 'client')}`,
        )
      const isWhole = replies.length === lines.length
      if (isWhole) this.acknowledged++
      heard(isWhole ? replies.at(-1)! : null)
    }
    caller?.close()
  }

  private count(proxy: ProxyMachine, lines: string[]): Task {
    let [last, doubts] = [0, 0]
    return this.repeat(
      proxy,
      () => lines,
      reply => {
        if (reply === null) return void doubts++
        const now = Number(/\d+$/.exec(reply)?.[0])
        if (!(now > last && now <= last + 1 + doubts))
          this.fail('each write once', `${lines}: ${now} after ${last}`)
        // A request of a dead proxy may still be under way.
        doubts -= now - last - 1
        last = now
      },
    )
  }

  private publish(proxy: ProxyMachine): Task {
    return this.repeat(
      proxy,
      () => [`PUBLISH news ${this.published + 1}`],
      reply => void (reply === null ? this.listeners.splice(0) : this.published++),
    )
  }

  /** After the end. */
  checkMessages(): void {
    for (const { client, node, proxy } of this.listeners) {
      if (proxy.node !== node) continue
      const numbers = client.replies.map(message => Number(/\d+$/.exec(message)?.[0]))
      const odd = numbers.findIndex((n, at) => n !== at + 1)
      if (client.isClosed) this.fail('connections stay', `a subscriber at ${proxy.host} is closed`)
      if (odd >= 0 || numbers.length !== this.published)
        this.fail(
          'each message once',
          `${numbers.length} of ${this.published}; ${numbers[odd]} at ${odd + 1}`,
        )
    }
  }
}
