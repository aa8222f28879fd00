/*
 * A release of the chart, named `holdfast`, in a namespace of its own with the Pod Security level
 * `restricted`.
 */
import { join } from 'node:path'
import type { ConnectionOptions } from 'node:tls'
import { afterAll, afterEach, beforeAll, beforeEach } from 'vitest'
import { parseInfo } from '../../shared/health/fields.ts'
import { Conversation } from '../../shared/io/net/conversation.ts'
import { readRecord } from '../../shared/replication/deployment.ts'
import { chartDirectory, type Values, valueArgs } from '../support/kubernetes/manifest.ts'
import { directory, endpointsOf, get, type Pod, podsIn, run, until } from './kubernetes.ts'

export const ROLE_LABEL = 'holdfast.io/role'
const CHARTS = { current: chartDirectory, released: join(directory, 'released/helm/holdfast') }

export class Release {
  readonly namespace: string
  values: Values
  version: keyof typeof CHARTS = 'current'
  /** `manifests` is `helm template | kubectl apply`. */
  route: 'helm' | 'manifests' = 'helm'
  password = ''
  /** With the password, from the binding Secret. */
  url = ''
  tls: ConnectionOptions | null = null

  constructor(name: string, values: Values) {
    this.namespace = `${name}-${process.pid}`
    this.values = values
  }

  get isCluster(): boolean {
    return this.values['cluster.enabled'] === true
  }

  service(name: string): string {
    return `holdfast-${name}.${this.namespace}.svc.cluster.local`
  }

  kubectl(line: string | string[], input = ''): Promise<string> {
    return run('kubectl', ['-n', this.namespace, ...(Array.isArray(line) ? line : line.split(' '))], input)
  }

  helm(verb: string, ...args: string[]): Promise<string> {
    return run('helm', [verb, 'holdfast', '-n', this.namespace, ...args])
  }

  createSecret(name: string, stringData: Record<string, string>): Promise<string> {
    return this.kubectl(
      'create -f -',
      JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData }),
    )
  }

  /**
   * Does not wait for the pods, like the README's command. Password and CA are read where applications find
   * them. Returns what helm prints.
   */
  async install(...flags: string[]): Promise<string> {
    const notes = await this.apply('upgrade', '--install', ...flags)
    await this.readBinding()
    return notes
  }

  async readBinding(): Promise<void> {
    const data = await until(
      'the binding is filled',
      () => this.secret('holdfast-binding'),
      ({ host }) => host,
    )
    const name = this.values['tls.existingSecret']
    const own = name && (await this.secret(String(name)))
    this.password = data.password ?? ''
    this.url = data.uri!
    this.tls = data.caData
      ? { ca: data.caData, ...(own && { cert: own['tls.crt'], key: own['tls.key'] }) }
      : null
  }

  async secret(name: string): Promise<Record<string, string | undefined>> {
    const { data = {} } = await get(`/api/v1/namespaces/${this.namespace}/secrets/${name}`)
    return Object.fromEntries(Object.entries<string>(data).map(([key, text]) => [key, atob(text)]))
  }

  patchSecret(name: string, stringData: Record<string, string>): Promise<string> {
    return this.kubectl(['patch', 'secret', name, '-p', JSON.stringify({ stringData })])
  }

  /** The messages of the release's own events. */
  async events(): Promise<string> {
    const { items } = await get(`/api/v1/namespaces/${this.namespace}/events`)
    return items
      .filter(({ source }) => source?.component === 'holdfast')
      .map(({ type, reason, message }) => `${type} ${reason}: ${message}`)
      .join('\n')
  }

  untilEvent(pattern: RegExp): Promise<string> {
    return until(
      `an event says ${pattern}`,
      () => this.events(),
      text => pattern.test(text),
    )
  }

  manifests(): Promise<string> {
    const values = valueArgs({ ...this.values, 'image.tag': this.version })
    return this.helm(
      'template',
      CHARTS[this.version],
      ...values,
      ...(this.version === 'released' ? ['--no-hooks'] : []),
    )
  }

  async upgrade(changed: Values = {}, ...flags: string[]): Promise<void> {
    this.values = { ...this.values, ...changed }
    await this.apply('upgrade', ...flags)
    await this.settled()
  }

  /** Does not wait for the pods. */
  async apply(verb: string, ...flags: string[]): Promise<string> {
    if (this.route === 'manifests') {
      const prune = `--prune -l app.kubernetes.io/instance=holdfast --prune-allowlist apps/v1/Deployment`
      return this.kubectl(`apply ${prune} -f -`, await this.manifests())
    }
    const values = valueArgs({ ...this.values, 'image.tag': this.version })
    return this.helm(verb, CHARTS[this.version], ...values, ...flags, '--timeout=10m')
  }

  async pods(component?: string): Promise<Pod[]> {
    const all = await podsIn(this.namespace)
    return all.filter(({ labels }) => !component || labels['app.kubernetes.io/component'] === component)
  }

  async pod(name: string): Promise<Pod> {
    return (await this.pods()).find(pod => pod.name === name)!
  }

  /** The reply as text, also an error. */
  async ask({ ip, labels }: Pod, line: string, login = ['', this.password] as const): Promise<string> {
    const port = labels['app.kubernetes.io/component'] === 'sentinel' ? 26379 : 6379
    const tls = this.tls && { ...this.tls, servername: this.service('any') }
    return Conversation.open({ host: ip, port }, 3000, login, tls)
      .then(talk => talk.ask(...line.split(' ')).finally(() => talk.close()))
      .then(String, String)
  }

  /** What runs, once the release has settled. */
  async modes(): Promise<{ quorumWrites: string | undefined; proxies: number }> {
    const [primary] = await this.settled()
    const [, quorumWrites] = (await this.ask(primary!, 'CONFIG GET quorum-writes')).split(',')
    return { quorumWrites, proxies: (await this.pods('proxy')).length }
  }

  /** The volumes are new when the pods return. */
  async deleteWithVolumes(...names: string[]): Promise<void> {
    await this.kubectl(['delete', 'pvc', '--wait=false', ...names.map(name => `data-${name}`)])
    await this.deletePods(...names)
  }

  /**
   * Deletes these pods, or all, and waits until they are gone. kubectl's own wait can miss a pod that is
   * replaced at once, and then never ends.
   */
  async deletePods(...names: string[]): Promise<void> {
    const uidsOf = async (which: string[]) =>
      (await this.kubectl(['get', 'pod', ...which, '-o', 'jsonpath={..metadata.uid}'])).match(/\S+/g) ?? []
    const doomed = new Set(await uidsOf(names))
    const which = names.length > 0 ? names : ['--all']
    await this.kubectl(['delete', 'pod', '--grace-period=1', '--wait=false', ...which])
    await until('the pods are gone', async () => !(await uidsOf([])).some(uid => doomed.has(uid)))
  }

  /** Before the installation: gives it claims with copies of these pods' volumes, one after the other. */
  async copyVolumes(pods: readonly Pod[]): Promise<void> {
    for (const { name: pod, namespace } of pods) {
      const name = `data-${pod}`
      const claimIn = (where: string) => get(`/api/v1/namespaces/${where}/persistentvolumeclaims/${name}`)
      const from = await claimIn(namespace)
      const metadata = { name, labels: from.metadata.labels }
      await this.kubectl(
        'create -f -',
        JSON.stringify({ ...from, metadata, spec: { ...from.spec, volumeName: '' } }),
      )
      const to = await claimIn(this.namespace)
      await until('the volume exists', () => get(`/api/v1/persistentvolumes/pvc-${to.metadata.uid}`))
      await run('cp', [
        '-aT',
        ...[from, to].map(claim => join(directory, 'state/volumes', claim.metadata.uid)),
      ])
    }
  }

  /** Empties all volumes, sees that the release waits, and lets it begin anew as its log says. */
  async beginEmpty(): Promise<void> {
    await this.kubectl('delete pvc --all --wait=false')
    await this.kubectl('delete pod --all --grace-period=1 --wait=false')
    await this.unmarkAsAdvised()
  }

  async unmarkAsAdvised(): Promise<void> {
    const advice = async () =>
      /kubectl (annotate .*founded-)/.exec([...(await this.logs(30)).values()].join('\n'))?.[1]
    await this.kubectl((await until('a pod names the way out', advice))!)
    await this.settled()
  }

  /**
   * Waits until all workloads are up to date and ready, and all parts agree. Returns the primaries, by shard;
   * a standby has none.
   */
  async settled(): Promise<Pod[]> {
    const look = async () => {
      const problem = await this.unfinished()
      if (problem !== null) throw new Error(problem)
      return this.agreedPrimaries()
    }
    // A rolling update takes longer than one wait may, so each has only to get further.
    for (let last = ''; ;) {
      const pods = async () => String((await this.pods()).map(({ uid }) => uid))
      const before = last
      const found = await until('the release settles', () =>
        look().catch(async error => {
          last = await pods()
          if (last === before) throw error
          return 'further' as const
        }),
      )
      if (found !== 'further') return found
    }
  }

  private async unfinished(): Promise<string | null> {
    const path = `/apis/apps/v1/namespaces/${this.namespace}`
    const lists = await Promise.all([get(`${path}/statefulsets`), get(`${path}/deployments`)])
    const workloads = lists.flatMap(({ items }) => items)
    for (const { metadata, spec, status } of workloads) {
      const counts = [status.replicas, status.readyReplicas, status.updatedReplicas]
      if (status.observedGeneration !== metadata.generation || counts.some((n = 0) => n !== spec.replicas))
        return `${metadata.name} has ${JSON.stringify(status)}`
    }
    const pods = await this.pods()
    const wanted = workloads.reduce((sum, { spec }) => sum + spec.replicas, 0)
    return pods.length === wanted && pods.every(({ readyAt }) => readyAt > 0) ? null : 'a pod is not ready'
  }

  private async agreedPrimaries(): Promise<Pod[]> {
    const servers = await this.pods('server')
    const infos = await Promise.all(servers.map(async pod => parseInfo(await this.ask(pod, 'INFO'))))
    const size = Number(this.values['server.replicas'] ?? 3)
    const members = size + (await this.pods('sentinel')).length
    const modes = await Promise.all(servers.map(pod => this.ask(pod, 'CONFIG GET quorum-writes')))
    if (new Set(modes).size > 1) throw new Error(`the servers have ${modes.join(' and ')}`)
    const hasQuorumWrites = modes[0] !== 'quorum-writes,no'
    const isStandby = infos.every(info => info.site_role === 'standby')
    const isRecorded = (info: Record<string, string>): boolean =>
      info.deployment_state === (isStandby ? 'recorded' : 'confirmed') &&
      readRecord(info.deployment_record)!.members.filter(({ role }) => role !== 'learner').length === members
    const isWell = (info: Record<string, string>): boolean =>
      info.role === 'master'
        ? Number(info.connected_slaves) === size - 1 &&
          isRecorded(info) &&
          (!hasQuorumWrites ||
            `${info.quorum_state} ${info.quorum_members} ${info.quorum_members_online}` ===
              `leader ${size} ${size}`)
        : info.master_link_status === 'up' && (!isStandby || isRecorded(info))
    const ill = servers.find((_, at) => !isWell(infos[at]!))
    if (ill) throw new Error(`${ill.name} says ${await this.ask(ill, 'INFO replication quorum')}`)
    const primaries = servers.filter((_, at) => infos[at]!.role === 'master')
    const shards = this.isCluster ? Number(this.values['cluster.shards'] ?? 3) : Number(!isStandby)
    if (primaries.length !== shards) throw new Error(`there are ${primaries.length} primaries`)
    if (!this.isCluster) await this.expectNamed(primaries[0], servers, infos[0]!.master_host)
    return primaries
  }

  /** @param followed counts on a standby, which has no primary */
  private async expectNamed(primary: Pod | undefined, servers: Pod[], followed = ''): Promise<void> {
    const others = servers.filter(pod => pod !== primary).map(({ name }) => name)
    const behind = await Promise.all(
      ['primary', 'replica'].map(role => endpointsOf(this.namespace, `holdfast-${role}`)),
    )
    if (behind.join(' ') !== `${primary?.name ?? ''} ${others}`)
      throw new Error(`the Services have ${behind.join(' and ')}`)
    const sentinels = await this.pods('sentinel')
    for (const sentinel of sentinels) {
      const view = await this.ask(sentinel, 'SENTINEL MASTER mymaster')
      const healthy = (await this.ask(sentinel, 'SENTINEL REPLICAS mymaster')).match(/flags,slave,/g) ?? []
      const agrees = new RegExp(
        `ip,${primary?.name ?? followed}[.,].*flags,master,.*num-other-sentinels,${sentinels.length - 1},`,
      )
      if (!agrees.test(view) || healthy.length !== others.length)
        throw new Error(`${sentinel.name} has ${healthy.length} replicas and ${view}`)
    }
  }

  async logs(lines = -1): Promise<Map<string, string>> {
    const { items } = await get(`/api/v1/namespaces/${this.namespace}/pods`)
    const read = (name: string) => this.kubectl(`logs ${name} --tail=${lines}`).catch(String)
    return new Map(await Promise.all(items.map(async ({ metadata: { name } }) => [name, await read(name)])))
  }
}

/**
 * A release for the tests of a file or a `describe`. Each goes on from the state that the last one has left,
 * so after a failure the logs are printed and the others fail too. KEEP=yes leaves it installed.
 */
export function useRelease(name: string, values: Values, route: Release['route'] = 'helm'): Release {
  const release = Object.assign(new Release(name, values), { route })
  const { namespace } = release
  let isBroken = false
  beforeAll(async () => {
    await release.kubectl(`create namespace ${namespace}`)
    await release.kubectl(`label namespace ${namespace} pod-security.kubernetes.io/enforce=restricted`)
  })
  beforeEach(() => {
    if (isBroken) throw new Error('the test before this one failed')
  })
  afterEach(async ({ task }) => {
    if (task.result?.state !== 'fail' || isBroken) return
    isBroken = true
    console.log(await release.kubectl('get pods -o wide --show-labels'), await release.events())
    for (const [pod, log] of await release.logs(30)) console.log(`--- ${pod}\n${log}`)
  })
  afterAll(async () => {
    if (process.env.KEEP === 'yes') return
    await release.kubectl('delete statefulset,deployment,replicaset --all --cascade=orphan')
    await release.kubectl('delete pod --all --grace-period=1')
    await release.kubectl(`delete namespace ${namespace} --wait=false`)
  })
  return release
}
