/* What a webhook's receiver gets from three hosts with the files of `holdfast init`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { SimulatedTestbed } from '../jobs/simulated/testbed.ts'
import { boot, type Host, shutDown } from '../jobs/testbed.ts'
import { withRepeats } from '../support/suite.ts'
import { VirtualClient } from './world/client.ts'

/** Every condition that lasts is recorded within this time. */
const ALL_MS = 60_000

class Hosts extends SimulatedTestbed {
  readonly env: Record<string, string> = {}
  private readonly output = join(this.directory, 'hosts')

  /** The first has the primary, and the tools ask the second. */
  static async founded(machines?: Record<string, string>, zones?: Record<string, string>): Promise<Hosts> {
    const it = new Hosts(Number(process.env.HOLDFAST_SEED ?? 1))
    Object.assign(it.world, { machines, zones })
    for (let i = 0; i < 3; i++) await it.addHost(false)
    await it.install(it.hosts, it.hosts)
    await it.must(`members found ${it.hosts.map(({ name }) => name).join(' ')} --proxy-port 16379`)
    await it.news(30_000)
    return it
  }

  async install(all: Host[], fresh: Host[], ...more: string[]): Promise<string> {
    const flags = `--hosts ${all.map(({ name }) => name)} --set journal-webhook=${this.webhook.url}`
    const init = await this.holdfast(
      ['init', '--force', '--output', this.output, ...more, ...flags.split(' ')],
      this,
    )
    expect(init.code, init.stderr).toBe(0)
    this.env.HOLDFAST_PASSWORD = readFileSync(join(this.output, 'secrets/password'), 'utf8').trim()
    for (const host of fresh) await host.install(join(this.output, host.name))
    return init.stdout
  }

  run(line: string, at: Host = this.hosts[1]) {
    return this.holdfast([...line.split(' '), '-u', `${at.name}:26379`], this)
  }

  async must(line: string): Promise<void> {
    const { code, stdout, stderr } = await this.run(line)
    expect(code, stdout + stderr).toBe(0)
  }

  client(host: Host, port = 6379): VirtualClient {
    const client = new VirtualClient(this.world, host.address, port)
    client.ask(`AUTH ${this.env.HOLDFAST_PASSWORD}`)
    return client
  }

  /** The messages since the last call, after so many ms. */
  async news(ms = ALL_MS): Promise<string[]> {
    await this.sleep(ms)
    return this.webhook.taken
      .splice(0)
      .map(({ severity, kind, topic, condition }) =>
        condition
          ? `${condition.state === 'ended' ? 'ended' : severity} ${topic.trim()}`
          : `${kind} ${kind === 'failover' ? severity : topic}`,
      )
  }
}

const unit = (host: Host, kind: string) => host.units.find(each => each.kind === kind)

async function kill(host: Host): Promise<void> {
  for (const each of host.units) await each.stop('SIGKILL')
}

withRepeats(
  test,
  [['without power', (host: Host) => host.losePower()]],
  [['killed', kill]],
)("the primary's host, %s, is one alarm that ends once", async (_, fault) => {
  using it = await Hosts.founded()
  await fault(it.hosts[0])
  expect(await it.news()).toEqual(['failover warning', 'warning host-down 10.0.1.2'])
  expect((await it.run('status')).stdout).toMatch(
    /^mymaster: 1 problem$.*^warning: The host.*^ {2}- The replica/ms,
  )
  expect((await it.run('doctor')).stdout).toMatch(/^warning: The host.*^ {2}- The replica/ms)
  await boot(it.hosts[0])
  expect(await it.news()).toEqual(['ended host-down 10.0.1.2'])
})

test('a dead host of a cluster is one alarm too, and its drain and its replacement are none', {
  tags: 'release',
}, async () => {
  using it = new Hosts(1)
  for (let i = 0; i < 3; i++) await it.addHost(false)
  const printed = await it.install(it.hosts, it.hosts, '--shards', '3')
  const create = /cluster create .*/.exec(printed)[0].split(' ')
  expect(await it.holdfast(create, it)).toMatchObject({ code: 0 })
  await it.news(30_000)
  await it.hosts[0].losePower()
  expect(await it.news()).toEqual(['failover warning', 'warning host-down 10.0.1.2'])
  expect((await it.holdfast(['status', '10.0.2.2:6379'], it)).stdout).toContain('cluster: 1 problem\n')
  await boot(it.hosts[0])
  expect(await it.news(40_000)).toEqual(['ended host-down 10.0.1.2'])
  expect(await it.holdfast('members drain 10.0.3.2 -u 10.0.2.2:6379'.split(' '), it)).toMatchObject({
    code: 0,
  })
  await shutDown(it.hosts[2])
  expect((await it.news(25_000)).filter(each => !each.startsWith('job '))).toEqual([])
  await boot(it.hosts[2])
  expect(await it.holdfast('members resume 10.0.3.2 -u 10.0.2.2:6379'.split(' '), it)).toMatchObject({
    code: 0,
  })
  await it.news(15_000)
  const fresh = await it.addHost(false)
  await it.install([fresh, it.hosts[1], it.hosts[2]], [fresh], '--shards', '3')
  const replace = 'members replace 10.0.1.2 10.0.4.2 -u 10.0.2.2:6379'
  expect(await it.holdfast(replace.split(' '), it)).toMatchObject({ code: 0 })
  expect((await it.news(20_000)).filter(each => each !== 'job members replace')).toEqual([])
})

test('a host that was cut off brings no alarms back', { tags: 'release' }, async () => {
  using it = await Hosts.founded()
  const { receiver } = it.world
  it.world.receiver = (host, body, answer) =>
    host === '10.0.3.2' ? answer('ETIMEDOUT') : receiver(host, body, answer)
  await it.hosts[2].cutOff()
  expect(await it.news(2 * ALL_MS)).toEqual(['warning host-down 10.0.3.2'])
  await it.hosts[2].reconnect()
  it.world.receiver = receiver
  expect(await it.news(2 * ALL_MS)).toEqual(['ended host-down 10.0.3.2'])
})

test('a dead host hides no other fault, and what stays down after it is told', {
  tags: 'release',
}, async () => {
  using it = await Hosts.founded()
  await kill(it.hosts[2])
  it.client(it.hosts[0]).ask('CONFIG SET maxmemory 1 force yes')
  await unit(it.hosts[1], 'proxy').stop('SIGKILL')
  expect((await it.news()).sort()).toEqual([
    'critical out-of-memory 10.0.1.2:6379',
    'setting maxmemory',
    'warning host-down 10.0.3.2',
    'warning proxy-down 10.0.2.2:16379',
  ])
  for (const kind of ['sentinel', 'proxy']) await unit(it.hosts[2], kind).start()
  expect(await it.news()).toEqual(['ended host-down 10.0.3.2', 'warning replica-down 10.0.3.2:6379'])
  await unit(it.hosts[1], 'server').stop('SIGKILL')
  expect((await it.news()).join()).toMatch(/critical (primary-down|no-leader)/)
})

test('each job is one message with all its steps', { tags: 'release' }, async () => {
  using it = await Hosts.founded()
  it.env.HOLDFAST_NEW_PASSWORD = 'a-new-password-of-some-length'
  for (const line of ['failover', 'config set maxmemory 1gb', 'rotate-password', 'rotate-password --finish'])
    await it.must(line)
  await it.sleep(ALL_MS)
  const sent = it.webhook.taken.flatMap(each => each.steps ?? []).map(({ id }) => id)
  expect((await it.news(0)).sort()).toEqual([
    'job config set',
    'job failover',
    'job rotate-password',
    'job rotate-password',
  ])
  it.env.HOLDFAST_PASSWORD = it.env.HOLDFAST_NEW_PASSWORD
  const users = JSON.parse((await it.run('events --json --kind user')).stdout)
  expect(sent).toEqual(expect.arrayContaining([users[0].id, users.at(-1).id]))
})

test('a drained host may be away, and neither that nor a job excuses another', {
  tags: 'release',
}, async () => {
  using it = await Hosts.founded()
  const alarms = async () => (await it.news()).filter(each => !/^(member|job) /.test(each))
  await it.must('members drain 10.0.3.2')
  await shutDown(it.hosts[2])
  expect(await alarms()).toEqual([])
  await boot(it.hosts[2])
  for (const port of [6379, 26379])
    for (const host of it.hosts) it.client(host, port).ask('CLIENT SETNAME holdfast-job:failover:1')
  await it.sleep(5000)
  await unit(it.hosts[1], 'server').stop('SIGKILL')
  expect(await alarms()).toEqual(['warning replica-down 10.0.2.2:6379'])
})

test.each([
  ['itself', 0],
  ['a former primary', 2],
])('a new host whose files name %s only waits', { tags: 'release' }, async (_, place) => {
  using it = await Hosts.founded()
  await it.must('failover')
  await it.news(15_000)
  const fresh = await it.addHost(false)
  await it.install(it.hosts.slice(0, 3).with(place, fresh), [fresh])
  expect((await it.news()).sort()).toEqual(['member wait 10.0.4.2:26379', 'member wait 10.0.4.2:6379'])
  expect((await it.run('status', fresh)).stdout).toMatch(/^mymaster: 1 problem$.*members (add|replace)/ms)
  await it.must(`members replace ${it.hosts[place].name} 10.0.4.2`)
  await it.sleep(20_000)
  await shutDown(it.hosts[place])
  expect(await it.news(40_000)).toEqual(['job members replace'])
})

test('the alarms of a dead host end when it is replaced', { tags: 'release' }, async () => {
  using it = await Hosts.founded()
  it.client(it.hosts[2]).ask('CLIENT PAUSE 600000')
  expect(await it.news(20_000)).toContain('warning paused 10.0.3.2:6379')
  await kill(it.hosts[2])
  const fresh = await it.addHost(false)
  await it.install([it.hosts[0], it.hosts[1], fresh], [fresh])
  await it.news(20_000)
  await it.must('members replace 10.0.3.2 10.0.4.2')
  expect(await it.news(30_000)).toEqual(
    expect.arrayContaining(['ended paused 10.0.3.2:6379', 'ended host-down 10.0.3.2']),
  )
})

test('a webhook that fails is a condition, and one that is slow gets each event once', {
  tags: 'release',
}, async () => {
  using it = await Hosts.founded()
  const { receiver } = it.world
  const client = it.client(it.hosts[0])
  it.world.receiver = (host, body, answer) => receiver(host, body, () => it.after(1000, () => answer('')))
  for (let i = 0; i < 40; i++) client.ask(`ACL SETUSER user-${i}`)
  expect(await it.news()).toHaveLength(40)
  it.world.receiver = (_host, _body, answer) => answer('status 503')
  client.ask('ACL SETUSER late')
  await it.sleep(2 * ALL_MS)
  expect((await it.run('status')).stdout).toMatch(/1 problem$.*^warning: The webhook fails .*: status 503/ms)
  it.world.receiver = receiver
  expect((await it.news()).sort()).toEqual(['ended webhook-failing', 'user late', 'warning webhook-failing'])
  await it.must('status')
})

test('a test tells whether the receiver has taken it', async () => {
  using it = await Hosts.founded()
  const { receiver } = it.world
  it.world.receiver = (_host, _body, answer) => answer('status 404')
  expect(await it.run('events --test')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('status 404'),
  })
  it.world.receiver = receiver
  await it.must('events --test')
  expect(await it.news(0)).toEqual(['test webhook', 'test webhook'])
})

/** The machines that the processes at each address announce, as pods do. */
const onNodes = (...names: string[]) =>
  Object.fromEntries(names.map((name, at) => [`10.0.${at + 1}.2`, name]))

test('pods on one node are an alarm until they have moved, and a dead node is remembered', {
  tags: 'release',
}, async () => {
  using it = await Hosts.founded(onNodes('a', 'a', 'a'))
  const alarms = async () => (await it.news()).filter(each => !each.startsWith('member '))
  const { code, stdout } = await it.run('status')
  expect(stdout).toMatch(/everything runs on one\nwarning: All servers run on one host, a\..*antiAffinity/s)
  expect(code).toBe(2)
  expect(await alarms()).toEqual(['warning single-point'])
  it.world.machines = onNodes('a', 'b', 'c')
  for (const [at, spare] of [
    [1, 'only b'],
    [2, 'any one host'],
  ]) {
    await shutDown(it.hosts[at])
    await boot(it.hosts[at])
    await it.sleep(5000)
    expect((await it.run('status')).stdout).toContain(`what can fail now: ${spare}\n`)
  }
  expect(await alarms()).toEqual(['ended single-point'])
  await it.hosts[2].losePower()
  expect(await alarms()).toEqual(['warning host-down c'])
  for (const host of it.hosts.slice(0, 2)) {
    await unit(host, 'sentinel').stop('SIGTERM')
    await unit(host, 'sentinel').start()
    await it.sleep(5000)
  }
  expect(await alarms()).toEqual([])
  expect(it.client(it.hosts[0], 26379).ask('SENTINEL SENTINELS mymaster')).toMatch(/machine(\W|\d)+c\b/)
  expect((await it.run('status')).stdout).toContain('no other host, with c down')
})

test('two of three hosts in one zone are an alarm until one has moved', { tags: 'release' }, async () => {
  using it = await Hosts.founded(undefined, onNodes('x', 'y', 'y'))
  const alarms = async () => (await it.news()).filter(each => each.includes('zone'))
  expect((await it.run('status')).stdout).toMatch(/any one host\nwarning: The loss of the zone y would leave/)
  await alarms()
  it.world.zones = onNodes('x', 'y', 'z')
  await shutDown(it.hosts[2])
  await boot(it.hosts[2])
  expect(await alarms()).toEqual(['ended single-zone'])
  expect((await it.run('status')).stdout).toContain('Any one zone can fail: x, y, z.')
})

test('a cluster knows which pods share a node, and the node of dead ones', { tags: 'release' }, async () => {
  using it = new Hosts(1)
  it.world.machines = onNodes('a', 'b', 'b')
  for (let i = 0; i < 3; i++) await it.addHost(false)
  const printed = await it.install(it.hosts, it.hosts, '--shards', '3')
  expect(await it.holdfast(/cluster create .*/.exec(printed)[0].split(' '), it)).toMatchObject({ code: 0 })
  const status = async () => (await it.holdfast(['status', '10.0.2.2:6379'], it)).stdout
  await it.sleep(2000)
  expect(await status()).toMatch(/what can fail now: only a\nwarning: The loss of b would/)
  await kill(it.hosts[0])
  await it.sleep(15_000)
  expect(await status()).toMatch(/no other host, with a down.*The host a is down/s)
})

test('hosts that all return empty are a critical alarm, until they are founded again', {
  tags: 'release',
}, async () => {
  using it = await Hosts.founded()
  const alarms = async (ms: number) => (await it.news(ms)).filter(each => !/^(member|job) /.test(each))
  for (const host of it.hosts) await host.losePower()
  for (const host of it.hosts) host.format()
  for (const host of it.hosts) await host.reconnect()
  await it.install(it.hosts, it.hosts)
  expect(await alarms(100_000)).toEqual([])
  expect(await alarms(ALL_MS)).toEqual(['critical not-founded'])
  await it.must(`members found ${it.hosts.map(({ name }) => name).join(' ')} --proxy-port 16379`)
  expect(await alarms(30_000)).toEqual(['ended not-founded'])
})

test('nobody ends the alarm of a later release', { tags: 'release' }, async () => {
  using it = await Hosts.founded()
  const client = it.client(it.hosts[0], 26379)
  const { deployment, entries } = JSON.parse(/{.*}/.exec(client.ask('SENTINEL EVENTS mymaster'))[0])
  const { at, order, node } = entries.at(-1)
  const alarms = ['of-tomorrow', 'fragile'].map(code => ({
    ...{ at, order, node, id: code, kind: 'condition', topic: code, severity: 'warning', text: '' },
    webhook: 'delivered',
    condition: { code, address: '', state: 'began' },
  }))
  client.ask(`SENTINEL JOURNAL mymaster ${JSON.stringify({ deployment, entries: alarms })}`)
  expect(await it.news()).toEqual(['ended fragile'])
})

test('short absences in a row raise no alarm when all hosts are back', async () => {
  using it = await Hosts.founded()
  // A sentinel asks the primary every 10 s, and may meet an absence each time.
  for (const host of [1, 2, 1, 2].map(at => it.hosts[at])) {
    await host.losePower()
    await it.sleep(7500)
    await boot(host)
    await it.sleep(1900)
  }
  expect(await it.news(20_000)).not.toContain('warning fragile')
})
