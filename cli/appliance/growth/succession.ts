/*
 * The supervisor's part in a growth to shards. It runs the nodes under a second supervisor. When the job has
 * ended, in whatever way, the old primary's record decides which of the two goes on.
 */
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { sleep } from '../../core/io/ports.ts'
import { commandLine } from '../../core/io/processes.ts'
import type { Layout } from '../../core/local/layout.ts'
import { USUAL, type Words } from '../../core/local/wording.ts'
import { type Operation, operate } from '../../core/operation/operation.ts'
import { refuseAborted } from '../../core/operation/patience.ts'
import { count } from '../../core/output/output.ts'
import { completeGrowth, dropGrowth } from '../../jobs/growth/growth.ts'
import { POLL_MS } from '../attention.ts'
import { holdsCache } from '../cache.ts'
import { stopOrphans } from '../down.ts'
import { Startup } from '../startup.ts'
import type { Supervisor } from '../supervisor.ts'
import { becomeCluster, layoutOf, putFormerAside, removeNodes, writeNodes } from './node-files.ts'
import { type Wish, WishFiles } from './wish.ts'

const AGAIN_MS = 1000

export class Succession {
  /** That of the shards. */
  startup: Startup | null = null
  private heir: Supervisor | null = null
  private readonly old: Supervisor
  private readonly wish: Wish
  private readonly plan: Layout
  private readonly words: Words
  private readonly supervise: (plan: Layout) => Supervisor

  constructor(old: Supervisor, wish: Wish, words: Words, supervise: Succession['supervise']) {
    this.old = old
    this.wish = wish
    this.plan = layoutOf(wish, old.plan.dataDirectory)
    this.words = words
    this.supervise = supervise
  }

  /**
   * @param isLeftOver the wish is older than this run
   * @returns the supervisor that goes on
   * @throws Mistake if the supervisor stops, or the nodes fail after the switch
   */
  async run(isLeftOver: boolean): Promise<Supervisor> {
    const { old, plan, wish } = this
    if (!isLeftOver) await this.serveJob()
    if ((await this.insist(old, dropGrowth)) !== 'moved') {
      await this.heir?.stop()
      await removeNodes(plan)
      old.tell('the move to shards is dropped')
      return old
    }
    becomeCluster(plan, wish)
    const heir = this.heir ?? (await this.startNodes())
    await this.insist(old, from => this.operate(heir, to => completeGrowth(from, to)))
    old.handProxyTo(heir)
    await old.stop()
    await putFormerAside(plan.dataDirectory)
    heir.tell(`the appliance has ${count(plan.shards, 'shard')} now`)
    return heir
  }

  private async serveJob(): Promise<void> {
    const { old, plan, wish } = this
    const files = new WishFiles(plan.dataDirectory)
    old.tell(`starting ${count(plan.shards, 'shard')} beside the servers`)
    const start = async (): Promise<Supervisor> => {
      writeNodes(plan, old.plan, wish)
      return this.startNodes()
    }
    const started = await attempt(start())
    if (started instanceof Mistake) files.note('failure', started.message)
    else files.note('ready', 'yes')
    for (; files.read('ended') === undefined && commandLine(wish.pid) !== ''; await sleep(POLL_MS))
      refuseAborted(old.signal)
  }

  private async startNodes(): Promise<Supervisor> {
    const { old, plan, wish, words } = this
    await stopOrphans(plan.nodes)
    refuseAborted(old.signal)
    const heir = (this.heir = this.supervise(plan))
    const cache = holdsCache(plan)
    const settings = { ...USUAL, ...wish, data: plan.dataDirectory }
    const wishes = { settings, words, cache, startsEmpty: cache, resizes: false }
    this.startup = new Startup(heir, { ...wishes, proxy: undefined, formerProxyPort: undefined })
    await this.startup.run()
    void heir.watch()
    return heir
  }

  private async insist<T>(supervisor: Supervisor, job: (op: Operation) => Promise<T>): Promise<T> {
    for (let told = ''; ; await sleep(AGAIN_MS)) {
      const result = await attempt(this.operate(supervisor, job))
      if (!(result instanceof Mistake)) return result
      refuseAborted(supervisor.signal)
      if (result.message !== told) supervisor.tell(`the move to shards is not settled yet. ${result.message}`)
      told = result.message
    }
  }

  private operate<T>({ connections, signal }: Supervisor, job: (op: Operation) => Promise<T>): Promise<T> {
    return operate(connections.pool.target, { signal }, job)
  }
}
