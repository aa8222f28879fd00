/**
 * The manager's part that moves a release with sentinels to the shards that the chart has put beside it
 * (docs/internals/growth.md). The job runs in the background. Other terms give the manager another pod, so a
 * job is never changed while it runs.
 */
import { hash } from 'node:crypto'
import { trim } from '../../../shared/bytes/ascii.ts'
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
/** These lines name keys and clients. So they become events, and stay out of the open port's findings. */
const TELLING = /^(note|blocker|unchecked|These|The history)/
const EVENTS_MAX = 20
const WHY = "The manager's events and its log say why."
const REFUSED =
  `The move to shards is refused. ${WHY} Mend that and upgrade the release again, or drop the move with ` +
  'cluster.enabled=false.'
const FAILED = `The move to shards has failed, and is tried again. ${WHY}`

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
  private hasSwitched = false
  private retry = { count: 0, at: 0 }

  constructor(env: NodeJS.ProcessEnv, shards: ShardKeeper, log: (text: string) => void) {
    const { watchSeconds, force, grown }: Terms = JSON.parse(required(env, 'HOLDFAST_GROWTH'))
    // The last is the Service, which also leads to the old servers.
    const seeds = grown.proxy.shards!.split(',').slice(0, -1)
    this.env = env
    this.shards = shards
    this.log = log
    this.grown = grown
    this.flags = {
      for: watchSeconds,
      force,
      isUnattended: true,
      isJudged: true,
      crossShardWrites: grown.proxy['cross-shard-writes'] === 'yes',
      pipelineOrder: grown.proxy['pipeline-order'] as GrowthRecord['order'],
      seeds: seeds.map(text => peerOf(text, 'HOLDFAST_GROWTH')),
      switched: () => (this.hasSwitched = true),
    }
  }

  async next(state: State, wish: Wish, { busSecret, problems }: Wanted): Promise<Next> {
    const { run } = this
    const { isAdmitted = false, isSwitched, refused } = state.growth ?? {}
    const digest = hash('sha256', JSON.stringify([wish, this.flags]))
    const same = { state, steps: [], waits: null }
    const noting = (changes: NonNullable<State['growth']>, steps: readonly string[]): Next => {
      const growth = { ...state.growth, refused: undefined, ...changes }
      return { ...same, state: { ...state, busSecret: busSecret!, growth }, steps: steps.map(inChartWords) }
    }
    if (busSecret === undefined) return { ...same, warning: problems.join(' ') }
    if (this.hasSwitched && !isSwitched) return noting({ isAdmitted: true, isSwitched: true }, [])
    if (refused === digest) return { ...same, warning: REFUSED }
    if (run === null && Date.now() < this.retry.at) return { ...same, warning: FAILED }
    if (run === null) return { ...same, waits: await this.begin(isAdmitted) }
    if (run.failure === undefined) return { ...same, waits: run.line }
    this.run = null
    const told = run.told.slice(0, EVENTS_MAX)
    if (run.failure === null && isAdmitted) return { ...same, ...this.moved(state, wish, told) }
    if (run.failure === null)
      return noting({ isAdmitted: true }, [...told, 'The shards start, and the release moves to them.'])
    // The shards stop again, so that other changes can go on.
    if (run.failure instanceof Refusal && !isSwitched)
      return noting({ isAdmitted: false, refused: digest }, [...told, run.failure.message])
    this.log(run.failure.message)
    const pauseMs = Math.min(RETRY_MS.most, RETRY_MS.first * 2 ** this.retry.count)
    this.retry = { count: this.retry.count + 1, at: Date.now() + pauseMs }
    return { ...same, warning: FAILED }
  }

  /** Returns what it does, or waits for. */
  private async begin(isAdmitted: boolean): Promise<string> {
    const { env, flags, shards } = this
    const hasMoved = await operate(releaseTarget(env), {}, lookAtOld).then(
      ({ record }) => record?.stage === 'moved',
      // The job says so too, and that is kept.
      error => (error instanceof Refusal ? false : Promise.reject(error)),
    )
    this.hasSwitched ||= hasMoved
    if (!isAdmitted && hasMoved) return 'The move has switched.'
    if (!isAdmitted)
      return this.start('The applications are being watched.', from => expectMovable(from, flags))
    // The shards may begin empty only while the old servers have all data.
    shards.isNew = !hasMoved && shards.pending !== null
    if (shards.isNew) return shards.pending!
    return this.start('The data is being copied to the shards.', from =>
      operate(targetOf(env, flags.seeds!), from.options, to => growToShards(from, to, flags)),
    )
  }

  private start(line: string, work: (from: Operation) => Promise<void>): string {
    const run: Run = { line, told: [] }
    const warn = (text: string): void => {
      this.log(text)
      if (TELLING.test(text)) run.told.push(text)
    }
    const tell = (text: string): void => {
      warn(text)
      if (!TELLING.test(text)) run.line = `${line} ${trim(text)}`
    }
    const options: OperationOptions = { title: 'cluster adopt', tell, warn, gaveUp: lack => lack }
    this.run = run
    operate(releaseTarget(this.env), options, work).then(
      () => (run.failure = null),
      error => (run.failure = asMistake(error)),
    )
    return line
  }

  /** @param told says so if the former volumes are still needed */
  private moved(state: State, { fixed, former }: Wish, told: string[]): Pick<Next, 'state' | 'steps'> {
    const claims = Object.entries(former!.servers).flatMap(([set, size]) =>
      Array.from({ length: size }, (_, n) => `data-${set}-${n}`),
    )
    const removal = kubectl(ownRelease()!, `delete pvc --ignore-not-found ${claims.join(' ')}`)
    const advice = told.join(' ') || `When the former servers have stopped, you may run "${removal}".`
    return {
      state: { ...state, fixed, growth: undefined, grown: this.grown },
      steps: [`The shards serve the URL now. ${advice}`],
    }
  }
}

function inChartWords(text: string): string {
  return spelled(text)
    .replaceAll('--force', 'cluster.growth.force=true')
    .replaceAll("give the proxy 'cross-shard-writes yes'", 'set proxy.crossShardWrites=true')
}
