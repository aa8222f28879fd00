/**
 * The manager's part that takes a release to what its values and Secrets ask for. It keeps what it has
 * reached in the state, and nothing else of weight, so it may be killed at any moment.
 */
import { sleep } from '../../core/io/ports.ts'
import type { Finding } from '../../core/pod/findings.ts'
import { Api, nullIfMissing } from '../api.ts'
import { Roster } from '../members/roster.ts'
import { required } from '../pod.ts'
import type { Secret } from '../secrets.ts'
import { putInForce } from '../state/in-force.ts'
import { steadied } from '../state/memory.ts'
import {
  changeOfFixed,
  FORMAT,
  hasShards,
  isState,
  readFound,
  readState,
  STATE_KEY,
  type State,
  VOLUME_KEY,
} from '../state/state.ts'
import { DroppedShards } from './dropped-shards.ts'
import { firstState, pastOf } from './first-state.ts'
import type { Growth } from './growth.ts'
import type { Sight } from './inspector.ts'
import { type Next, nextState, refusalsOf } from './next-state.ts'
import type { Observer } from './observer.ts'
import { OwnSecrets } from './own-secrets.ts'
import { Replacements, sizeFor } from './replacements.ts'
import { Rotation } from './rotation.ts'
import { lackOfNames, Sources, type Wanted } from './sources.ts'
import type { Wish } from './wish.ts'
import { lateText, listWorkloads, ofMode, type Workloads, workloadsOf } from './workloads.ts'

const PAUSE_MS = { working: 0, waiting: 1000, resting: 3000 }
const SHRINK_MS = 2000
/** A step that fails for this long is worth a warning. Most wait only for a pod. */
const BLOCKED_MS = 60_000
/** Longer than a new pod waits to be found. */
const STALLED_MS = 120_000

const OF_SHARDS = 'The volumes are those of a release that has moved to shards. Set cluster.enabled=true.'
const OF_SENTINELS =
  'The volumes are those of an unfinished move to shards. Go on with cluster.growth.enabled=true, ' +
  'and remove that value when the release has moved.'

/** What a round has read. `isMarked`: the release is marked as founded. */
interface Round extends Sight {
  readonly secret: Secret
  readonly state: State
  readonly isMarked: boolean
}

export class Reconciler {
  /** What is left to do, or what that waits for; null if nothing. */
  pending: string | null = 'The manager is starting.'
  /** Whether the environment has the logins of the release. */
  hasState = false
  /** Whether the release has shards whose pods run. */
  keepsShards = false
  /** The sizes of the servers' StatefulSets in the values. */
  wantedSizes: Wish['servers'] = {}
  /** The changes that it cannot carry out. */
  findings: readonly Finding[] = []
  sight: Sight | null = null
  /** Why the last round could not read the release, if that will not pass by itself. */
  refusal: string | null = null
  private readonly env: NodeJS.ProcessEnv
  private readonly log: (text: string) => void
  private readonly namespace: string
  private readonly api: Api
  private readonly secrets: OwnSecrets
  private readonly sources: Sources
  private readonly observer: Observer
  private readonly tell: (text: string) => Promise<void>
  private readonly rotation: Rotation
  private readonly replacements: Replacements
  private readonly dropped: DroppedShards
  private readonly growth: Growth | null
  private seen = { picture: '', since: 0 }
  /** When the first server said what its volume has. */
  private heardAt: number | null = null
  private failingSince: number | null = null
  private warnings: readonly string[] = []
  /** A warning that leaves the manager ready. */
  private notice: string | null = null

  constructor(
    env: NodeJS.ProcessEnv,
    log: (text: string) => void,
    observer: Observer,
    growth: Growth | null,
    tell: (text: string) => Promise<void>,
  ) {
    const name = required(env, 'HOLDFAST_FULLNAME')
    this.env = env
    this.log = log
    this.namespace = required(env, 'POD_NAMESPACE')
    this.api = new Api(env)
    this.secrets = new OwnSecrets(env, this.api, tell)
    this.sources = new Sources(this.secrets, name, this.namespace)
    this.observer = observer
    this.tell = tell
    this.rotation = new Rotation(env)
    this.replacements = new Replacements(env, this.api, tell)
    this.dropped = new DroppedShards(env, this.api)
    this.growth = growth
  }

  /** Returns the pause before the next one. */
  async round(): Promise<number> {
    const before = this.pending
    let refusal: string | null = null
    const pauseMs = await this.act().catch(({ message }: Error) => {
      if (/\b40[13] |^There is no ConfigMap/.test(message)) refusal = message
      return this.wait(message)
    })
    this.refusal = refusal
    if (this.pending !== before)
      this.log(this.pending ? `Waiting: ${this.pending}` : 'The values are in force.')
    const texts = [...this.warnings, this.notice ?? []].flat()
    this.findings = texts.map(text => ({ reason: 'ChangeBlocked', severity: 'warning', text }))
    return pauseMs
  }

  private wait(why: string | null): number {
    this.pending = why
    return why === null ? PAUSE_MS.resting : PAUSE_MS.waiting
  }

  private async act(): Promise<number> {
    const { data, mark } = await new Roster(this.env).read()
    if (!data?.wish) return this.wait(`The ConfigMap ${this.env.HOLDFAST_ROSTER} has no wish.`)
    const wish: Wish = JSON.parse(data.wish)
    this.secrets.follows(wish)
    const listed = await listWorkloads(this.api, this.namespace, wish)
    const workloads = workloadsOf(listed, wish)
    if (!this.hasState) this.sight = { wish, workloads, state: null }
    const secret = await this.secrets.read(required(this.env, 'HOLDFAST_STATE'))
    if (secret === null) return this.wait(`The Secret ${this.env.HOLDFAST_STATE} does not exist.`)
    if (!secret.data[STATE_KEY]) return this.begin(wish, secret, workloads)
    const state = this.stateIn(secret)
    this.heardAt = null
    putInForce(this.env, state)
    this.hasState = true
    this.keepsShards = hasShards(state) || state.growth?.isAdmitted === true
    this.wantedSizes = wish.servers
    const inForce = hasShards(state) ? wish : (wish.former ?? wish)
    const own = { ...workloadsOf(ofMode(listed, hasShards(state)), inForce), lives: workloads.lives }
    const round = { secret, state, wish: inForce, workloads: own, isMarked: mark === 'set' }
    this.sight = round
    if (wish.former === undefined) {
      // A manager that has been given a move may still be at it.
      const mayDrop = !hasShards(state) && !hasShards(wish) && this.growth === null
      const dropped = mayDrop && state.stage === 'serving' ? await this.dropped.next(state, listed) : null
      return dropped ? this.take(round, dropped) : this.follow(round, async () => this.wait(null))
    }
    if (hasShards(state)) {
      const left = await this.replacements.stopFormer(wish, workloads)
      return this.follow(round, async () => this.wait(left))
    }
    // Other changes come first, but wait from the start of the shards until the move has ended.
    return this.keepsShards ? this.grow(round, wish) : this.follow(round, () => this.grow(round, wish))
  }

  private async grow(round: Round, wish: Wish): Promise<number> {
    if (this.growth === null) return this.wait('The manager is being replaced.')
    const wanted = await this.sources.read(wish, round.state)
    return this.take(round, await this.growth.next(round.state, wish, wanted))
  }

  private async take({ secret, state }: Round, next: Next): Promise<number> {
    this.warnings = next.warning ? [next.warning] : []
    if (!(await this.write(secret, state, next.state))) return this.wait(next.warning ?? next.waits)
    for (const step of next.steps) await this.tell(step)
    return PAUSE_MS.working
  }

  /** @param rest is called when the wish is in force */
  private async follow(round: Round, rest: () => Promise<number>): Promise<number> {
    const { secret, state, wish, workloads, isMarked } = round
    const wanted = await this.sources.read(wish, state)
    const isBound = await this.secrets.bind(wish, state, isComplete(state, workloads))
    this.notice = wanted.certificate ? lackOfNames(wish.tls, wanted.certificate) : null
    const isServing = state.stage === 'serving'
    this.warnings = [...(isServing ? refusalsOf(state, wish) : []), ...wanted.problems]
    if (isServing && changeOfFixed(state, wish.fixed) !== null) return this.wait(this.warnings[0]!)
    const isStalled = this.isStalled(workloads)
    // A standby is founded before it is paired, and serves nobody until then.
    const isFounded = isMarked && !wish.bringsData
    const hasServed = state.awaitsRestore
      ? await this.isRestored(wish)
      : isFounded || hasReady(workloads, 'server')
    if (!isServing) await this.replacements.keepSizes(state, wish, workloads, 0)
    const next = isServing
      ? await this.advance(state, wish, wanted, workloads, isStalled)
      : beforeServing(state, wish, wanted, hasServed)
    const grown = hasShards(next.state) ? (this.growth?.grown ?? state.grown) : undefined
    if (await this.write(secret, state, { ...next.state, isRendered: wish.revision === 0, grown })) {
      for (const step of next.steps) await this.tell(step)
      return PAUSE_MS.working
    }
    await this.replacements.retryProxies(workloads)
    if (isServing) await this.replacements.evictOne(state, wish, workloads, isStalled)
    const shrinking = state.isScaledUp ? 'The sync set has yet to shrink.' : null
    // With `OnDelete` no rollout is under way.
    const rollout = wish.evicted.includes('server') ? workloads.rollout : null
    const proxies = workloads.sets.find(set => set.kind === 'deployment' && state.modes.proxy && !set.isDone)
    const last = proxies
      ? lateText(proxies.name)
      : isBound
        ? null
        : `The Secret ${wish.binding} is yet to be made.`
    const why = this.warnings[0] ?? shrinking ?? next.waits ?? rollout ?? last
    return why === null ? rest() : this.wait(why)
  }

  /** One that cannot be read stops the manager, and stays as it is. */
  private stateIn({ name, data }: Secret): State {
    try {
      return readState(data[STATE_KEY]!, `The Secret ${name}`)
    } catch (error) {
      this.warnings = [(error as Error).message]
      throw error
    }
  }

  private async advance(
    before: State,
    wish: Wish,
    wanted: Wanted,
    workloads: Workloads,
    isStalled: boolean,
  ): Promise<Next> {
    const { observer, replacements } = this
    const mayLackMajority = Object.values(wish.servers).some(
      size => sizeFor(size, observer.voters ?? 0) > size,
    )
    // Most often the sync set has shrunk while the pods were ending.
    if (mayLackMajority && !before.isScaledUp) await sleep(SHRINK_MS).then(() => observer.look())
    const { voters, needs } = observer
    const isScaledUp = await replacements.keepSizes(before, wish, workloads, voters)
    // Pods whose probes use HTTPS need it until they have a certificate, or have been replaced.
    const isLacking = wish.tls.isOn && !wanted.certificate && !before.certificate
    const kept = workloads.rollout === null && !isLacking ? undefined : before.standIn
    const standIn = isLacking ? (kept ?? (await this.sources.standIn())) : kept
    const state = { ...before, needs: steadied(before.needs, needs), isScaledUp, standIn }
    const next = nextState(state, wish, wanted, workloads, isStalled)
    if (wish.auth === null || next.steps.length > 0) return next
    const password = wanted.password ?? state.rotation?.passwords.at(-1) ?? state.password
    try {
      const oldMs = wish.auth.oldPasswordSeconds * 1000
      const rotated = await this.rotation.next(next.state, password, oldMs, workloads.pods)
      this.failingSince = null
      return rotated ?? next
    } catch (error) {
      const waits = `The rotation of the password waits. ${(error as Error).message}`
      this.failingSince ??= Date.now()
      if (Date.now() - this.failingSince > BLOCKED_MS) this.warnings = [...this.warnings, waits]
      return { ...next, waits }
    }
  }

  private async begin(whole: Wish, secret: Secret, { pods }: Workloads): Promise<number> {
    const said = Object.entries(secret.data).filter(([key]) => key.startsWith(VOLUME_KEY))
    const volumes = new Map(
      said.map(([key, text]) => [key.slice(VOLUME_KEY.length), readFound(text, `${key} in ${secret.name}`)]),
    )
    if (volumes.size > 0) this.heardAt ??= Date.now()
    const past = pastOf(whole.former ?? whole, volumes, pods, Date.now() - (this.heardAt ?? Date.now()))
    if (typeof past === 'string') return this.wait(past)
    const had = past.found !== null && isState(past.found) ? hasShards(past.found) : null
    const wish = had ? whole : (whole.former ?? whole)
    if (had !== null && had !== hasShards(wish) && !past.running) {
      this.warnings = [had ? OF_SHARDS : OF_SENTINELS]
      return this.wait(this.warnings[0]!)
    }
    const wanted = await this.sources.read(wish, past.found)
    this.warnings = wanted.problems
    const state = past.running ?? firstState(wish, wanted, past.found)
    if (state === null) return this.wait(wanted.problems[0] ?? 'A Secret has only a newline under its key.')
    await this.write(secret, null, state)
    const { quorumWrites, sharedConfig, proxy } = state.modes
    const modes = `quorumWrites=${quorumWrites}, sharedConfig=${sharedConfig} and proxy.enabled=${proxy}`
    await this.tell(`The release ${past.found === null ? 'is new, and gets' : 'goes on with'} ${modes}.`)
    return PAUSE_MS.working
  }

  /** Returns whether it has changed. */
  private async write(secret: Secret, before: State | null, state: State): Promise<boolean> {
    const textOf = (each: State | null): string => JSON.stringify({ ...each, writtenAt: 0 })
    if (textOf(before) === textOf(state)) return false
    const others = Object.keys(secret.data).map(key => [key, null])
    const text = JSON.stringify({ ...state, format: FORMAT, writtenAt: Date.now() })
    // No pod could start by a state that this refuses.
    readState(text, 'The next step')
    await this.secrets.patch(secret, { ...Object.fromEntries(others), [STATE_KEY]: text })
    return true
  }

  private async isRestored({ restore }: Wish): Promise<boolean> {
    const path = `/apis/batch/v1/namespaces/${this.namespace}/jobs/${restore}`
    const job = restore ? await this.api.ask('GET', path).then(JSON.parse, nullIfMissing) : null
    return job?.status.succeeded > 0
  }

  /** Whether no pod has changed for a long time during a rollout. */
  private isStalled({ pods, rollout }: Workloads): boolean {
    const picture = JSON.stringify([rollout, pods])
    if (picture !== this.seen.picture) this.seen = { picture, since: Date.now() }
    return rollout !== null && Date.now() - this.seen.since > STALLED_MS
  }
}

/** Until a server has served, the state follows the values at once, and the pods start again by it. */
function beforeServing(state: State, wish: Wish, wanted: Wanted, hasServed: boolean): Next {
  const found = state.stage === 'new' ? null : state
  const serving = { ...state, stage: 'serving' as const, awaitsRestore: undefined }
  const steps = hasServed && state.awaitsRestore ? ['The restore has ended, and the release serves now.'] : []
  const waits = state.awaitsRestore ? 'The restore has not ended.' : 'No server is ready yet.'
  return { state: hasServed ? serving : (firstState(wish, wanted, found) ?? state), steps, waits }
}

function hasReady({ pods }: Workloads, component: string): boolean {
  return pods.some(pod => pod.component === component && pod.isReady)
}

/** Whether the URL leads to a release that has its data. */
function isComplete({ stage, usesProxy }: State, workloads: Workloads): boolean {
  return stage === 'serving' && hasReady(workloads, 'server') && (!usesProxy || hasReady(workloads, 'proxy'))
}
