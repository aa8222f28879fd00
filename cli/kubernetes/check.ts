/**
 * `helm test`: does what an application does, from a separate pod. Writes through the Services of the primary
 * and the proxies, reads through the replicas', queries the sentinels, and reads metrics like Prometheus.
 * A cluster has other steps (cluster/check-steps.ts). Prints one line per step; exit code 1 if one fails.
 */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ConnectionOptions } from 'node:tls'
import { type Answer, Conversation, type Peer } from '../../shared/io/net/conversation.ts'
import { lookUp } from '../../shared/io/net/look-up.ts'
import { parseInfo } from '../tools/connect/fields.ts'
import { primaryAbroad } from './find-primary.ts'
import { peerOf, readSecret, readSecure, readSentinels, required } from './pod.ts'

const ANSWER_WITHIN_MS = 3000
/** For all steps: the release may just have been installed. Helm waits five minutes for a test. */
const PASSED_WITHIN_MS = 180_000
const RETRY_MS = 500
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
  const password = readSecret(env, 'HOLDFAST_PASSWORD_FILE')
  const secure = readSecure(env)
  const primaryName = required(env, 'HOLDFAST_PRIMARY_NAME')
  const sentinels = required(env, 'HOLDFAST_SENTINELS').split(',')
  const peer = (name: string) => peerOf(required(env, name), name)
  const asking =
    (at: Peer, work: (c: Conversation) => Promise<string | null>, user = env.HOLDFAST_SERVER_USER ?? '') =>
    async () => {
      const conversation = await Conversation.open(at, ANSWER_WITHIN_MS, [user, password], secure)
      return work(conversation).finally(() => conversation.close())
    }
  let isTold = false
  const askingPrimary = (work: (c: Conversation) => Promise<string | null>) => async () => {
    const abroad = await primaryAbroad(readSentinels(env))
    if (abroad && !isTold)
      log("This site is not active, so the other's primary stands in for its primary Service")
    isTold = abroad !== null
    return asking(abroad ?? peer('HOLDFAST_PRIMARY_SERVICE'), work)()
  }
  const value = `${Date.now()}-${process.pid}`
  const key = 'holdfast:helm-test'
  const steps: Step[] = [
    [
      'the primary Service leads to the primary, and it takes writes',
      askingPrimary(
        async c =>
          expected(await c.ask('SET', key, value, 'EX', '60'), 'OK') ??
          expected(await c.ask('GET', key), value),
      ),
    ],
  ]
  const mode = env.HOLDFAST_QUORUM_WRITES
  if (mode) {
    const work = askingPrimary(async c => {
      const info = parseInfo(String(await c.ask('INFO', 'quorum')))
      return info.quorum_trouble || expected(`${info.quorum_mode} ${info.quorum_state}`, `${mode} leader`)
    })
    steps.push([`the primary leads a sync set in the mode ${mode}`, work])
  }
  if (env.HOLDFAST_PROXY_SERVICE) {
    const work = asking(peer('HOLDFAST_PROXY_SERVICE'), async c =>
      expected(await c.ask('SET', key, value, 'EX', '60'), 'OK'),
    )
    steps.push(['the proxy Service takes writes', work])
  }
  if (env.HOLDFAST_REPLICA_SERVICE) {
    const work = asking(peer('HOLDFAST_REPLICA_SERVICE'), async c => {
      const [role] = (await c.ask('ROLE')) as Answer[]
      return expected(role ?? null, 'slave') ?? expected(await c.ask('GET', key), value)
    })
    steps.push(['the replica Service leads to a replica, and it has the write', work])
  }
  for (const text of sentinels) {
    const work = asking(
      peerOf(text, 'HOLDFAST_SENTINELS'),
      async c => {
        const answer = await c.ask('SENTINEL', 'CKQUORUM', primaryName)
        return String(answer).startsWith('OK') ? null : String(answer)
      },
      '',
    )
    steps.push([`the sentinel ${text} reaches a quorum`, work])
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
  for (let told = ''; ; await sleep(RETRY_MS)) {
    const why = await work().catch((error: Error) => error.message)
    if (why === null || performance.now() >= deadline) {
      log(why === null ? `ok: ${what}` : `FAILED: ${what}: ${why}`)
      return why === null
    }
    if (why !== told) log(`Waiting: ${what}: ${why}`)
    told = why
  }
}
