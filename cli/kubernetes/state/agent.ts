/**
 * Makes a pod run by the state. It holds the pod back until there is a state that its own values agree with,
 * which stops a harmful rollout at the first pod. Afterwards it passes on what a process can take while it
 * runs: logins, the control token, certificates, and a switch of TLS.
 */
import { subscribe } from 'node:diagnostics_channel'
import { setTimeout as sleep } from 'node:timers/promises'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { readEdited } from '../../../shared/io/disk/config-files.ts'
import { SERVING_CHANNEL, type ServingNews } from '../../../shared/io/process/serving-news.ts'
import { TOKEN_CHANNEL, type TokenNews } from '../../../shared/io/process/token-news.ts'
import { Api } from '../api.ts'
import { ANSWER_MS, contact } from '../contact.ts'
import { type Credentials, readCredentials, required, requiredNumber, setProxyLogins } from '../pod.ts'
import { Secrets } from '../secrets.ts'
import {
  type Directives,
  linksOf,
  type OwnValues,
  pairsOf,
  sentinelDirectives,
  serverDirectives,
  transportOf,
  withDirectives,
} from './directives.ts'
import { followState } from './follower.ts'
import { putFile, putInForce, runPath } from './in-force.ts'
import { lackOfMemory, maxmemoryInForce } from './memory.ts'
import { certificateOf, changeOfFixed, hasShards, type State } from './state.ts'
import { checkCopy, FROM_STATE, foundOnVolume, keepCopy } from './volume-copy.ts'

const LOOK_EVERY_MS = 100
const RESIZE_MS = 10_000
/** After a switch of TLS, the proxies have this long to get the replies to their last requests. */
const OLD_CONNECTIONS_MS = 2000
const RESTORING = 'the release serves nobody until its restore has ended'
const MOVED = 'the release has moved to shards'

type Log = (text: string) => void
/** A `task` ends by itself. */
export type Part = 'server' | 'sentinel' | 'proxy' | 'task'

export class Agent {
  /** Set when the pod has become its server, sentinel or proxy. */
  hasStarted = false
  private readonly env: NodeJS.ProcessEnv
  private readonly part: Part
  private readonly log: Log
  /** The environment as the chart has set it. */
  private readonly given: NodeJS.ProcessEnv
  private readonly args = process.argv.slice(1)
  private readonly own: OwnValues
  private latest: State | null = null
  /** Null while the pod is held back. */
  private state: State | null = null

  constructor(env: NodeJS.ProcessEnv, part: Part, log: Log) {
    this.env = env
    this.part = part
    this.log = log
    this.given = { ...env }
    this.own = JSON.parse(required(env, 'HOLDFAST_VALUES'))
  }

  /** Resolves when the pod may start. */
  async begin(): Promise<void> {
    const { env, given, log } = this
    if (this.part === 'server') checkCopy(given, log)
    const volume = this.part === 'server' ? () => foundOnVolume(given) : null
    const secrets = new Secrets(new Api(given), required(given, 'POD_NAMESPACE'))
    followState(given, { secrets, volume, hear: state => this.hear(state), log })
    for (let told = '', looks = 0; this.obstacle() !== null; await sleep(LOOK_EVERY_MS)) {
      if (++looks > 10 && this.obstacle() !== told) log(`This pod waits: ${(told = this.obstacle()!)}`)
    }
    this.apply(this.latest!)
    if (given.HOLDFAST_CONFIG) {
      env.HOLDFAST_CONFIG = runPath(env, 'chart.conf')
      putFile(env.HOLDFAST_CONFIG, latin1Bytes(this.configOf(this.state!)))
    }
    if (given.HOLDFAST_MEMORY_LIMIT) followResizes(env)
    subscribe(SERVING_CHANNEL, news => {
      if (this.state!.awaitsRestore) (news as ServingNews).objection = RESTORING
      else if (this.isLeftBehind(this.state!)) (news as ServingNews).objection = MOVED
    })
    subscribe(TOKEN_CHANNEL, news => {
      ;(news as TokenNews).token = this.state!.controlToken
    })
  }

  /** @param given the chart's, which are pairs of a directive and its value */
  proxyArgs(given: readonly string[]): string[] {
    const state = this.state!
    const pairs = given.flatMap((word, at) => (at % 2 === 0 ? [[word.slice(2), given[at + 1]]] : []))
    const moved = !hasShards(this.own) &&
      state.grown && { sentinels: undefined, 'primary-name': undefined, ...state.grown.proxy }
    const all = { ...Object.fromEntries(pairs), ...moved, ...this.transport(state), ...linksOf(state) }
    return pairsOf(all).flatMap(([name, value]) => [`--${name}`, value])
  }

  /** Before the switch, the shards have only a part of the data, so no proxy may begin at them. */
  private isEarly(state: State): boolean {
    const isAdmitted = this.part === 'server' && state.growth?.isAdmitted
    return hasShards(this.own) && !hasShards(state) && !isAdmitted
  }

  /** A proxy goes along to the shards, and keeps its values until the next upgrade. */
  private isLeftBehind(state: State): boolean {
    return hasShards(state) && !hasShards(this.own) && this.part !== 'proxy'
  }

  private obstacle(): string | null {
    const { latest: state, own, given } = this
    const { POD_NAMESPACE: namespace, HOLDFAST_FULLNAME: name } = given
    const manager = `"kubectl logs --namespace ${namespace} deployment/${name}-manager"`
    if (state === null) return `the Secret ${given.HOLDFAST_STATE} has no state for it; see ${manager}`
    if (own.hasControlTls && !certificateOf(state)) return `there is no certificate yet; see ${manager}`
    if (this.part === 'proxy' && state.awaitsRestore) return RESTORING
    const { fixed, memory } = own
    if (memory && maxmemoryInForce(memory, state) === null) return lackOfMemory(memory, state)
    if (this.isLeftBehind(state)) return MOVED
    if (this.isEarly(state)) return `the move to shards has not begun; see ${manager}`
    return changeOfFixed(state, { ...fixed, 'cluster.enabled': hasShards(state) })
  }

  private transport(state: State): Directives {
    const { env, own } = this
    return transportOf(state, own, requiredNumber(env, 'HOLDFAST_PORT'), runPath(env, 'tls'))
  }

  private configOf(state: State): string {
    const { given, own, part } = this
    const directives = {
      ...this.transport(state),
      ...linksOf(state),
      'control-tls': own.hasControlTls ? 'yes' : undefined,
      ...(part === 'server'
        ? serverDirectives(state, own, Number(given.HOLDFAST_MEMORY_LIMIT))
        : sentinelDirectives(state, required(given, 'HOLDFAST_PRIMARY_NAME'))),
    }
    return `${FROM_STATE}\n${withDirectives(readEdited(given.HOLDFAST_CONFIG!), directives)}`
  }

  private apply(state: State): void {
    const { env, state: before } = this
    this.state = state
    putInForce(env, state)
    if (this.part === 'proxy') setProxyLogins(env)
    // The server waits for the disk here, so the figures that often change are not worth a copy.
    if (this.part !== 'server' || (before !== null && lastingOf(before) === lastingOf(state))) return
    try {
      keepCopy(env, state)
    } catch (error) {
      this.log((error as Error).message)
    }
  }

  private hear(state: State): void {
    const before = this.state
    this.latest = state
    if (before === null) return
    const login = readCredentials(this.env)
    this.apply(state)
    if (this.isEarly(state) && !this.isEarly(before)) return this.restart()
    if (this.part === 'task' || startOf(before) === startOf(state)) return
    const switches = before.hasTls !== state.hasTls
    if (!this.hasStarted || state.stage !== 'serving' || (switches && this.part !== 'server')) this.restart()
    else if (switches) {
      this.switchServer(state, login).catch((error: Error) => {
        this.log(`The server cannot switch while it runs: ${error.message}`)
        this.restart()
      })
    }
  }

  /** Connections outlast the change of their port, so they are closed, and come back by the new transport. */
  private async switchServer(state: State, login: Credentials): Promise<void> {
    const own = { host: required(this.env, 'POD_IP'), port: requiredNumber(this.env, 'HOLDFAST_PORT') }
    using server = await contact(login, 'server', own, ANSWER_MS.patient)
    await server.ask('CONFIG', 'SET', ...pairsOf(this.transport(state)).flat())
    const ids = [...String(await server.ask('CLIENT', 'LIST')).matchAll(/^id=(\d+) /gm)].map(([, id]) => id!)
    this.log(`TLS is switched ${state.hasTls ? 'on' : 'off'}`)
    await sleep(OLD_CONNECTIONS_MS)
    await server.ask('CLIENT', 'KILL', 'ID', ...ids)
  }

  /** The process ends as it would for Kubernetes, and then starts again in the same container. */
  private restart(): void {
    this.log('The state of the release has changed, so this process starts again')
    const { execPath } = process
    process.once('exit', () => process.execve!(execPath, [execPath, ...this.args], this.given))
    process.kill(process.pid, 'SIGTERM')
  }
}

/** Kubernetes can change the limit of a container that runs, but not its variables. */
function followResizes(env: NodeJS.ProcessEnv): void {
  let last = process.constrainedMemory()
  setInterval(() => {
    const bytes = process.constrainedMemory()
    if (bytes !== last) env.HOLDFAST_MEMORY_LIMIT = `${(last = bytes)}`
  }, RESIZE_MS).unref()
}

/** What a process takes from the state at its start. */
function startOf(state: State): string {
  const { modes, maxmemory, password, rotation, busSecret, hasTls, nodeSeed, encryptsLinks } = state
  const logins = [password, rotation?.passwords, busSecret, nodeSeed]
  return JSON.stringify([modes, maxmemory, logins, hasTls, encryptsLinks])
}

function lastingOf(state: State): string {
  return JSON.stringify({ ...state, writtenAt: 0, needs: null, outdated: null, places: null })
}
