/**
 * `helm test`: does what an application does, from a separate pod. It writes as `holdfast drill` does without
 * a handover, asks a replica and the sentinels, and reads metrics like Prometheus.
 * A cluster has other steps (cluster/check-steps.ts). Prints one line per step; exit code 1 if one fails.
 */

import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import type { ConnectionOptions } from 'node:tls'
import type { Answer, Peer } from '../../shared/io/net/conversation.ts'
import { lookUp } from '../../shared/io/net/look-up.ts'
import type { Target } from '../core/connect/target.ts'
import type { Site } from '../core/deployment/model.ts'
import { attempt } from '../core/errors/failure.ts'
import { operate } from '../core/operation/operation.ts'
import { until } from '../core/operation/patience.ts'
import { Fatal } from '../core/operation/refusal.ts'
import { checkWrites, Harm } from '../jobs/drill/exercise.ts'
import { directWay, type Way, wayAtUrl } from '../jobs/drill/ways.ts'
import { targetOf } from './access.ts'
import { type Contact, contact } from './contact.ts'
import { primaryAbroad } from './find-primary.ts'
import { peerOf, readSecret, readSecure, readSentinels, required } from './pod.ts'

const ANSWER_WITHIN_MS = 3000
/** For all steps: the release may just have been installed. Helm waits five minutes for a test. */
const PASSED_WITHIN_MS = 180_000
const SHOWN_MAX = 200

/** Returns null on success, else what is wrong. */
type Work = () => Promise<string | null>
type Step = readonly [what: string, work: Work]

export async function check(env: NodeJS.ProcessEnv, log: (text: string) => void): Promise<boolean> {
  const steps: Step[] = env.HOLDFAST_CLUSTER_SERVICE
    ? (await import('./cluster/check-steps.ts')).clusterSteps(env)
    : sentinelSteps(env, log)
  const token = readSecret(env, 'HOLDFAST_CONTROL_TOKEN_FILE')
  const control = peerOf(required(env, 'HOLDFAST_CONTROL'), 'HOLDFAST_CONTROL')
  steps.push([
    `metrics of ${control.host} are read with the token`,
    () => readMetrics(control, token, readSecure(env)),
  ])
  const deadline = performance.now() + PASSED_WITHIN_MS
  let good = true
  for (const step of steps) good = (await run(step, deadline, log)) && good
  return good
}

function sentinelSteps(env: NodeJS.ProcessEnv, log: (text: string) => void): Step[] {
  const set = readSentinels(env)
  const peer = (name: string) => peerOf(required(env, name), name)
  const asking = (at: Peer, work: (c: Contact) => Promise<string | null>) => async () => {
    using asked = await contact(set, set.sentinels.includes(at) ? 'sentinel' : 'server', at, ANSWER_WITHIN_MS)
    return await work(asked)
  }
  let isTold = false
  const askingPrimary = (work: (c: Contact) => Promise<string | null>) => async () => {
    const abroad = await primaryAbroad(set)
    if (abroad && !isTold)
      log("This site is not active, so the other's primary stands in for its primary Service")
    isTold = abroad !== null
    return asking(abroad ?? peer('HOLDFAST_PRIMARY_SERVICE'), work)()
  }
  const drill = (waysTo: (site: Site, target: Target) => Promise<Way[]>): Promise<string | null> =>
    operate({ ...targetOf(env, set.sentinels), sentinels: true, name: set.primaryName }, {}, async op => {
      const site = await op.site()
      return checkWrites(op, site, await waysTo(site, op.target))
    })
  let writtenOffset = 0
  const write = askingPrimary(async c => {
    const service = isTold ? [] : [required(env, 'HOLDFAST_PRIMARY_SERVICE')]
    const why = await drill(async (site, target) => [
      ...service.map(url => wayAtUrl(url, site, target)),
      (await directWay(site, target))!,
    ])
    if (why === null) writtenOffset = (await c.info('replication')).offset
    return why
  })
  const steps: Step[] = [['the primary takes writes at its Service, and through the sentinels', write]]
  const mode = env.HOLDFAST_QUORUM_WRITES
  if (mode) {
    const work = askingPrimary(async c => {
      const { quorumMode, quorum } = await c.info('quorum')
      return quorum?.trouble || expected(`${quorumMode} ${quorum?.state}`, `${mode} leader`)
    })
    steps.push([`the primary leads a sync set in the mode ${mode}`, work])
  }
  const url = env.HOLDFAST_PROXY_SERVICE
  if (url)
    steps.push(['the proxy Service takes writes', () => drill(async (...given) => [wayAtUrl(url, ...given)])])
  if (env.HOLDFAST_REPLICA_SERVICE) {
    const work = asking(peer('HOLDFAST_REPLICA_SERVICE'), async c => {
      const [role, , , , offset] = (await c.ask('ROLE')) as Answer[]
      return expected(role ?? null, 'slave') ?? (Number(offset) >= writtenOffset ? null : 'it is behind')
    })
    steps.push(['the replica Service leads to a replica, and it has the writes', work])
  }
  for (const sentinel of set.sentinels) {
    const work = asking(sentinel, c => c.ask('SENTINEL', 'CKQUORUM', set.primaryName).then(() => null))
    steps.push([`the sentinel ${sentinel.host}:${sentinel.port} reaches a quorum`, work])
  }
  return steps
}

function expected(answer: Answer, wanted: string): string | null {
  return String(answer) === wanted ? null : `answered ${String(answer)}, not ${wanted}`
}

async function readMetrics(
  { host, port }: Peer,
  token: string,
  secure: ConnectionOptions | null,
): Promise<string | null> {
  const { request } = process.getBuiltinModule(secure === null ? 'node:http' : 'node:https')
  const headers: Record<string, string> = token === '' ? {} : { authorization: `Bearer ${token}` }
  const signal = AbortSignal.timeout(ANSWER_WITHIN_MS)
  const sent = request({ host, port, path: '/metrics', headers, signal, lookup: lookUp, ...secure }).end()
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  let text = ''
  for await (const chunk of response.setEncoding('utf8')) text += chunk
  const { statusCode } = response
  return statusCode === 200 && text.includes('redis_up 1')
    ? null
    : `${statusCode} ${text.slice(0, SHOWN_MAX)}`
}

/** Repeats a step until the deadline, and tries it at least once. */
async function run([what, work]: Step, deadline: number, log: (text: string) => void): Promise<boolean> {
  const look = async (): Promise<string | null> => {
    const why = await work().catch((error: Error) => {
      if (error instanceof Harm) throw new Fatal(`FAILED: ${what}: ${error.message}`)
      return error.message
    })
    return why === null ? null : `${what}: ${why}`
  }
  const waitMs = deadline - performance.now()
  const failure = await attempt(until<null>(look, { waitMs, tell: log, gaveUp: why => `FAILED: ${why}` }))
  log(failure?.message ?? `ok: ${what}`)
  return failure === null
}
