/* The pods' program follows a real Redis and takes over: the chart's configuration, on loopback. */
import { once } from 'node:events'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import type { ConnectionOptions } from 'node:tls'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { Conversation } from '../../../shared/io/net/conversation.ts'
import { Journal } from '../../kube/journal.ts'
import { asArguments } from '../../support/certificates.ts'
import { freePorts } from '../../support/free-port.ts'
import { PASSWORD, Pods } from '../../support/kubernetes/pods.ts'
import { type ServerProcess, startRedis, startSentinel } from '../../support/servers.ts'

const SERVERS = [0, 1, 2]
const SENTINELS = [3, 4, 5]
const ALL = [...SERVERS, ...SENTINELS]
const follows = expect.stringMatching(/^slave,outside\/127.0.0.1,\d+,connected/)

/** @param secureOf the TLS of a client of that port */
function clientsOf(pods: Pods, secureOf: (port: number) => ConnectionOptions | null = () => null) {
  const open = (port: number) =>
    Conversation.open({ host: '127.0.0.1', port }, 60_000, ['', PASSWORD], secureOf(port))
  const ask = (port: number, line: string): Promise<string> =>
    open(port)
      .then(talk => talk.ask(...line.split(' ')).finally(() => talk.close()))
      .then(String, String)
  const roles = () => Promise.all(SERVERS.map(pod => ask(pods.portOf(pod), 'ROLE')))

  async function takeOver(pod = 0): Promise<string> {
    const child = pods.launch(pod, 'take-over')
    const [said, [code]] = await Promise.all([child.stdout!.toArray(), once(child, 'close')])
    return `${code} ${said.join('')}`
  }

  /** Like the primary's Service, it leads to any pod, which relays. */
  async function connect() {
    const talk = await open(pods.portOf(1) + 2)
    const add = async (key: string, member: string): Promise<void> => {
      const answer = await talk.ask('SADD', key, member)
      if (answer instanceof Error) throw answer
    }
    return { add, close: () => talk.close() }
  }

  async function expectWritesOf(journal: Journal): Promise<void> {
    const { acknowledged } = journal
    await expect.poll(() => journal.acknowledged).toBeGreaterThan(acknowledged + 10)
    const members = async (key: string): Promise<string[]> => {
      let found = ''
      const read = async () => (found = await ask(pods.portOf(1) + 2, `SMEMBERS ${key}`))
      await expect.poll(read).toMatch(/^[\d,]*$/)
      return found.match(/\d+/g) ?? []
    }
    expect(await journal.lost(members)).toEqual([])
  }

  return { ask, connect, expectWritesOf, roles, takeOver }
}

function testTakeover(hasAll: boolean): void {
  const pods = new Pods()
  const { files, logs } = pods
  const secure = hasAll ? files.shown('client') : null
  let base: number
  let redis: ServerProcess
  let journal: Journal

  const portOf = (pod: number): number => pods.portOf(pod)
  const { ask, connect, expectWritesOf, roles, takeOver } = clientsOf(pods, port =>
    port === redis.port ? null : secure,
  )
  const expectAllWrites = () => expectWritesOf(journal)

  function writeConfigs(): void {
    pods.list(SERVERS, SENTINELS)
    pods.configure({
      ...(hasAll && {
        tls: { enabled: true, existingSecret: 'own', clientCertificates: true },
        'server.quorumWrites': 'receipt',
        'backup.to': files.path('backups'),
        'server.extraVolumeMounts': [{ name: 'backups', mountPath: files.path('backups') }],
      }),
    })
  }

  beforeAll(async () => {
    base = pods.base = await freePorts(19)
    writeFileSync(files.path('mover'), 'sésame')
    files.link('own', { 'ca.crt': 'ca.crt', 'tls.crt': 'server.crt', 'tls.key': 'server.key' })
    files.link('old', { 'ca.crt': 'other-ca.crt', 'tls.crt': 'stranger.crt', 'tls.key': 'stranger.key' })
    mkdirSync(files.path('backups'))
    writeConfigs()
    const args = asArguments({
      requirepass: PASSWORD,
      'repl-diskless-sync-delay': 0,
      'tls-port': portOf(6),
      'tls-cert-file': files.path('stranger.crt'),
      'tls-key-file': files.path('stranger.key'),
      'tls-ca-cert-file': files.path('other-ca.crt'),
    })
    redis = await startRedis({ args })
    pods.env = {
      HOLDFAST_FOLLOW: `127.0.0.1:${hasAll ? portOf(6) : redis.port}`,
      HOLDFAST_FOLLOW_USER: 'mover',
      HOLDFAST_FOLLOW_PASSWORD_FILE: files.path('mover'),
      ...(hasAll && {
        HOLDFAST_TLS_FOLDER: files.path('own'),
        HOLDFAST_FOLLOW_TLS_FOLDER: files.path('old'),
        HOLDFAST_FOLLOW_TLS_NAME: 'stranger',
      }),
    }
    await ask(redis.port, 'ACL SETUSER mover on >sésame +psync +replconf +ping +info +config')
    await ask(redis.port, 'DEBUG POPULATE 10000')
    journal = new Journal('relayed', connect)
  })

  afterEach(({ task }) => {
    if (task.result?.state === 'fail') pods.printLogs()
  })

  afterAll(async () => {
    await pods.remove()
    await journal.stop()
  })

  test('all servers follow and relay, under no address that a sentinel could use', async () => {
    pods.start(...ALL)
    await expect.poll(roles).toEqual([follows, follows, follows])
    await expectAllWrites()
    expect(logs[0]).toContain('writes could be lost')
    expect((await ask(redis.port, 'INFO replication')).match(/,port=0,/g)).toHaveLength(3)
    expect(await ask(portOf(1), 'GET key:1')).toBe('value:1')
    const relay = { host: '127.0.0.1', port: base + 2 }
    if (hasAll)
      await expect(Conversation.open(relay, 60_000, ['', PASSWORD], files.shown(null))).rejects.toThrow()
    const probe = async (pod: number) => {
      const to = { host: '127.0.0.1', port: portOf(pod) + 1, path: '/servingz', ...secure }
      const [response] = await once((hasAll ? https : http).get(to), 'response')
      return response.resume().statusCode
    }
    await expect.poll(() => Promise.all(ALL.map(probe))).toEqual(ALL.map(() => 200))
  })

  test('a takeover that cannot succeed changes nothing, and a restarted pod follows again', async () => {
    expect(await takeOver()).toMatch(/^1 .*NOPERM/s)
    await ask(redis.port, 'ACL SETUSER mover +client')
    await ask(redis.port, 'ACL SETUSER mover -psync')
    for (const line of ['CLIENT KILL TYPE replica', 'CLIENT PAUSE 3600000 WRITE']) await ask(redis.port, line)
    expect(await takeOver()).toMatch(/^1 .*has no link to the source/s)
    expect(await ask(redis.port, 'SET unpaused 1')).toBe('OK')
    await ask(redis.port, 'ACL SETUSER mover +psync')
    await pods.stop('SIGKILL', 2)
    expect(await takeOver()).toMatch(/^1 .*ECONNREFUSED/)
    expect(await takeOver(1)).toMatch(/^1 .*run it in the pod of/)
    pods.start(2)
    await expect.poll(roles).toEqual([follows, follows, follows])
    await expectAllWrites()
  })

  test('the takeover loses no write, and can be typed twice', async () => {
    journal.take()
    // Each is a new client, so some arrive between the steps. Handshakes of TLS are costly.
    const visits: Promise<string>[] = []
    const visiting = setInterval(() => visits.push(ask(portOf(2) + 2, 'INCR visits')), hasAll ? 1000 : 50)
    onTestFinished(() => clearInterval(visiting))
    if (!hasAll) await ask(redis.port, 'CLIENT PAUSE 3600000 WRITE')
    for (const _ of [1, 2]) expect(await takeOver()).toMatch(/^0 .*has taken over/s)
    await expectAllWrites()
    clearInterval(visiting)
    expect(journal.take().errors).toEqual([])
    expect((await Promise.all(visits)).filter(reply => /READONLY|NOREPLICAS/.test(reply))).toEqual([])
    expect(await ask(redis.port, 'SET late 1')).toContain('NOREPLICAS')
    await expect.poll(() => ask(base, 'INFO replication')).toContain('deployment_state:confirmed')
    if (!hasAll) return
    await expect.poll(() => ask(base, 'INFO quorum')).toContain('quorum_members_online:3')
    await expect
      .poll(() => String(readdirSync(files.path('backups'), { recursive: true })))
      .toMatch(/snapshot/)
  })

  test('no pod follows again, not even one that starts alone without its volume', async () => {
    await expect.poll(async () => String(await roles()).match(/connected/g)).toHaveLength(2)
    await pods.stop('SIGKILL', ...ALL)
    await ask(redis.port, 'CONFIG RESETSTAT')
    await pods.wipe(2, ...SENTINELS)
    pods.start(2, ...SENTINELS)
    await expect.poll(() => logs[2]).toContain('Waiting to learn whether the release has taken over')
    pods.start(0, 1)
    await expectAllWrites()
    await expect.poll(() => ask(portOf(2), 'GET key:9999')).toBe('value:9999')
    expect(await ask(redis.port, 'INFO stats')).toMatch(/sync_full:0\s+sync_partial_ok:0/)
  })
}

/** @param named what `follow.host` is */
function testFailovers(named: 'sentinel' | 'server'): void {
  const pods = new Pods()
  const { ask, connect, expectWritesOf, roles, takeOver } = clientsOf(pods)
  const own = named === 'sentinel' ? 'of-the-sentinels' : PASSWORD
  let first: ServerProcess
  let second: ServerProcess
  let third: ServerProcess
  let sentinels: ServerProcess[]
  let journal: Journal

  async function order(sentinel: ServerProcess, line: string): Promise<string> {
    const talk = await Conversation.open({ host: '127.0.0.1', port: sentinel.port }, 60_000, ['', own])
    return String(await talk.ask('SENTINEL', ...line.split(' ')).finally(() => talk.close()))
  }

  beforeAll(async () => {
    pods.base = await freePorts(18)
    pods.list(SERVERS, SENTINELS)
    pods.configure({ 'server.config': { 'warm-up': 'no', 'replica-lineage-guard-seconds': 1 } })
    const common = { requirepass: PASSWORD, masterauth: PASSWORD, 'repl-diskless-sync-delay': 0 }
    first = await startRedis({ args: asArguments(common) })
    const replica = (priority: number) =>
      startRedis({
        args: [
          ...asArguments({ ...common, 'replica-priority': priority }),
          ...['--replicaof', '127.0.0.1', `${first.port}`],
        ],
      })
    ;[second, third] = await Promise.all([replica(1), replica(2)])
    await Promise.all([second, third].map(each => each.says(/Finished with success/)))
    const config = [
      `requirepass ${own}`,
      `sentinel monitor shop 127.0.0.1 ${first.port} 2`,
      `sentinel auth-pass shop ${PASSWORD}`,
      'sentinel down-after-milliseconds shop 600000',
    ].join('\n')
    sentinels = await Promise.all([1, 2].map(() => startSentinel({ config }, 'redis')))
    await Promise.all(sentinels.map(each => each.says(/\+slave.*\+slave.*\+sentinel/s)))
    pods.env = {
      HOLDFAST_FOLLOW: `127.0.0.1:${(named === 'sentinel' ? sentinels[0] : first).port}`,
      HOLDFAST_FOLLOW_PASSWORD_FILE: pods.files.path('password'),
    }
    pods.files.write('of-sentinels', own)
    if (named === 'sentinel')
      pods.env.HOLDFAST_FOLLOW_SENTINEL_PASSWORD_FILE = pods.files.path('of-sentinels')
    journal = new Journal('relayed', connect)
  })

  afterEach(({ task }) => {
    if (task.result?.state === 'fail') pods.printLogs()
  })

  afterAll(async () => {
    await pods.remove()
    await Promise.all([journal.stop(), ...[first, second, third, ...sentinels].map(each => each.kill9())])
  })

  if (named === 'sentinel')
    test('sentinels of two primaries need the name of one', async () => {
      await order(sentinels[0], `MONITOR other 127.0.0.1 ${pods.portOf(5) + 2} 2`)
      pods.start(...ALL)
      await expect
        .poll(() => pods.logs[0])
        .toMatch(/monitors (shop, other|other, shop): set follow.primaryName/)
      await pods.wipe(...ALL)
      pods.env.HOLDFAST_FOLLOW_PRIMARY_NAME = 'shop'
    })

  test('replication and clients leave a primary that is being deposed, and lose no write', async () => {
    pods.start(...ALL)
    await expect.poll(roles).toEqual([follows, follows, follows])
    await expectWritesOf(journal)
    // The test takes the step of the promotion itself, so that nothing depends on the pace of the pods.
    await order(sentinels[1], 'SET shop rename-command SLAVEOF NOTHING')
    await expect.poll(() => order(sentinels[1], 'FAILOVER shop')).toBe('OK')
    await sentinels[1].says(/wait-promotion/)
    for (const pod of SERVERS) await expect.poll(() => pods.logs[pod]).toContain('so its clients wait')
    await ask(first.port, 'SET last 1')
    await expect.poll(() => ask(second.port, 'GET last')).toBe('1')
    await order(sentinels[1], 'SET shop rename-command SLAVEOF SLAVEOF')
    await ask(second.port, 'REPLICAOF NO ONE')
    await expect.poll(() => ask(second.port, 'INFO replication')).toContain('connected_slaves:4')
    await first.kill9()
    await expectWritesOf(journal)
    expect(journal.take().errors).toEqual([])
  })

  test('a pod that restarts finds the primary although follow.host is gone', async () => {
    await pods.stop('SIGKILL', 1)
    if (named === 'sentinel') await sentinels[0].kill9()
    pods.start(1)
    await expect.poll(roles).toEqual([follows, follows, follows])
    await expectWritesOf(journal)
  })

  test('a takeover is undone if a replica of the source has been promoted', async () => {
    const living = sentinels.filter(each => each.isRunning)
    for (const each of living) await order(each, 'SET shop rename-command SLAVEOF NOTHING')
    await ask(third.port, 'REPLICAOF NO ONE')
    expect(await takeOver()).toMatch(/^1 .*the source is in a failover/s)
    expect(await ask(third.port, 'SET unpaused 1')).toBe('OK')
    await ask(third.port, `REPLICAOF 127.0.0.1 ${second.port}`)
    await expect.poll(() => ask(third.port, 'ROLE')).toContain('connected')
    await expectWritesOf(journal)
  })

  test('the takeover stops the writes of the present primary, and of whichever replaces it', async () => {
    const said = takeOver()
    await expect.poll(() => ask(pods.base, 'ROLE')).toMatch(/^master/)
    await ask(third.port, 'REPLICAOF NO ONE')
    const late = ask(third.port, 'SET late 1')
    expect(await said).toMatch(/^0 .*has taken over/s)
    expect(await late).toContain('NOREPLICAS')
    expect(await ask(second.port, 'SET late 1')).toContain('NOREPLICAS')
    await expectWritesOf(journal)
  })
}

describe('follow.host is a sentinel', () => testFailovers('sentinel'))
describe('follow.host is a server that sentinels watch', { tags: 'release' }, () => testFailovers('server'))
describe('the defaults, and a takeover that was interrupted', () => testTakeover(false))
describe('TLS of two authorities, quorum writes and backups', { tags: 'release' }, () => testTakeover(true))
