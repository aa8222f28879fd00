/**
 * The pod of the primary founds the deployment, and keeps its record in step with the roster. No hook is
 * needed, so it is the same under `helm --wait`, Argo CD and `kubectl apply`. It saves nothing, and after a
 * failover the next primary's pod goes on. It also pairs a new standby, whose first pod keeps the record.
 */
import { subscribe } from 'node:diagnostics_channel'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { wordsOf } from '../../../shared/bytes/ascii.ts'
import { ROLE_CHANNEL, type RoleNews } from '../../../shared/io/process/role-news.ts'
import type { Info } from '../../core/connect/info.ts'
import { infoOf } from '../contact.ts'
import { samePeer } from '../find-primary.ts'
import { isAbroad } from '../last-primary.ts'
import { configured, type Pod, peerOf, readPod, required } from '../pod.ts'
import { standbyOf } from '../site/newcomer.ts'
import { type Reading, Roster } from './roster.ts'
import { isAsWanted, type Members, memberAt } from './wanted.ts'

/** The pause after a round that had to wait; it doubles. */
const RETRY_MS = { first: 100, most: 3000 }
/** Without quorum writes, a pod that fits on no node keeps the others from serving only this long. */
const PATIENCE_MS = 30_000

type Log = (text: string) => void

export function keepRecord(env: NodeJS.ProcessEnv, pod: Pod, log: Log): void {
  const roster = new Roster(env)
  let keeper: Keeper | null = null
  subscribe(ROLE_CHANNEL, news => {
    const { role, follows } = news as RoleNews
    if (role === 'primary' || (pod.name.endsWith('-0') && isAbroad(follows, pod)))
      keeper ??= new Keeper(env, roster, log)
    else {
      keeper?.stop()
      keeper = null
    }
  })
}

/** For one term as the primary, or as the first pod of a standby. */
class Keeper {
  private readonly env: NodeJS.ProcessEnv
  private readonly roster: Roster
  private readonly log: Log
  private readonly beganMs = performance.now()
  private isStopped = false
  private lastLine = ''

  constructor(env: NodeJS.ProcessEnv, roster: Roster, log: Log) {
    this.env = env
    this.roster = roster
    this.log = log
    void this.run()
  }

  stop(): void {
    this.isStopped = true
  }

  private async run(): Promise<void> {
    for (let waits = 0; ; waits++) {
      // First, so that a new primary serves the clients that have waited for it.
      await sleep(Math.min(RETRY_MS.first * 2 ** waits, RETRY_MS.most), undefined, { ref: false })
      if (this.isStopped) return
      try {
        const reading = await this.roster.read()
        if (!(await this.round(reading))) continue
        await reading.outdated()
        waits = 0
      } catch (error) {
        this.tell(`The record of the members waits: ${(error as Error).message}`)
      }
    }
  }

  /** Returns whether there was nothing to do. */
  private async round({ mark, data }: Reading): Promise<boolean> {
    // Anew, because the kubelet renews the password and the certificate.
    const pod = readPod(this.env)
    const pods = [...this.listed('server', data), ...this.listed('sentinel', data)]
    const info = await infoOf(pod, pod)
    const isStandby = info.site?.role === 'standby'
    // A primary that the release no longer has is about to hand over.
    if ((info.role !== 'primary' && !isStandby) || !pods.some(each => samePeer(each, pod))) return false
    if (info.deploymentState !== (isStandby ? 'recorded' : 'confirmed')) {
      if (info.site === null) await this.found(pod, pods, mark, info.deploymentState)
      return false
    }
    if (mark === 'unset') await this.roster.setMark()
    const { members, generation, version } = info.record!
    if (isAsWanted(members, pods)) {
      const active = data === null ? standbyOf(this.env) : data['standby-of']
      if (active && info.site === null) {
        await this.pair(pods, active)
        return false
      }
      this.tell(`The record lists the ${pods.length} pods (generation ${generation}, version ${version})`)
      return true
    }
    const { listPods, onPods } = await import('./operations.ts')
    const absent = await onPods(this.env, pods, this.tell, listPods)
    if (absent.length > 0) this.tell(`Waiting for new pods: ${absent.map(({ host }) => host).join(', ')}`)
    return false
  }

  private async found(
    pod: Pod,
    pods: Members,
    mark: Reading['mark'],
    state: Info['deploymentState'],
  ): Promise<void> {
    const isEmpty = state === 'unfounded'
    if (mark === 'set' && state !== 'unrecorded') {
      if (isEmpty)
        this.tell(`This volume is empty, and waits for a server that has the data. ${this.roster.remedy}`)
      return
    }
    const isAsynchronous = (configured(pod, 'quorum-writes') ?? 'no') === 'no'
    const mayOmit = isEmpty && isAsynchronous && performance.now() - this.beganMs > PATIENCE_MS
    const { foundPods, onPods } = await import('./operations.ts')
    await onPods(this.env, pods, this.tell, op => foundPods(op, mark, mayOmit))
  }

  private async pair(pods: Members, active: string): Promise<void> {
    const { followSite, onPods } = await import('./operations.ts')
    await onPods(this.env, pods, this.tell, op => followSite(op, peerOf(active, 'site.standbyOf'))).then(
      () => this.tell(`This release is paired with ${active}`),
      (error: Error) => this.tell(`This release is not the standby of ${active} yet: ${error.message}`),
    )
  }

  /** The mounted files are the second choice, because they follow a change up to a minute later. */
  private listed(kind: 'server' | 'sentinel', data: Reading['data']): Members {
    const key = `${kind}s`
    const path = join(dirname(required(this.env, 'HOLDFAST_SERVERS_FILE')), key)
    return wordsOf(data?.[key] ?? readFileSync(path, 'utf8')).map(text => memberAt(kind, peerOf(text, key)))
  }

  private readonly tell = (line: string): void => {
    if (line !== this.lastLine) this.log(line)
    this.lastLine = line
  }
}
