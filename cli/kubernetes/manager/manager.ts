/**
 * `main.ts manager`: carries out the changes of a release, and reports on it. No request and no failover
 * needs it. /readyz is 200 while nothing is left to do, and otherwise says what, so `helm --wait` and Argo CD
 * wait for a change.
 */
import { createServer } from 'node:http'
import { sleep } from '../../core/io/ports.ts'
import type { Finding } from '../../core/pod/findings.ts'
import { ownRelease } from '../../core/pod/release.ts'
import { Api } from '../api.ts'
import { ShardKeeper } from '../cluster/shard-keeper.ts'
import { required, requiredNumber } from '../pod.ts'
import { REFRESH_MS, statusObject, statusPath } from '../status-map.ts'
import { Events } from './events.ts'
import { Inspector } from './inspector.ts'
import { Observer } from './observer.ts'
import { Reconciler } from './reconciler.ts'

const PAUSE_MS = { state: 200, report: 1000, inspection: 2500, survey: 10_000 }

/** Never resolves. */
export async function manage(env: NodeJS.ProcessEnv, log: (text: string) => void): Promise<void> {
  const api = new Api(env)
  const events = new Events(api, required(env, 'POD_NAMESPACE'), `${env.HOLDFAST_FULLNAME}-manager`, log)
  const observer = new Observer(env)
  const shards = env.HOLDFAST_SHARDS ? new ShardKeeper(env, log) : null
  const growth = env.HOLDFAST_GROWTH ? new (await import('./growth.ts')).Growth(env, shards!, log) : null
  const reconciler = new Reconciler(env, log, observer, growth, text => events.tell(text))
  const inspector = new Inspector(api, text => events.tell(text))
  const findings = (): Finding[] => [...inspector.findings, ...reconciler.findings]
  const change = (): string | null => reconciler.pending ?? shards?.pending ?? null

  const probes = createServer(({ url }, response) => {
    const pending = inspector.findings[0]?.text ?? change()
    const answer = (status: number, text = ''): void =>
      void response.writeHead(status, { 'content-type': 'text/plain; version=0.0.4' }).end(text)
    if (url === '/metrics') answer(200, metricsOf(findings()))
    else if (url === '/readyz' && pending !== null) answer(503, `${pending}\n`)
    else answer(url === '/readyz' || url === '/healthz' ? 200 : 404)
  })
  probes.listen(requiredNumber(env, 'HOLDFAST_PROBE_PORT'), required(env, 'POD_IP'))

  let shown = { text: '', at: 0 }
  const report = async (): Promise<void> => {
    await events.warn(findings())
    const status = statusObject({ ...observer.health, findings: findings(), change: change() })
    const text = JSON.stringify(status)
    if (text === shown.text && Date.now() - shown.at < REFRESH_MS) return
    status.data.checked = new Date().toISOString()
    await api.ask('PATCH', statusPath(ownRelease()!), status)
    shown = { text, at: Date.now() }
  }
  const observe = async (): Promise<number> => {
    if (!reconciler.hasState) return PAUSE_MS.state
    const entries = await observer.look()
    if (entries === null) return PAUSE_MS.inspection
    const hasCause = inspector.findings.some(({ reason }) => reason !== 'ChangeBlocked')
    await events.mirrorJournal(entries, reconciler.sight?.workloads.lives ?? [], hasCause)
    return PAUSE_MS.survey
  }
  await Promise.all([
    repeat(() => reconciler.round()),
    repeat(observe),
    every(PAUSE_MS.inspection, () => inspector.round(ownRelease()!, reconciler.sight, reconciler.refusal)),
    every(PAUSE_MS.report, () => report().catch(() => {})),
    shards &&
      repeat(async () => {
        shards.wantedSizes = reconciler.wantedSizes
        if (reconciler.keepsShards) return shards.round()
        shards.pending = 'The shards have not started.'
        return PAUSE_MS.state
      }),
  ])
}

/** The text is a label, so that an alert can name the remedy. */
function metricsOf(findings: readonly Finding[]): string {
  const series = findings.map(({ reason, severity, text }) => {
    const escaped = text.replace(/["\\]/g, '\\$&').replaceAll('\n', ' ')
    return `holdfast_release_finding{reason="${reason}",level="${severity}",text="${escaped}"} 1`
  })
  return [
    '# TYPE holdfast_release_findings gauge',
    `holdfast_release_findings ${findings.length}`,
    '# TYPE holdfast_release_finding gauge',
    ...new Set(series),
    '',
  ].join('\n')
}

async function repeat(round: () => Promise<number>): Promise<never> {
  for (;;) await sleep(await round())
}

function every(pauseMs: number, round: () => Promise<void>): Promise<never> {
  return repeat(() => round().then(() => pauseMs))
}
