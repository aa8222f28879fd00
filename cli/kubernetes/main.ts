/**
 * The program of the chart's pods: `main.ts server`, `main.ts sentinel`, and `main.ts check` for helm test.
 * `main.ts primary-last` prepares an upgrade.
 * `main.ts manager` carries out changes, and in cluster mode the servers run `main.ts cluster-node`.
 * `main.ts restore` fills a new release from a backup, and `main.ts take-over` stops following a server.
 * `main.ts proxy` takes the arguments of `holdfast proxy`, and `main.ts site` those of `holdfast site`.
 *
 * It writes the pod's configuration, asks the sentinels for the role of a server, and then becomes the server
 * or the sentinel in the same process. So the pod's first process handles the signals itself, and no shell,
 * init or second process is needed.
 */
import { subscribe } from 'node:diagnostics_channel'
import type { Peer } from '../../shared/io/net/conversation.ts'
import {
  ROLE_CHANNEL,
  type RoleNews,
  START_CHANNEL,
  type StartNews,
} from '../../shared/io/process/role-news.ts'
import { hasOwnPrimary } from '../../shared/replication/sites.ts'
import { become, type Program } from '../become.ts'
import { Api } from './api.ts'
import { awaitArrival, awaitNewName } from './arrival.ts'
import { watchOtherProxies } from './dead-proxy.ts'
import { stayWhileNeeded } from './departure.ts'
import { Endpoints } from './endpoints.ts'
import { askMajority, confirmPrimary, findPrimary, type NamedPrimary, samePeer } from './find-primary.ts'
import { firstPrimary } from './first-view.ts'
import { isAbroad, primaryNotes, showingNote } from './last-primary.ts'
import { log } from './log.ts'
import { keepRecord } from './members/keeper.ts'
import {
  foundWithinMs,
  type Pod,
  readOwnPod,
  readPod,
  readSecret,
  readServers,
  required,
  setProxyLogins,
} from './pod.ts'
import { resolvePodNames } from './pod-names.ts'
import { formerOwner, renderNode, renderSentinel, renderServer } from './render.ts'
import { forgetFormerPasswords, forgetRemovedSentinels, hasState, writeFirstState } from './sentinel-state.ts'
import { followRole } from './services.ts'
import { awaitPairing } from './site/newcomer.ts'
import { freeRollout } from './stalled-rollout.ts'
import { Agent, type Part } from './state/agent.ts'
import { inForce } from './state/in-force.ts'

const FAILURES = new Map([
  ['primary-last', 'This is refused'],
  ['restore', 'The restore has failed'],
  ['site', 'The command has failed'],
  ['take-over', 'The takeover has failed'],
])

/** The commands that are the program of a pod. The others are run in one. */
const PARTS: Readonly<Record<string, Part>> = {
  server: 'server',
  'cluster-node': 'server',
  sentinel: 'sentinel',
  proxy: 'proxy',
  check: 'task',
  restore: 'task',
}

/** Null with Compose, where the mounted files are all that there is. */
let agent: Agent | null = null

function run(kind: Program, args: readonly string[]): Promise<void> {
  if (agent !== null) agent.hasStarted = true
  return become(kind, args)
}

/** The server to follow; null when this pod is the primary. */
async function primaryToFollow(pod: Pod): Promise<Peer | null> {
  log(`Asking the sentinels who is the primary of '${pod.primaryName}'`)
  const primary = await awaitPrimary(pod)
  const own = samePeer(primary, pod)
  if (!hasOwnPrimary(primary.siteRole)) log(`This site has no primary: its role is ${primary.siteRole}`)
  else
    log(`The primary is ${primary.host}:${primary.port} (epoch ${primary.epoch})${own ? ': this pod' : ''}`)
  return own ? null : primary
}

async function startServer(endpoints: Endpoints | null): Promise<void> {
  const pod = readPod(process.env)
  const source = process.env.HOLDFAST_FOLLOW
    ? await (await import('./follow/following.ts')).followSource(pod, process.env, log)
    : null
  const config = renderServer(pod, source ?? (await primaryToFollow(pod)))
  if (process.env.HOLDFAST_ROLE_LABEL) followRole(process.env, pod, endpoints, log)
  if (pod.deploymentId) keepRecord(process.env, pod, log)
  const note = primaryNotes(pod, log)
  subscribe(ROLE_CHANNEL, news => {
    const { follows } = news as RoleNews
    if (!isAbroad(follows, pod)) note(follows ?? pod)
  })
  subscribe(START_CHANNEL, news => {
    ;(news as StartNews).confirm = async () => {
      const other = await confirmPrimary(pod, log)
      log(
        other === null ? 'The sentinels see this pod as the primary' : `The primary is ${other.host} by now`,
      )
      return other
    }
  })
  if (source === null) void awaitArrival(pod, 'REPLICAS', foundWithinMs(process.env), log)
  void awaitNewName(pod.host, endpoints, foundWithinMs(process.env))
  void awaitPairing(process.env, pod, log)
  // Included, so that the sentinels' CONFIG REWRITE finds no file: it would block the server during a
  // failover, for a file that the next start replaces anyway.
  await run('server', ['--include', config])
}

/** Sentinels that do not answer may be waiting for this pod's note. */
function awaitPrimary(pod: Pod): Promise<NamedPrimary> {
  return askMajority(pod).then(
    ([latest]) => latest!,
    // Compose has no variable with the address, but there a container can resolve its own name at once.
    () => showingNote(pod, process.env.POD_IP || pod.host, () => findPrimary(pod, log)),
  )
}

/** A node takes its role from nodes.conf; one without that waits, blank, for the manager. */
async function startNode(endpoints: Endpoints | null): Promise<void> {
  const { env } = process
  const pod = readOwnPod(env)
  const config = renderNode(pod, required(env, 'POD_IP'), readSecret(env, 'HOLDFAST_CLUSTER_SECRET_FILE'))
  void awaitNewName(pod.host, endpoints, foundWithinMs(env))
  await run('server', ['--include', config])
}

async function startSentinel(): Promise<void> {
  const pod = readPod(process.env)
  if (process.env.HOLDFAST_FOLLOW && !hasState(pod))
    await (await import('./follow/following.ts')).awaitTakeover(pod, process.env, log)
  const servers = readServers(process.env)
  if (hasState(pod)) {
    forgetRemovedSentinels(pod)
    forgetFormerPasswords(pod)
  } else if (servers.length > 0) {
    const primary = await firstPrimary(pod, servers, log)
    log(`No saved state: ${primary === null ? 'the set is new' : `the primary is ${primary.host}`}`)
    if (primary !== null) writeFirstState(pod, primary, servers)
  }
  void awaitArrival(pod, 'SENTINELS', foundWithinMs(process.env), log)
  void awaitPairing(process.env, null, log)
  await run('sentinel', [renderSentinel(pod)])
}

async function startProxy(endpoints: Endpoints | null): Promise<void> {
  const { env } = process
  await awaitPairing(env, null, log)
  if (agent === null) setProxyLogins(env)
  const id = env.HOLDFAST_DEPLOYMENT_ID
  const url = env.HOLDFAST_ANNOUNCE_URL?.replace(/^\w+/, env.HOLDFAST_TLS_FOLDER ? 'rediss' : 'redis')
  const more = [...(id ? ['--deployment-id', id] : []), ...(url ? ['--announce-url', url] : [])]
  if (agent !== null && endpoints !== null) void watchOtherProxies(env, endpoints, log)
  const given = process.argv.slice(3)
  return run('proxy', [...(agent?.proxyArgs(given) ?? given), ...more])
}

/** Null for a pod that has no access to the API. */
function followEndpoints(env: NodeJS.ProcessEnv): Endpoints | null {
  if (!env.HOLDFAST_SERVICES) return null
  const endpoints = new Endpoints(new Api(env), env.HOLDFAST_SERVICES.split(','), log)
  resolvePodNames(endpoints)
  return endpoints
}

/** As the first process of a container, this one receives only signals that it listens to. */
function endOnSignals(role: string): void {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    const end = () => {
      // The server or the sentinel now listens to the signal, and ends by itself.
      if (process.listenerCount(signal) > 1) return
      log(`Received ${signal}${role === 'manager' ? '' : ' before the start'}`)
      process.exit(0)
    }
    process.on(signal, end)
  }
}

/** Before a pod of a StatefulSet or a Deployment talks to any other. */
function prepare(role: string, env: NodeJS.ProcessEnv): void {
  endOnSignals(role)
  const home = /\.([^.]+)\.svc\./.exec(env.HOLDFAST_DOMAIN ?? env.HOLDFAST_ANNOUNCE_URL ?? '')?.[1]
  if (home !== undefined && home !== (env.POD_NAMESPACE ?? home)) {
    throw new Error(
      `its manifest has the addresses of the namespace ${home}. Delete the copied objects except the ` +
        `volume claims, and install the chart with --namespace ${env.POD_NAMESPACE}`,
    )
  }
  for (const name of env.HOLDFAST_STATEFUL_SETS?.split(',') ?? [])
    void freeRollout(new Api(env), required(env, 'POD_NAMESPACE'), name, log)
}

async function prepareVolume(env: NodeJS.ProcessEnv): Promise<void> {
  const pod = readOwnPod(env)
  const former = formerOwner(pod)
  if (former !== undefined) await (await import('./adoption.ts')).adoptVolume(env, pod, former, log)
}

async function main(role = ''): Promise<void> {
  const endpoints = followEndpoints(process.env)
  if (['server', 'sentinel', 'proxy', 'cluster-node', 'manager'].includes(role)) prepare(role, process.env)
  const part = PARTS[role]
  if (part !== undefined && process.env.HOLDFAST_STATE) {
    agent = new Agent(process.env, part, log)
    await agent.begin()
  } else inForce(process.env)
  if (part === 'server' || part === 'sentinel') await prepareVolume(process.env)
  if (part === 'server') stayWhileNeeded(process.env, log)
  if (role === 'server') await startServer(endpoints)
  else if (role === 'sentinel') await startSentinel()
  else if (role === 'proxy') await startProxy(endpoints)
  else if (role === 'cluster-node') await startNode(endpoints)
  else if (role === 'manager') await (await import('./manager/manager.ts')).manage(process.env, log)
  else if (role === 'check')
    process.exitCode = (await (await import('./check.ts')).check(process.env, log)) ? 0 : 1
  else if (role === 'primary-last')
    log(await (await import('./primary-last.ts')).makePrimaryLast(process.env))
  else if (role === 'restore') await (await import('./restore.ts')).restoreRelease(process.env, log)
  else if (role === 'site')
    await (await import('./site/command.ts')).runSite(process.env, process.argv.slice(3))
  else if (role === 'take-over')
    await (await import('./follow/take-over.ts')).takeOver(process.env, process.argv.slice(3), log)
  else {
    const known =
      'server, sentinel, proxy, cluster-node, manager, check, restore, site, take-over or primary-last'
    throw new Error(`unknown command '${role}': use ${known}`)
  }
}

main(process.argv[2]).catch((error: Error) => {
  log(`${FAILURES.get(process.argv[2] ?? '') ?? 'This pod cannot start'}: ${error.message}`)
  process.exitCode = 1
})
