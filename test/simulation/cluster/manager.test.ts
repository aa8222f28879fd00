/* The rounds of the chart's manager and the steps of `helm test`, with real nodes and a stand-in for the API. */
import { expect, test, vi } from 'vitest'
import { sleep } from '../../../cli/core/io/ports.ts'
import { Api } from '../../../cli/kubernetes/api.ts'
import { clusterSteps } from '../../../cli/kubernetes/cluster/check-steps.ts'
import { ShardKeeper } from '../../../cli/kubernetes/cluster/shard-keeper.ts'
import type { Machine } from '../world/machine.ts'
import { holdfast, ToolProcess } from '../world/tool-ports.ts'
import { World } from '../world/world.ts'
import { PORT, RECORDED } from './shards.ts'

const ROUNDS_MAX = 60

/** Its pods are named `r-shard-0-0` and so on. */
class Release {
  readonly world = new World(1)
  /** The names of the StatefulSets. */
  readonly sets = new Set<string>()
  private readonly pods = new Map<string, Machine>()
  private readonly env: NodeJS.ProcessEnv
  private boots = 0

  constructor(mode: string) {
    this.env = {
      ...{ HOLDFAST_SERVICE_ACCOUNT: '-', KUBERNETES_SERVICE_HOST: '-', KUBERNETES_SERVICE_PORT: '443' },
      ...{ POD_NAMESPACE: '-', HOLDFAST_FULLNAME: 'r', HOLDFAST_DOMAIN: 'pods', HOLDFAST_PORT: `${PORT}` },
      HOLDFAST_CLUSTER_SERVICE: `r-shard-0-0.pods:${PORT}`,
      HOLDFAST_QUORUM_WRITES: mode,
    }
  }

  readonly api = async (method: string, path: string): Promise<string> => {
    if (method === 'DELETE') this.sets.delete(path.split('/').at(-1)!)
    const annotations = { 'holdfast.io/shards': this.env.HOLDFAST_SHARDS }
    const spec = { replicas: Number(this.env.HOLDFAST_SHARD_SIZE) }
    return JSON.stringify({ items: [...this.sets].map(name => ({ metadata: { name, annotations }, spec })) })
  }

  scale(shards: number, size: number): Promise<string> {
    Object.assign(this.env, { HOLDFAST_SHARDS: `${shards}`, HOLDFAST_SHARD_SIZE: `${size}` })
    for (let number = 0; number < shards; number++) this.sets.add(`r-shard-${number}`)
    const wanted = [...this.sets].flatMap(set => Array.from({ length: size }, (_, at) => `${set}-${at}`))
    for (const [name, pod] of this.pods) if (!wanted.includes(name)) pod.kill()
    return this.renew(...wanted.filter(name => !this.pods.has(name)))
  }

  /** These pods get empty volumes and new addresses. Returns the manager's log, when `helm test` has passed. */
  renew(...names: string[]): Promise<string> {
    for (const name of names) {
      const [host, ip] = [`${name}.pods`, `10.0.0.${++this.boots}`]
      const config = [
        ...['cluster-enabled yes', 'cluster-node-timeout 1000', 'cluster-allow-replica-migration no'],
        ...[`cluster-announce-ip ${ip}`, `cluster-announce-hostname ${host}`, `replica-announce-ip ${host}`],
        ...['appendonly yes', 'save ""', 'repl-diskless-sync-delay 0', RECORDED],
        `quorum-writes ${this.env.HOLDFAST_QUORUM_WRITES || 'no'}`,
      ]
      this.pods.get(name)?.kill()
      this.world.network.names.set(host, ip)
      this.pods.set(name, this.world.boot(ip, config.join('\n')))
    }
    return new ToolProcess(this.world).finish(() => this.manage())
  }

  async ask(line: string, ...words: string[]): Promise<string> {
    const args = `cli -c -u ${this.env.HOLDFAST_CLUSTER_SERVICE} ${line}`.split(' ')
    const { stdout, stderr } = await holdfast(this.world, [...args, ...words])
    return stdout + stderr
  }

  private async manage(): Promise<string> {
    let log = ''
    const manager = new ShardKeeper(this.env, line => (log += `${line}\n`))
    for (let round = 0; round < ROUNDS_MAX && manager.pending !== null; round++)
      await sleep(await manager.round())
    expect(manager.pending, log).toBeNull()
    for (const [what, work] of clusterSteps(this.env, false)) expect(await work(), what).toBeNull()
    return log
  }
}

test('a release with quorum writes forms, grows and shrinks, and outlives the volume of a primary', async () => {
  const release = new Release('receipt')
  using _api = vi.spyOn(Api.prototype, 'ask').mockImplementation(release.api)
  await release.scale(1, 3)
  await release.ask('SET a kept')
  await release.scale(2, 3)
  expect(await release.renew('r-shard-1-0')).toContain('r-shard-1-0 becomes a replica')
  await release.scale(1, 3)
  expect([...release.sets]).toEqual(['r-shard-0'])
  expect(await release.ask('GET a')).toContain('kept')
})

test('an asynchronous release changes the size of its shards, and outlives all volumes of one', async () => {
  const release = new Release('')
  using _api = vi.spyOn(Api.prototype, 'ask').mockImplementation(release.api)
  await release.scale(3, 1)
  await release.ask('SET b kept')
  await release.scale(3, 3)
  await release.scale(3, 2)
  const log = await release.renew('r-shard-0-0', 'r-shard-1-0', 'r-shard-1-1')
  expect(log).toContain('All pods of r-shard-1 have lost their volumes')
  expect(await release.ask('GET b')).toContain('kept')
})

test.each(['', 'receipt'])('shards that begin empty get the functions of another: mode "%s"', async mode => {
  const release = new Release(mode)
  using _api = vi.spyOn(Api.prototype, 'ask').mockImplementation(release.api)
  const [shards, size] = mode === '' ? [3, 1] : [2, 3]
  await release.scale(shards, size)
  await release.ask(
    'FUNCTION LOAD',
    "#!lua name=shop\nredis.register_function('f', function() return 42 end)",
  )
  const lost = mode === '' ? ['1-0', '2-0'] : ['1-0', '1-1', '1-2']
  await release.renew(...lost.map(pod => `r-shard-${pod}`))
  expect(await release.ask('FCALL f 1 a')).toMatch(/^42$/m)
})
