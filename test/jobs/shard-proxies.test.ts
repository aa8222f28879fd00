/* The tools and the proxies of a cluster on hosts of `holdfast init`, where something is not as it should be. */
import { Registry } from 'prom-client'
import { expect, onTestFinished, test } from 'vitest'
import { clusterVerdict } from '../../server/control/cluster-verdict.ts'
import { SECTIONS } from '../../server/info/sections.ts'
import { Subject } from '../../server/info/subject.ts'
import { scrape } from '../../shared/control/scrape.ts'
import { checkData, checkWriters } from './checks/data.ts'
import { addProxy } from './manual/hosts.ts'
import { foundSite } from './manual/init.ts'
import { Operator } from './operator.ts'
import { planFrom } from './plan.ts'
import { Scene } from './scene.ts'
import { SimulatedTestbed } from './simulated/testbed.ts'

/** The last proxy is beside an application. */
async function start() {
  const bed = new SimulatedTestbed(1)
  onTestFinished(() => bed[Symbol.dispose]())
  const scene = new Scene(bed, planFrom(1, 'shards'))
  const operator = new Operator(scene)
  scene.writersRest = true
  await foundSite(scene, operator)
  await addProxy(scene, operator, scene.active)
  await bed.sleep(2000)
  const proxies = scene.members(scene.active, 'proxy')
  const tool = async (line: string): Promise<string> => {
    const exit = await operator.type(line.replace('URL', proxies[0].address).split(' '), { stdin: 'new\n' })
    return `${exit.stdout}${exit.stderr}exit ${exit.code}`
  }
  return { bed, scene, proxies, tool }
}

test('a proxy shows that is drained, dead or full, hangs, or has an old password', async () => {
  const { bed, scene, proxies, tool } = await start()
  const [, dead, hung, own] = proxies
  const unready = (): (string | null)[] => proxies.map(({ unit }) => unit.machine.node.unreadiness)
  await tool(`members drain ${dead.host.name} -u URL`)
  await bed.sleep(2500)
  expect(unready()).toEqual([null, 'drained', null, null])
  expect(await tool('status URL')).toMatch(new RegExp(`^cluster: healthy.*${dead.address} +drained`, 's'))
  await tool(`members resume ${dead.host.name} -u URL`)
  await bed.sleep(1500)
  expect(unready()).toEqual([null, null, null, null])
  own.unit.config += 'maxclients 1\n'
  await own.unit.stop('SIGTERM')
  expect(await tool('status URL')).toMatch(/^cluster: healthy/)
  await own.unit.start()
  const client = scene.connect(own)
  await tool('rotate-password -u URL')
  scene.password = 'new'
  expect(await tool('rotate-password -u URL --finish')).toContain(`lose the nodes: ${own.address}. `)
  expect(await tool('rotate-password -u URL --finish --force')).toContain('exit 0')
  await dead.unit.stop('SIGKILL')
  hung.unit.machine.pause(60_000)
  await bed.sleep(5500)

  const { problems, notes } = JSON.parse((await tool('status URL --json')).replace(/exit 2$/, '')).cluster
  const { cluster, engine, proxyViews } = scene.members(scene.active, 'server')[0].unit.machine.node
  const page = clusterVerdict(cluster, () => new Error('It was not asked.'), proxyViews.roll.list())
  for (const found of [
    [...problems, ...notes],
    [...page.problems, ...page.notes],
  ])
    expect(
      found
        .filter(({ code }) => /proxy/.test(code))
        .map(each => `${each.code} ${each.address}`)
        .sort(),
    ).toEqual([
      `proxy-down ${dead.address}`,
      `proxy-down ${hung.address}`,
      `proxy-full ${own.address}`,
      `proxy-password ${own.address}`,
    ])
  expect(page.members.filter(({ kind }) => kind === 'proxy')).toHaveLength(4)
  const metrics = String(await scrape(SECTIONS, new Subject(engine.ctx), new Registry()))
  expect(metrics.match(/(?<=^holdfast_deployment_condition.code=")[^"]*(?=". 1)/gm)).toEqual([
    'proxy-down',
    'proxy-password',
    'proxy-full',
  ])
  client.close()
})

test('the tools find a cluster at its URL while a shard is down', { tags: 'release' }, async () => {
  const { bed, scene, proxies, tool } = await start()
  const [lost] = await scene.primaries()
  const { myself } = lost.unit.machine.node.cluster.topology
  const early = scene.connect(proxies[0])
  await early.ask([['AUTH', scene.password], ['DBSIZE']])
  for (const { unit } of scene.reachable('server'))
    if (unit.machine.node.cluster.topology.myself.shardId === myself.shardId) unit.machine.pause(120_000)
  // Without a majority of the primaries the cluster is down, so the writers wait at both shards.
  await bed.sleep(9000)
  scene.writersRest = false
  scene.stir()
  await bed.sleep(1000)
  const logins = await early.ask([
    ['AUTH', scene.password],
    ['HELLO', '2', 'AUTH', 'default', scene.password],
  ])
  expect(logins).toEqual(['OK', expect.arrayContaining(['standalone'])])
  expect(await tool('status URL')).toMatch(new RegExp(`The primary ${lost.address} .*exit 2$`, 's'))
  expect(await tool(`backups save ${bed.directory}/all.rdb URL`)).toContain(lost.address)
})

test('a shard that is removed waits for a proxy that has lost it with a write in flight', {
  tags: 'release',
}, async () => {
  const { bed, scene, proxies, tool } = await start()
  const [{ address, host, unit }] = await scene.primaries()
  const { topology } = unit.machine.node.cluster
  scene.writersRest = false
  await checkWriters(scene, 'writers')
  // The requests arrive, and their replies do not.
  bed.world.network.cut(host.address, proxies.at(-1).host.address)
  await bed.sleep(9000)
  let emptyS = 0
  const look = (): void => {
    if (topology.myself.slotCount === 0) emptyS++
    if (emptyS === 6) bed.world.network.heal()
    else bed.after(1000, look)
  }
  look()
  expect(await tool(`cluster remove-shard URL ${address}`)).toMatch(/has left the cluster.*exit 0$/s)
  expect(emptyS).toBe(6)
  await checkWriters(scene, 'writers')
  await checkData(scene)
})

test('doctor says when many requests wait for the order of their connection', {
  tags: 'release',
}, async () => {
  const { bed, scene, proxies, tool } = await start()
  expect(await tool('doctor URL')).not.toContain('pipeline-order')
  const client = scene.connect(proxies[0])
  const writes = Array.from({ length: 300 }, (_, n) => ['SET', `order:${n}`, '1'])
  await client.ask([['AUTH', scene.password], ...writes])
  await bed.sleep(1500)
  expect(await tool('doctor URL')).toMatch(
    /note: At the proxy \S+ \d+ requests of \d+ have waited .*\n +remedy: .*pipeline-order release/,
  )
  client.close()
})
