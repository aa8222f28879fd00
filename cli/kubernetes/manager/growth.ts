/**
 * The manager's part that moves a release with sentinels to the shards that the chart has put beside it
 * (docs/internals/growth.md). The job runs in the background. Other terms give the manager another pod, so a
 * job is never changed while it runs.
 */
import { hash } from 'node:crypto'
import type { Growth as GrowthRecord } from '../../../shared/resp/proxy-growth.ts'
import { asMistake } from '../../core/errors/mistake.ts'
import { type Operation, type OperationOptions, operate } from '../../core/operation/operation.ts'
import { Refusal } from '../../core/operation/refusal.ts'
import { spelled } from '../../core/output/hints.ts'
import { kubectl } from '../../core/pod/chart-ways.ts'
import { ownRelease } from '../../core/pod/release.ts'
import { expectMovable, type GrowthFlags, growToShards } from '../../jobs/growth/growth.ts'
import { lookAtOld } from '../../jobs/growth/sides.ts'
import { releaseTarget, targetOf } from '../access.ts'
import type { ShardKeeper } from '../cluster/shard-keeper.ts'
import { peerOf, required } from '../pod.ts'
import type { State } from '../state/state.ts'
import type { Next } from './next-state.ts'
import type { Wanted } from './sources.ts'
import type { Wish } from './wish.ts'

/** After a failure that may pass. Each try costs the primary a snapshot, so it doubles. */
const RETRY_MS = { first: 10_000, most: 1_800_000 }
const FINDINGS_MAX = 3
const WAYS = 'Then upgrade the release again, or drop the move with cluster.enabled=false.'

/** The variable HOLDFAST_GROWTH. */
interface Terms {
  readonly watchSeconds: number
  readonly force: boolean
  readonly grown: NonNullable<State['grown']>
}

interface Run {
  /** What it is doing. */
  line: string
  /** What the user must hear. */
  readonly told: string[]
  /** Missing while it runs, and null if it has succeeded. */
  failure?: Error | null
}

export class Growth {
  readonly grown: Terms['grown']
  private readonly env: NodeJS.ProcessEnv
  private readonly shards: ShardKeeper
  private readonly log: (text: string) => void
  private readonly flags: GrowthFlags
  private run: Run | null = null
  /** A move that was refused, or that another manager has begun, watches the applications again. */
  private isJudged = false
  private failure: { text: string; count: number; retryAt: number } | null = null

  constructor(env: NodeJS.ProcessEnv, shards: ShardKeeper, log: (text: string) => void) {
    const { watchSeconds, force, grown }: Terms = JSON.parse(required(env, 'HOLDFAST_GROWTH'))
    this.env = env
    this.shards = shards
    this.log = log
    this.grown = grown
    this.flags = {
      for: watchSeconds,
      force,
      isUnattended: true,
      crossShardWrites: grown.proxy['cross-shard-writes'] === 'yes',
      pipelineOrder: grown.proxy['pipeline-order'] as GrowthRecord['order'],
      // The last is the Service, which also leads to the old servers.
      seeds: grown.proxy
        .shards!.split(',')
        .slice(0, -1)
        .map(text => peerOf(text, 'HOLDFAST_GROWTH')),
    }
  }

  async next(state: State, wish: Wish, { busSecret, problems }: Wanted): Promise<Next> {
    const { run, failure, flags } = this
    const { isAdmitted = false, refusal } = state.growth ?? {}
    const digest = hash('sha256', JSON.stringify([wish, flags]))
    const same = { state, steps: [], waits: null }
    if (busSecret === undefined) return { ...same, warning: problems.join(' ') }
    if (refusal?.wish === digest) return { ...same, warning: refusal.text }
    if (run === null) {
      if (failure !== null && Date.now() < failure.retryAt) return { ...same, warning: failure.text }
      return { ...same, waits: await (isAdmitted ? this.move() : this.judge()) }
    }
    if (run.failure === undefined) return { ...same, waits: run.line }
    this.run = null
    if (run.failure === null) {
      this.failure = null
      this.isJudged = true
      return { ...same, ...(isAdmitted ? this.moved(state, wish) : admitted({ ...state, busSecret }, run)) }
    }
    const text = inChartWords([
      'The move to shards has stopped.',
      ...run.told.slice(0, FINDINGS_MAX),
      run.failure.message,
    ])
    if (run.failure instanceof Refusal) {
      this.isJudged = false
      const growth = { ...state.growth, isAdmitted, refusal: { wish: digest, text: `${text} ${WAYS}` } }
      return { ...same, state: { ...state, growth }, warning: growth.refusal.text }
    }
    const count = (failure?.count ?? 0) + 1
    const retryAt = Date.now() + Math.min(RETRY_MS.most, RETRY_MS.first * 2 ** (count - 1))
    this.failure = { text: `${text} It is tried again.`, count, retryAt }
    return { ...same, warning: this.failure.text }
  }

  private judge(): string {
    return this.start('The applications are being watched.', from => expectMovable(from, this.flags))
  }

  /** The shards may begin empty only while the old servers have all data. */
  private async move(): Promise<string> {
    const { env, flags, isJudged, shards } = this
    const { record } = await operate(releaseTarget(env), {}, lookAtOld)
    shards.isNew = record?.stage !== 'moved'
    if (shards.isNew && shards.pending !== null) return shards.pending
    shards.isNew = false
    return this.start('The data is being copied to the shards.', from =>
      operate(targetOf(env, flags.seeds!), from.options, to =>
        growToShards(from, to, { ...flags, isJudged }),
      ),
    )
  }

  private start(line: string, work: (from: Operation) => Promise<void>): string {
    const run: Run = { line, told: [] }
    const tell = (text: string): void => {
      this.log(text)
      if (/^(note|blocker|unchecked|These)/.test(text)) run.told.push(text)
      run.line = `${line} ${text.trim()}`
    }
    const warn = (text: string): void => {
      this.log(text)
      if (/^(blocker|unchecked)/.test(text)) run.told.push(text)
    }
    const options: OperationOptions = { title: 'cluster adopt', tell, warn, gaveUp: lack => lack }
    this.run = run
    operate(releaseTarget(this.env), options, work).then(
      () => (run.failure = null),
      error => (run.failure = asMistake(error)),
    )
    return line
  }

  private moved(state: State, { fixed, former }: Wish): Pick<Next, 'state' | 'steps'> {
    const claims = Object.entries(former!.servers).flatMap(([set, size]) =>
      Array.from({ length: size }, (_, n) => `data-${set}-${n}`),
    )
    const removal = kubectl(ownRelease()!, `delete pvc --ignore-not-found ${claims.join(' ')}`)
    return {
      state: { ...state, fixed, growth: undefined, grown: this.grown },
      steps: [
        `The shards serve the URL now. When the former servers have stopped, you may run "${removal}".`,
      ],
    }
  }
}

function admitted(state: State, { told }: Run): Pick<Next, 'state' | 'steps'> {
  const growth = { ...state.growth, isAdmitted: true, refusal: undefined }
  return { state: { ...state, growth }, steps: [...told, 'The shards start, and the release moves to them.'] }
}

function inChartWords(sentences: readonly string[]): string {
  return spelled(sentences.join(' '))
    .replaceAll('--force', 'cluster.growth.force=true')
    .replaceAll("give the proxy 'cross-shard-writes yes'", 'set proxy.crossShardWrites=true')
}
