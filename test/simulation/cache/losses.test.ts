/* With the files of `holdfast init --cache` and no operator, a cache begins, and returns after any loss. */
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { init } from '../../../cli/init/init.ts'
import { planOf } from '../../../cli/init/plan.ts'
import { votersOf } from '../../../shared/replication/deployment.ts'
import { Shards } from '../cluster/shards.ts'
import { VirtualClient } from '../world/client.ts'
import { Machine } from '../world/machine.ts'
import { SentinelMachine } from '../world/sentinel-machine.ts'
import { World } from '../world/world.ts'

const HOSTS = ['10.0.1.1', '10.0.1.2', '10.0.1.3']

/** By the kind of program; without the clients' password. */
function filesOf(hosts: string[], more = {}) {
  const { path, remove } = mkdtempDisposableSync(join(tmpdir(), 'holdfast-cache-'))
  const flags = { hosts, output: path, cache: true, ...more }
  init(flags)
  const files = { server: [], sentinel: [], proxy: [] }
  for (const { kind, host, configFile } of planOf(flags).services) {
    const text = readFileSync(join(path, host, configFile), 'latin1')
    files[kind].push(kind === 'server' ? text.replace(/^requirepass .*/m, '') : text)
  }
  remove()
  return files
}

function isRecorded(primary: Machine, servers: Machine[]): boolean {
  const { record, state } = primary.node.deployment
  const isVoter = ({ node }: Machine) => votersOf(record).some(({ id }) => id === node.quorum.memberId)
  return state === 'confirmed' && servers.every(isVoter)
}

function withSentinels() {
  const files = filesOf(HOSTS)
  const world = new World(1)
  const servers = HOSTS.map((host, at) => new Machine(world, host, files.server[at]))
  const newSentinels = () => HOSTS.map((host, at) => new SentinelMachine(world, host, files.sentinel[at]))
  let sentinels = newSentinels()
  const ask = ({ host }: Machine, line: string) => new VirtualClient(world, host).ask(line)
  const find = () => {
    const running = servers.filter(({ isRunning }) => isRunning)
    const [primary, other] = running.filter(({ node }) => !node.replication.linkUp())
    const isNamed = sentinels.every(({ state }) => {
      const named = state.masters.get('mymaster').primary
      return named.host === primary?.host && !named.sdown
    })
    return isNamed && !other && isRecorded(primary, running) ? primary : undefined
  }
  const serving = () => {
    world.run(2000)
    world.runUntil(() => find() !== undefined, 30_000)
    return find()
  }
  const wipe = (server: Machine, edit = (text: string) => text) =>
    server.replaceDisk(edit(files.server[servers.indexOf(server)]))
  const wipeSentinels = () => {
    for (const sentinel of sentinels) sentinel.kill()
    sentinels = newSentinels()
    for (const sentinel of sentinels) sentinel.boot()
  }
  for (const each of [...servers, ...sentinels]) each.boot()
  return { world, servers, ask, serving, wipe, wipeSentinels }
}

test('with sentinels it returns after each loss, with its keys if a copy is left', () => {
  const { world, servers, ask, serving, wipe, wipeSentinels } = withSentinels()
  // For the primary and its replicas: it runs on, is restarted, is wiped, or stays down. With ! the
  // sentinels are wiped too.
  for (const fates of ['r--', 'w--', 'ww-', 'rrr', 'www', 'wrr', 'rww', 'drr', 'dww', 'ddw', 'wdd', 'www!']) {
    const primary = serving()
    expect(ask(primary, 'SET k v'), fates).toBe('+OK')
    world.run(1500)
    for (const [at, server] of [primary, ...servers.filter(each => each !== primary)].entries()) {
      if (fates[at] === '-') continue
      server.kill()
      if (fates[at] === 'w') wipe(server)
      if (fates[at] !== 'd') server.boot()
    }
    if (fates.endsWith('!')) wipeSentinels()
    expect(ask(serving(), 'EXISTS k'), fates).toBe(fates.includes('-') ? ':1' : ':0')
    for (const server of servers) if (!server.isRunning) server.boot()
  }
})

test('a store is given no record, and takes none', () => {
  const { world, servers, ask, serving, wipe } = withSentinels()
  const record = JSON.stringify(serving().node.deployment.record)
  for (const server of servers) {
    server.kill()
    wipe(server, text => text.replace('cache-mode yes', ''))
    server.boot()
  }
  world.run(10_000)
  expect(ask(servers[0], `DEPLOYMENT RECALL ${record}`)).toContain('only a cache')
  expect(ask(servers[0], 'SET k v')).toContain('MASTERDOWN')
})

test('a cache loads no old snapshot, and has no quorum writes', () => {
  const world = new World(1)
  const server = world.boot(HOSTS[0], 'cache-mode yes\nsave ""\n')
  const ask = (line: string) => new VirtualClient(world, server.host).ask(line)
  world.run(100)
  expect([ask('SET k v'), ask('SAVE')]).toEqual(['+OK', '+OK'])
  server.kill()
  server.boot()
  world.run(100)
  expect(ask('EXISTS k')).toBe(':0')
  expect(ask('CONFIG SET quorum-writes receipt')).toContain('a cache has no quorum writes')
  const store = new Machine(world, HOSTS[1], 'cache-mode yes\nquorum-writes receipt\n')
  store.boot()
  world.run(100)
  expect([store.exitCode, store.log.at(-1)]).toEqual([1, expect.stringContaining('Remove cache-mode')])
})

test.each(['node-', '10.0.1.'])('so does a cluster, on the hosts %s*', prefix => {
  const shards = new Shards(1, { shards: 3, servers: 9, nodeTimeoutMs: 5000, directives: [] })
  const { servers, world } = shards
  const [key] = shards.keys
  const files = filesOf(
    servers.map((_, at) => `${prefix}${at + 1}`),
    { shards: 3 },
  ).server
  const wipe = (some: Machine[]) => {
    for (const server of some) {
      server.kill()
      server.replaceDisk(files[servers.indexOf(server)])
      server.boot()
    }
  }
  const expectWhole = (exists: string) => {
    shards.settle()
    shards.until(() => servers.every(server => isRecorded(shards.primaryOf(server), [server])))
    expect(shards.ask(shards.owner(key), `EXISTS ${key}`)).toBe(exists)
    shards.demand(shards.owner(key), `SET ${key} v`)
    world.run(100)
  }
  wipe(servers)
  expectWhole(':0')
  wipe(servers.slice(0, 1))
  expectWhole(':1')
  // Nobody tells it of the failover in time.
  const successor = shards.owner(key)
  shards.isolate(servers[0])
  wipe(servers.slice(0, 1))
  world.run(4000)
  world.network.heal()
  expectWhole(':1')
  wipe(servers.slice(0, 3))
  successor.kill()
  shards.until(() => shards.owner(key) !== undefined)
  successor.boot()
  expectWhole(':0')
  wipe(servers)
  expectWhole(':0')
})
