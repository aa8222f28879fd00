/* The supervisors of one run of `holdfast up`: one, and a second while the appliance grows to shards. */
import { spawn } from 'node:child_process'
import { sleep } from '../../core/io/ports.ts'
import type { Layout } from '../../core/local/layout.ts'
import type { Words } from '../../core/local/wording.ts'
import type { Startup } from '../startup.ts'
import { Supervisor } from '../supervisor.ts'
import { WishFiles } from './wish.ts'

const LOOK_MS = 500

export class Supervisors {
  readonly first: Supervisor
  private readonly all: Supervisor[] = []
  private readonly logins: ConstructorParameters<typeof Supervisor>[1]
  private readonly files: WishFiles
  /** The process of a wish that is older than this run. */
  private readonly formerPid: number | undefined
  private readonly ending = new AbortController()

  constructor(plan: Layout, logins: Supervisors['logins']) {
    this.logins = logins
    this.files = new WishFiles(plan.dataDirectory)
    this.formerPid = this.files.wish?.pid
    this.first = this.add(plan)
  }

  get hasShards(): boolean {
    return this.all.some(({ plan, signal }) => plan.shards > 0 && !signal.aborted)
  }

  private add(plan: Layout): Supervisor {
    this.all.push(new Supervisor(plan, this.logins))
    return this.all.at(-1)!
  }

  /** Runs this command a second time, which then finds the appliance running, and asks it to grow. */
  askForShards(): void {
    const words = [...process.execArgv, ...process.argv.slice(1)]
    spawn(process.execPath, words, { stdio: 'inherit', signal: this.ending.signal }).on('error', () => {})
  }

  /**
   * Returns after `stop`.
   * @param greet is called when it is known which deployment serves, and again after a growth
   * @throws Mistake if the shards fail to start after the switch
   */
  async watch(words: Words, greet: (heir?: Supervisor, startup?: Startup) => void): Promise<void> {
    const { ending, files, first, formerPid } = this
    void first.watch()
    if (formerPid === undefined) greet()
    else first.tell('settling the move to shards that an earlier run has begun')
    for (; first.plan.shards === 0 && !ending.signal.aborted; await sleep(LOOK_MS)) {
      const { wish } = files
      if (wish === null) continue
      const { Succession } = await import('./succession.ts')
      const succession = new Succession(first, wish, words, plan => this.add(plan))
      const next = await succession.run(wish.pid === formerPid)
      if (next !== first) {
        greet(next, succession.startup!)
        break
      }
      if (wish.pid === formerPid) greet()
    }
    if (!ending.signal.aborted) await new Promise(resolve => ending.signal.addEventListener('abort', resolve))
  }

  /** The first has the proxy, as long as it runs. */
  async stop(): Promise<void> {
    this.ending.abort()
    for (const supervisor of this.all) await supervisor.stop()
  }
}
