/* Rotations and settings on hosts of `holdfast init`, where some process is not as the manual expects. */
import { cpSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { operate } from '../../cli/core/operation/operation.ts'
import { init } from '../../cli/init/init.ts'
import { addPasswords, usePasswords } from '../../cli/jobs/settings/rotation.ts'
import { releaseTarget } from '../../cli/kubernetes/access.ts'
import { planForPods } from '../../cli/kubernetes/manager/password-plan.ts'
import { ToolProcess } from '../simulation/world/tool-ports.ts'
import { addHost, addProxy } from './manual/hosts.ts'
import { foundSite } from './manual/init.ts'
import { Operator } from './operator.ts'
import { planFrom } from './plan.ts'
import { Scene } from './scene.ts'
import { SimulatedTestbed } from './simulated/testbed.ts'
import { boot, shutDown } from './testbed.ts'

async function start(variant = '') {
  const bed = new SimulatedTestbed(1)
  onTestFinished(() => bed[Symbol.dispose]())
  const scene = new Scene(bed, planFrom(1, variant))
  const operator = new Operator(scene)
  scene.writersRest = true
  await foundSite(scene, operator)
  await bed.sleep(2000)
  const tool = async (line: string): Promise<string> => {
    const exit = await operator.type(operator.at(scene.active, ...line.split(' ')), { stdin: 'new\r\n' })
    return `${exit.stdout}${exit.stderr}exit ${exit.code}`
  }
  const askAll = async (kind: 'server' | 'sentinel', line: string): Promise<string[]> => {
    const replies = new Set<string>()
    for (const each of scene.reachable(kind)) replies.add(`${await scene.ask(each, line.split(' '))}`)
    return [...replies]
  }
  return { bed, scene, operator, tool, askAll }
}

test('a proxy with the old password holds up a rotation, and after --force nothing looks healthy', async () => {
  const { bed, scene, operator, tool } = await start()
  await addProxy(scene, operator, scene.active)
  const { address, unit } = scene.members(scene.active, 'proxy').at(-1)
  await tool('rotate-password')
  scene.password = 'new'
  expect(await tool('rotate-password --finish --dry-run')).toContain(`lose the sentinels: ${address}. `)
  expect(await tool('rotate-password --finish --force')).toContain('exit 0')
  expect(await tool('status')).toMatch(new RegExp(`^mymaster: .*\nwarning.*${address}.*password`))
  for (const sentinel of scene.reachable('sentinel')) {
    await sentinel.unit.stop('SIGTERM')
    await sentinel.unit.start()
  }
  await bed.sleep(6000)
  expect(unit.machine.node.unreadiness).toContain('refuse its login')
  expect(await tool('status')).toMatch(new RegExp(`warning.*${address}.*sentinels refuse it`))
})

test.each(['', 'shards'])('a client with the old password holds up a rotation: %s', async variant => {
  const { scene, tool } = await start(variant)
  const kinds = variant === '' ? (['proxy', 'sentinel', 'server'] as const) : (['proxy', 'server'] as const)
  const clients = kinds.map(kind => scene.connect(scene.members(scene.active, kind).at(-1)))
  for (const [at, client] of clients.entries())
    await client.ask([['HELLO', '2', 'AUTH', 'default', scene.password, 'SETNAME', `at-${kinds[at]}`]])
  await tool('rotate-password')
  scene.password = 'new'
  for (const flags of ['--finish --dry-run', '--finish']) {
    const said = await tool(`rotate-password ${flags}`)
    expect(said).toMatch(/The old password stays.*exit 1/s)
    expect(said.match(/at-\w+/g)!.sort()).toEqual(kinds.map(kind => `at-${kind}`))
  }
  for (const client of clients) await client.ask([['AUTH', 'new']])
  expect(await tool('rotate-password --finish')).toMatch(/old passwords are removed.*exit 0/s)
})

test('a host that has missed a rotation counts in the next failover, and then gets the password', async () => {
  const { bed, scene, tool, askAll } = await start()
  const [first, , late] = scene.active.hosts
  const old = scene.password
  await late.losePower()
  await tool('rotate-password -t 1')
  scene.password = 'new'
  expect(await tool('rotate-password -t 1 --finish')).toMatch(/keep the old password.*exit 0/s)
  await boot(late)
  await bed.sleep(4000)
  expect(await tool('status')).toContain('rotate-password --finish')
  await first.losePower()
  expect((await scene.primary()).host).not.toBe(first)
  await boot(first)
  await bed.sleep(4000)
  expect(await tool('rotate-password --finish')).toMatch(/new secrets.*exit 0/s)
  for (const kind of ['server', 'sentinel'] as const)
    expect(await askAll(kind, `AUTH ${old}`)).toEqual([expect.stringContaining('WRONGPASS')])
})

test('--finish completes a rotation that was interrupted before the sentinels used the password', async () => {
  const { bed, tool, askAll } = await start()
  for (const kind of ['server', 'sentinel'] as const) await askAll(kind, 'ACL SETUSER default >new')
  await bed.sleep(2000)
  expect(await tool('rotate-password --finish')).toMatch(/old passwords are removed.*exit 0/s)
})

test("--finish completes a rotation that was interrupted while a proxy had the nodes' secret", async () => {
  const { bed, scene, tool, askAll } = await start()
  const [late] = scene.active.hosts
  const old = scene.password
  await late.losePower()
  await scene.primary()
  await bed.sleep(2000)
  await tool('rotate-password -t 1')
  scene.password = 'new'
  await tool('rotate-password -t 1 --finish')
  await boot(late)
  await bed.sleep(4000)
  scene.password = old
  await askAll('sentinel', 'ACL SETUSER default >new')
  scene.password = 'new'
  await askAll('sentinel', 'SENTINEL CONFIG SET sentinel-pass new')
  await askAll('sentinel', 'ACL SETUSER holdfast-node >next')
  await bed.sleep(2000)
  expect(await tool('rotate-password --finish')).toMatch(/old passwords are removed.*exit 0/s)
})

test('a rotation waits for a sentinel that connects anew, but not for one that cannot log in', async () => {
  const { bed, scene, tool } = await start()
  const sentinel = scene.connect(scene.reachable('sentinel')[2])
  const set = ['SENTINEL', 'SET', 'mymaster', 'auth-user']
  await sentinel.ask([
    ['AUTH', scene.password],
    [...set, 'nobody'],
  ])
  expect(await tool('rotate-password')).toMatch(/Nothing was changed, .* logged in to no server\.\nexit 1/)
  bed.after(500, () => sentinel.send([...set, 'holdfast-node'], () => {}))
  expect(await tool('rotate-password')).toContain('exit 0')
})

test('a setting reaches both sites and the sentinels, or the command names who lacks it', async () => {
  const { scene, operator, tool, askAll } = await start()
  await foundSite(scene, operator)
  const line = 'config set --each maxclients 900 loglevel warning timeout 99 -t 1'
  expect(await tool(`${line} --dry-run`)).toMatch(
    /Change maxclients, loglevel, timeout on .*Change loglevel on .*exit 0/s,
  )
  expect(await askAll('server', 'CONFIG GET maxclients')).toEqual(['maxclients,10000'])
  await scene.standby.hosts[2].losePower()
  expect(await tool(line)).toMatch(/own loglevel .*: proxy .*10\.0\.6\.2:6379.*lacks the change.*exit 2/s)
  for (const { unit } of scene.reachable('server')) expect(unit.config).toContain('maxclients 900')
  for (const { unit } of scene.reachable('sentinel')) expect(unit.config).toContain('loglevel warning')
})

test('no job misses a host that was removed and stopped a moment ago', async () => {
  const { scene, operator, tool } = await start()
  await addHost(scene, operator, scene.active)
  const gone = scene.active.hosts.pop()
  expect(await tool(`members remove ${gone.name}`)).toContain('exit 0')
  await shutDown(gone)
  for (const line of ['quorum-writes fsync', 'config set --each maxclients 900', 'rotate-password']) {
    const said = await tool(line)
    expect(said).toContain('exit 0')
    expect(said).not.toContain(`${gone.name}:6379`)
  }
})

test('without CONFIG a user can be set, and a setting is refused with the way on', async () => {
  const { tool } = await start('no-config')
  expect(await tool('user set shop on')).toContain('exit 0')
  expect(await tool('user set shop >first')).not.toContain('earlier passwords')
  expect(await tool('user set shop >second')).toContain('also keeps its earlier passwords')
  expect(await tool('config set timeout 99')).toMatch(/rename-command.*update.sh.*exit 1/s)
})

async function changeInPod(bed: SimulatedTestbed, scene: Scene, variant = ''): Promise<void> {
  const sentinels = scene.members(scene.sites.at(-1), 'sentinel').map(({ address }) => address)
  const env = {
    ...{ POD_NAME: '10', HOLDFAST_DOMAIN: '0.2.2', HOLDFAST_PORT: '6379', POD_NAMESPACE: '-' },
    ...{ HOLDFAST_BIND: '-', HOLDFAST_CONFIG: '-', HOLDFAST_DATA: '-', HOLDFAST_PRIMARY_NAME: 'mymaster' },
    HOLDFAST_SENTINELS: sentinels.join(),
    HOLDFAST_CLUSTER_SERVICE: variant && '10.0.2.2:6379',
    HOLDFAST_SERVER_USER: 'holdfast-node',
    HOLDFAST_PASSWORD_FILE: join(scene.active.output, 'secrets/password'),
  }
  await new ToolProcess(bed.world, {}).finish(() =>
    operate(releaseTarget(env), { title: 'rotate-password' }, async op => {
      const plan = await planForPods(op, 'new', 'new')
      await addPasswords(plan)
      await usePasswords(plan)
    }),
  )
}

test.each(['', 'shards'])("the manager's plan gives a password to all nodes: %s", async variant => {
  const { bed, scene, operator, askAll } = await start(variant)
  if (variant === '') await foundSite(scene, operator)
  await changeInPod(bed, scene, variant)
  scene.password = 'new'
  expect(await askAll('server', 'CONFIG GET masterauth')).toEqual(['masterauth,new'])
  expect(await askAll('sentinel', 'SENTINEL CONFIG GET sentinel-pass')).toEqual(
    variant ? [] : ['sentinel-pass,new'],
  )
})

test.each(['', 'shards names'])(
  'a rotation finds its files, and not a copy for other hosts: %s',
  async variant => {
    const { scene, tool } = await start(variant)
    const [own, copy, before] = [scene.active.output, `${scene.active.output}-staging`, process.cwd()]
    cpSync(own, copy, { recursive: true })
    init({ hosts: ['x,y,z'], output: copy, force: true })
    process.chdir(dirname(own))
    await tool('rotate-password').finally(() => process.chdir(before))
    const passwords = [own, copy].map(path => readFileSync(join(path, 'secrets/password'), 'utf8'))
    expect(passwords).toEqual(['new\n', `${scene.password}\n`])
  },
)
