/* What can happen to an appliance. Each fault ends by itself after its time, and says what it did. */
import { type Done, names } from '../attempts.ts'
import type { Host } from '../world/host.ts'
import type { Machine } from '../world/machine.ts'
import type { SeededRandom } from '../world/random.ts'
import { type Appliance, SERVER_PORT } from './appliance.ts'

interface Kind {
  /** An operator does this on purpose, and expects to lose nothing. */
  readonly planned: boolean
  begin(appliance: Appliance, dice: SeededRandom, ms: number): Done
}

type Begin = Kind['begin']

const accident = (begin: Begin): Kind => ({ planned: false, begin })
const planned = (begin: Begin): Kind => ({ planned: true, begin })

/** The primary, half of the time. */
export function aServer({ primaries, servers }: Appliance, dice: SeededRandom): Machine {
  return dice.pick(dice.chance(0.5) && primaries.length > 0 ? primaries : servers)
}

/** Mostly one server; else one sentinel, any set, or all. */
function victims(appliance: Appliance, dice: SeededRandom): Host[] {
  const choice = dice.below(10)
  if (choice < 5) return [aServer(appliance, dice)]
  if (choice < 7) return [dice.pick(appliance.sentinels)]
  return appliance.hosts.filter(() => choice === 9 || dice.chance(0.4))
}

/** The victims come back in any order. */
function crash(stop: (host: Host) => void): Begin {
  return (appliance, dice, ms) => {
    const hosts = victims(appliance, dice)
    for (const host of hosts) {
      stop(host)
      appliance.bootIn(host, dice.between(Math.ceil(ms / 2), ms))
    }
    return names(hosts)
  }
}

/** Sets a field for `ms`, and then back to its usual value. */
function during<T>({ world }: Appliance, ms: number, object: T, bad: Partial<T>, usual: Partial<T>): void {
  Object.assign(object as object, bad)
  world.time.after(ms, () => Object.assign(object as object, usual))
}

const LIVE_CHANGES = [
  'appendfsync always',
  'appendfsync everysec',
  'appendonly no',
  'appendonly yes',
  'aof-use-rdb-preamble no',
  'repl-backlog-size 1',
  'repl-diskless-load swapdb',
  'hz 50',
]

export const FAULTS = {
  kill: accident(crash(host => host.kill())),
  'power loss': accident(crash(host => host.losePower())),
  'empty disk': accident((appliance, dice, ms) => {
    const host = dice.chance(0.8) ? aServer(appliance, dice) : dice.pick(appliance.sentinels)
    host.kill()
    appliance.wipe(host)
    appliance.bootIn(host, ms)
    return host.host
  }),
  'swapped addresses': accident((appliance, dice, ms) => {
    const one = aServer(appliance, dice)
    const other = dice.pick(appliance.servers.filter(server => server !== one))
    for (const server of [one, other]) {
      server.kill()
      appliance.bootIn(server, dice.between(1, ms))
    }
    ;[one.disk, other.disk] = [other.disk, one.disk]
    ;[one.bootId, other.bootId] = [other.bootId, one.bootId]
    return names([one, other])
  }),
  pause: accident((appliance, dice, ms) => {
    const hosts = victims(appliance, dice)
    for (const host of hosts) host.pause(ms)
    return names(hosts)
  }),
  'clock jump': accident((appliance, dice) => {
    const host = dice.pick(appliance.hosts)
    const jumpMs = dice.pick([-1, 1]) * dice.pick([200, 2500, 60_000, 3_600_000])
    host.skewMs += jumpMs
    return `${host.host} by ${jumpMs} ms`
  }),
  partition: accident((appliance, dice, ms) => {
    const { network, time } = appliance.world
    const inside = victims(appliance, dice)
    const way = dice.pick(['both ways', 'both ways', 'outgoing', 'incoming'])
    for (const { host } of inside) {
      for (const { host: other } of appliance.hosts.filter(each => !inside.includes(each))) {
        if (way !== 'incoming') network.cut(host, other)
        if (way !== 'outgoing') network.cut(other, host)
      }
    }
    time.after(ms, () => network.heal())
    return names(inside) && `${names(inside)}, ${way}`
  }),
  'packet loss': accident((appliance, dice, ms) => {
    const lostPerMille = dice.pick([20, 200, 600])
    during(appliance, ms, appliance.world.network, { lostPerMille }, { lostPerMille: 0 })
    return `${lostPerMille / 10} %`
  }),
  delay: accident((appliance, dice, ms) => {
    const slowestMs = dice.pick([10, 60, 400])
    during(appliance, ms, appliance.world.network, { slowestMs }, { slowestMs: 0.5 })
    return `up to ${slowestMs} ms`
  }),
  reset: accident(({ world }, dice) => {
    const sockets = [...world.network.sockets].filter(() => dice.chance(0.2))
    for (const socket of sockets) socket.reset()
    return sockets.length === 0 ? null : `${sockets.length} connections`
  }),
  'full disk': accident((appliance, dice, ms) => {
    const { disk, host } = aServer(appliance, dice)
    disk.troubles++
    during(appliance, ms, disk, { room: dice.below(300) }, { room: Number.POSITIVE_INFINITY })
    return host
  }),
  'failing fsync': accident((appliance, dice, ms) => {
    const { disk, host } = aServer(appliance, dice)
    disk.troubles++
    during(appliance, ms, disk, { failsSyncs: true }, { failsSyncs: false })
    return host
  }),
  'slow disk': accident((appliance, dice, ms) => {
    const slowestMs = dice.pick([30, 300, 1500])
    if (dice.chance(0.3)) {
      const sentinel = dice.pick(appliance.sentinels)
      during(appliance, ms, sentinel, { slowestDiskMs: slowestMs }, { slowestDiskMs: 4 })
      return `${sentinel.host}, up to ${slowestMs} ms`
    }
    const { disk, host } = aServer(appliance, dice)
    disk.troubles++
    during(appliance, ms, disk, { slowestMs }, { slowestMs: 2 })
    return `${host}, up to ${slowestMs} ms`
  }),
  SIGTERM: accident((appliance, dice) => {
    const server = aServer(appliance, dice)
    server.signal('SIGTERM')
    return server.host
  }),
  failover: planned((appliance, dice) => {
    const sentinel = dice.pick(appliance.sentinels)
    const to = dice.chance(0.2) ? ` TO ${dice.pick(appliance.servers).host} ${SERVER_PORT}` : ''
    appliance.command(sentinel, `SENTINEL FAILOVER m${to}`)
    return `at ${sentinel.host}${to}`
  }),
  save: planned((appliance, dice) => {
    const server = aServer(appliance, dice)
    const line = dice.pick(['BGSAVE', 'BGREWRITEAOF', 'BGREWRITEAOF', 'SAVE'])
    appliance.command(server, line)
    return `${line} at ${server.host}`
  }),
  'config change': planned((appliance, dice) => {
    const server = aServer(appliance, dice)
    const change = dice.pick(LIVE_CHANGES)
    appliance.command(server, `CONFIG SET ${change} force yes`)
    return `${change} at ${server.host}`
  }),
  'full sync': planned((appliance, dice) => {
    const { host, isReady, node } = dice.pick(appliance.servers)
    if (!isReady || !node.replication.linkUp()) return null
    // A member without a history would have to assume that its data is damaged.
    if (node.quorum.governs) node.replication.history.renew()
    else node.replication.history.known = false
    node.server.close(node.replication.link.client!, true)
    return `${host} forgets its place in the history`
  }),
} satisfies Record<string, Kind>

export type FaultKind = keyof typeof FAULTS
