/* A cluster grows and shrinks, by redis-cli and by MIGRATESLOTS, under three client libraries. */
import { execFile, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { Cluster } from 'ioredis'
import { createCluster } from 'redis'
import { expect, onTestFinished, test } from 'vitest'
import { keySlot } from '../../../shared/bytes/key-slot.ts'
import { ClusterServer, eventually, untilAgreed } from '../../support/cluster.ts'

/** The slots that move. */
const SLOTS = 8
const PASSWORD = 'for the movers'

/** A hash tag for each of them. */
const TAGS: string[] = []
for (let n = 0; Object.keys(TAGS).length < SLOTS; n++) {
  const slot = keySlot(Buffer.from(String(n)), 0, String(n).length)
  if (slot < SLOTS) TAGS[slot] ??= `{${n}}`
}

/** A client that increments counters in turn. Each reply must be the next number, and none may fail. */
interface Counting {
  /** How many increments it has made. */
  count(): number
  stop(): Promise<void>
}

const keysOf = (library: string): string[] => [0, 1, 2].flatMap(n => TAGS.map(tag => `${tag}${library}${n}`))

function counting(library: string, incr: (key: string) => Promise<number>): Counting {
  const keys = keysOf(library)
  let count = 0
  let goesOn = true
  const done = (async () => {
    for (; goesOn; count++) {
      expect(await incr(keys[count % keys.length]!), library).toBe(1 + Math.floor(count / keys.length))
      await sleep(1)
    }
  })()
  let failure: unknown = null
  done.catch(error => (failure = error))
  return {
    count() {
      if (failure !== null) throw failure
      return count
    },
    stop() {
      goesOn = false
      return done
    },
  }
}

const PYTHON = `
import sys, threading, time
from redis.cluster import RedisCluster
client, keys = RedisCluster(host="127.0.0.1", port=int(sys.argv[1]), username="app", password=sys.argv[2]), sys.argv[3:]
over = threading.Thread(target=sys.stdin.readline, daemon=True)
over.start()
count = 0
while over.is_alive():
    assert client.incr(keys[count % len(keys)]) == 1 + count // len(keys)
    count += 1
    print(count, flush=True)
    time.sleep(0.001)
`

function viaRedisPy(port: number): Counting {
  const child = spawn('/usr/bin/python3', ['-c', PYTHON, String(port), PASSWORD, ...keysOf('redis-py')])
  onTestFinished(() => void child.kill())
  let count = 0
  let wrong = ''
  createInterface(child.stdout).on('line', line => (count = Number(line)))
  child.stderr.on('data', chunk => (wrong += chunk))
  const ended = new Promise(resolve => child.on('close', resolve))
  return {
    count() {
      expect(child.exitCode, wrong).toBe(null)
      return count
    },
    async stop() {
      child.stdin.write('\n')
      expect(await ended, wrong).toBe(0)
    },
  }
}

async function startClients(port: number): Promise<Counting[]> {
  const login = { username: 'app', password: PASSWORD }
  const ioredis = new Cluster([{ host: '127.0.0.1', port }], { redisOptions: login })
  const nodeRedis = createCluster({ rootNodes: [{ url: `redis://127.0.0.1:${port}` }], defaults: login })
  // Both report the connections that they lose when a node leaves; a failed request is an exception.
  ioredis.on('error', () => {})
  await nodeRedis.on('error', () => {}).connect()
  onTestFinished(() => {
    ioredis.disconnect()
    nodeRedis.destroy()
  })
  return [
    counting('ioredis', key => ioredis.incr(key)),
    counting('node-redis', key => nodeRedis.incr(key)),
    viaRedisPy(port),
  ]
}

test('slots move without a failed request or a lost write', async () => {
  const args = ['--masteruser', 'app', '--masterauth', PASSWORD, '--cluster-allow-replica-migration', 'no']
  const servers = await Promise.all([0, 1, 2, 3].map(() => ClusterServer.start('holdfast', args)))
  const [first, second, , added] = servers as [ClusterServer, ClusterServer, ClusterServer, ClusterServer]
  // The default user stays for the test and redis-cli, but may not import slots.
  for (const server of servers) {
    await server.demand('ACL', 'SETUSER', 'app', 'on', `>${PASSWORD}`, '~*', '+@all')
    await server.demand('ACL', 'SETUSER', 'default', '-cluster|syncslots')
  }
  const [at, ...others] = servers.map(({ port }) => `127.0.0.1:${port}`) as [string, string, string, string]
  const cli = async (line: string): Promise<string> =>
    (await promisify(execFile)('redis-cli', ['--cluster', ...line.split(' '), '--cluster-yes'])).stdout
  const untilSound = () =>
    eventually(async () =>
      expect(await cli(`check ${at}`)).toMatch(/All nodes agree.*All 16384 slots covered/s),
    )
  const keysAt = (server: ClusterServer): Promise<unknown> => server.ask('DBSIZE')

  await cli(`create ${at} ${others[0]} ${others[1]}`)
  await untilAgreed(servers.slice(0, 3), first)
  await cli(`add-node ${others[2]} ${at}`)
  await untilAgreed(servers, first)
  for (const server of servers)
    await eventually(async () => expect(await server.lineOf(added)).toContain('master'))
  await untilSound()
  // node-redis and redis-py follow ASK only to a node that they know to have a slot.
  await cli(`reshard ${at} --cluster-from ${second.id} --cluster-to ${added.id} --cluster-slots 1`)
  await untilSound()
  const clients = await startClients(first.port)
  /** Until each client has written each of its keys again. */
  const round = async (): Promise<void> => {
    const before = clients.map(client => client.count())
    while (clients.some((client, i) => client.count() <= before[i]! + 3 * SLOTS)) await sleep(10)
  }
  await round()
  const keys = await keysAt(first)
  expect(keys).toBe(9 * SLOTS)

  await cli(`reshard ${at} --cluster-from ${first.id} --cluster-to ${added.id} --cluster-slots ${SLOTS}`)
  await round()
  expect([await keysAt(first), await keysAt(added)]).toEqual([0, keys])

  // A reshard that was interrupted after one key. `fix` cannot merge a key that is written while it runs.
  const idle = `${TAGS[0]}idle`
  await added.demand('SET', idle, 'v')
  await untilSound()
  await second.demand('CLUSTER', 'SETSLOT', 0, 'IMPORTING', added.id)
  await added.demand('CLUSTER', 'SETSLOT', 0, 'MIGRATING', second.id)
  await added.demand('MIGRATE', '127.0.0.1', second.port, idle, 0, 60_000)
  await round()
  await expect(cli(`check ${at}`)).rejects.toMatchObject({
    stdout: expect.stringContaining('slots are open: 0'),
  })
  await cli(`fix ${at}`)
  await untilSound()
  // It gathers the slot where most of its keys are.
  expect(await added.ask('GETDEL', idle)).toBe('v')
  expect([await keysAt(second), await keysAt(added)]).toEqual([0, keys])

  await added.demand('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 1, 4, 'NODE', first.id)
  await eventually(async () =>
    expect(await added.ask('CLUSTER', 'GETSLOTMIGRATIONS')).toEqual([
      expect.arrayContaining(['1-4', 'success']),
    ]),
  )
  await round()
  expect([await keysAt(first), await keysAt(added)]).toEqual([9 * 4, 9 * 4])

  await untilSound()
  await cli(`rebalance ${at} --cluster-weight ${added.id}=0`)
  await round()
  await untilSound()
  expect(await keysAt(added)).toBe(0)
  await cli(`del-node ${at} ${added.id}`)
  await round()
  expect(await first.lineOf(added)).toBe('')
  for (const client of clients) await client.stop()
})
