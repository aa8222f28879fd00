/*
 * What makes the work of a run harder while its faults happen, in all families: little memory, slow links, and
 * clients with other manners. Strains are drawn apart from the faults, so the faults of a seed do not depend on
 * them.
 */

import { keySlot } from '../../../shared/bytes/key-slot.ts'
import { FILE_HARMS, inflict } from '../../support/harms.ts'
import { type Done, names } from '../attempts.ts'
import { HARMED } from '../checkers/alarms.ts'
import type { VirtualDisk } from '../world/disk.ts'
import type { Machine } from '../world/machine.ts'
import { VirtualMedium } from '../world/medium.ts'
import type { ProxyMachine } from '../world/proxy-machine.ts'
import { SeededRandom } from '../world/random.ts'
import { longKey } from '../world/work.ts'
import type { World } from '../world/world.ts'
import type { Fault } from './plan.ts'

/** The share of the runs that have each strain. */
const CHANCE = 0.15
const DURATIONS_MS = [50, 300, 900]
/** The `maxmemory` of the plans that have one all the time. Only a strain sets a lower one. */
export const USUAL_LIMIT = 64 * 2 ** 20
const LIFT_EVERY_MS = 100
const TAGS = [...'abcdefgh']
/** A large value is an ID and these. */
const PADDING = '~'

/** How the clients of a run write at present. Each question draws a number only during its strain. */
export class Manners {
  scriptsUntil = 0
  switchesUntil = 0
  /** The sizes of the large values that the next writes are to have. */
  readonly sizes: number[] = []
  private readonly noted = new Set<string>()
  private readonly world: World

  constructor(world: World) {
    this.world = world
  }

  /** A request with one key, or a script that makes it. With a shebang, a script is checked before it runs. */
  phrase(line: string): string {
    const { random, time } = this.world
    if (time.now >= this.scriptsUntil || random.chance(0.3)) return line
    this.noteOnce('a client sends a script')
    const [name, key, ...words] = line.split(' ')
    const [verb, shebang] = name === 'LRANGE' ? ['EVAL_RO', ''] : ['EVAL', random.pick(['', '#!lua\n'])]
    return [verb, `${shebang}return(redis.call('${name}',KEYS[1],unpack(ARGV)))`, 1, key, ...words].join(' ')
  }

  /** Whether a write without quorum is to follow the next one at once, on the same connection. */
  switches(): boolean {
    const does = this.world.time.now < this.switchesUntil && this.world.random.chance(0.5)
    if (does) this.noteOnce('a client switches its quorum off')
    return does
  }

  /** What to append to the next value; mostly ''. */
  padding(): string {
    if (this.sizes.length > 0) this.noteOnce('a client sends a large value')
    return PADDING.repeat(this.sizes.pop() ?? 0)
  }

  private noteOnce(text: string): void {
    if (!this.noted.has(text)) this.world.note('*', text)
    this.noted.add(text)
  }
}

/** A value whose padding is damaged stays as it is. */
export function unpadded(value: string): string {
  if (!value.endsWith(PADDING)) return value
  const id = value.slice(0, value.indexOf(PADDING))
  return value === id.padEnd(value.length, PADDING) ? id : value
}

/** An appliance or a cluster. */
export interface Subject {
  readonly world: World
  readonly servers: readonly Machine[]
  readonly proxies?: readonly ProxyMachine[]
  readonly manners: Manners
  command(server: Machine, line: string): void
  bootIn(server: Machine, ms: number): void
  /** Whether the run allows that this server loses its files now. Most allow it always. */
  mayForget?(server: Machine): boolean
}

export function isLimited({ isReady, node }: Machine): boolean {
  return isReady && ![0, USUAL_LIMIT].includes(node.server.settings.maxmemoryBytes)
}

/** Below what the servers use, or so little above that a large value or a full sync does not fit. */
function limit(subject: Subject, dice: SeededRandom, ms: number, policy: string): Done {
  const { servers, world } = subject
  const some = servers.filter(({ isReady }) => isReady && dice.chance(0.5))
  for (const server of some) {
    const bytes = dice.chance(0.5) ? 1 : server.node.server.countedMemory() + dice.below(50_000)
    subject.command(server, `CONFIG SET maxmemory-policy ${policy} maxmemory ${bytes} force yes`)
  }
  // A request may come late, and a rewritten configuration brings the limit back after a restart.
  const lift = (): void => {
    for (const server of servers.filter(isLimited))
      subject.command(server, `CONFIG SET maxmemory ${world.written ? USUAL_LIMIT : 0}`)
    world.time.after(LIFT_EVERY_MS, lift)
  }
  world.time.after(ms, lift)
  return names(some) && `${policy} at ${names(some)}`
}

/** In a cluster, the tag of keys in a slot that the server has. */
function tagAt({ node: { cluster } }: Machine): string {
  const isOurs = (tag: string): boolean =>
    cluster?.topology.owner(keySlot(Buffer.from(tag), 0, tag.length)) === cluster?.topology.myself
  return TAGS.find(isOurs) ?? TAGS[0]!
}

/** Damage may come to light at any later start. */
export const harmedDisks = new WeakSet<VirtualDisk>()

const STRAINS = {
  'memory limit': (subject, dice, ms) => limit(subject, dice, ms, dice.pick(['noeviction', 'volatile-lru'])),
  eviction: (subject, dice, ms) => limit(subject, dice, ms, dice.pick(['allkeys-lru', 'allkeys-random'])),
  scripts({ manners, world }, _, ms) {
    manners.scriptsUntil = world.time.now + ms
    return 'clients use EVAL'
  },
  'CLIENT QUORUM'({ manners, world }, _, ms) {
    manners.switchesUntil = world.time.now + ms
    return 'clients switch it off and on'
  },
  'large values'({ manners, servers, world }, dice, ms) {
    const bytesPerMs = dice.pick([100, 400, 2000])
    const hosts = servers.filter(() => dice.chance(0.7)).map(({ host }) => host)
    for (const host of hosts) world.network.slowLinks.set(host, { bytesPerMs, busyUntil: 0 })
    world.time.after(ms, () => world.network.slowLinks.clear())
    manners.sizes.push(dice.between(20_000, 70_000), dice.between(70_000, 300_000))
    return `${bytesPerMs} bytes a ms from ${hosts.join(' ') || 'nobody'}`
  },
  'hung disk'({ servers, world }, dice, ms) {
    const primaries = servers.filter(({ isReady, node }) => isReady && !node.replication.isReplica())
    const { disk, host } = dice.pick(dice.chance(0.7) && primaries.length > 0 ? primaries : servers)
    disk.hangs = dice.pick(['at a sync', 'at a sync', 'yes'])
    const { hungCalls } = disk
    world.time.after(ms, () => {
      if (disk.hungCalls > hungCalls) world.note('*', `a call has hung at ${host}`)
      disk.repair()
    })
    return `${host}, ${disk.hangs === 'yes' ? 'at once' : 'at the next sync'}`
  },
  'slow syncs'({ servers, world }, dice, ms) {
    const syncMs = dice.pick([30, 100, 300])
    const some = dice.chance(0.5) ? servers : servers.filter(() => dice.chance(0.4))
    for (const { disk } of some) {
      disk.syncMs = syncMs
      world.time.after(ms, () => disk.repair())
    }
    return names(some) && `${syncMs} ms at ${names(some)}`
  },
  'proxy crash'({ proxies, world }, dice, ms) {
    const proxy = dice.pick(proxies!)
    const how = dice.pick(['kill', 'kill', 'losePower', 'pause', 'drain'] as const)
    if (!proxy.isRunning) return null
    if (how !== 'pause')
      proxy.life.atEnd.add(() => world.time.after(ms, () => proxy.isRunning || proxy.boot()))
    if (how === 'drain') proxy.life.soon(() => proxy.shutDown())
    else proxy[how](ms)
    return `${how} at ${proxy.host}`
  },
  /** Only one disk of a run is bad. Half of the time its process ends, and the init system starts the next. */
  'damaged file'(subject, dice) {
    const { servers, world } = subject
    const server = servers.find(({ disk }) => harmedDisks.has(disk)) ?? dice.pick(servers)
    if (subject.mayForget?.(server) === false) return null
    const done = inflict(dice.pick(FILE_HARMS), new VirtualMedium(server.disk), [], dice)
    if (done === null) return null
    harmedDisks.add(server.disk)
    world.note('*', `${HARMED} ${server.host} ${done}`)
    if (dice.chance(0.5)) return server.host
    server.kill()
    server.onExit(1)
    return `${server.host}, which is killed`
  },
  /** Each request goes to any server. */
  users(subject, dice, ms) {
    const n = dice.below(10_000)
    const send = (line: string): void => subject.command(dice.pick(subject.servers), `ACL ${line}${n}`)
    send('SETUSER passing')
    for (const line of ['SETUSER lasting', 'DELUSER passing'])
      subject.world.time.after(dice.below(ms), () => send(line))
    return `lasting${n} and passing${n}`
  },
  'long commands'(subject, dice, ms) {
    const some = subject.servers.filter(({ isReady }) => isReady && dice.chance(0.6))
    const lines = some.map(server => {
      const key = longKey(tagAt(server), ms)
      const line = dice.pick(
        server.node.replication.isReplica()
          ? [`LLEN ${key}`, 'SAVE']
          : [`LPUSH ${key} x`, `LPUSH ${key} x`, `LLEN ${key}`, 'SAVE'],
      )
      if (line === 'SAVE') server.saveMs = ms
      subject.command(server, line)
      return `${server.host} ${line}`
    })
    return lines.join(', ') || null
  },
} satisfies Record<string, (subject: Subject, dice: SeededRandom, ms: number) => Done>

export type Strain = keyof typeof STRAINS

/** For runs whose clients append to lists, which an eviction would end. */
export const QUORUM_STRAINS: readonly Strain[] = ['memory limit', 'scripts', 'CLIENT QUORUM', 'large values']

export function isStrain(kind: string): kind is Strain {
  return Object.hasOwn(STRAINS, kind)
}

/** Says what it has done. */
export function beginStrain(subject: Subject, kind: Strain, dice: SeededRandom, ms: number): Done {
  return STRAINS[kind](subject, dice, ms)
}

/** Adds some of these kinds, each shortly before one of the faults. */
export function strained<Kind extends string>(
  seed: number,
  faults: readonly Fault<Kind>[],
  kinds: readonly Kind[],
): Fault<Kind>[] {
  const random = new SeededRandom(seed ^ 0x5eed0000)
  const strains = kinds
    .filter(() => random.chance(CHANCE))
    .map(kind => {
      const atMs = Math.max(0, random.pick(faults).atMs - random.below(random.pick([5, 150])))
      return { atMs, kind, ms: random.pick(DURATIONS_MS), dice: random.below(10_000) }
    })
  return [...strains, ...faults].sort((a, b) => a.atMs - b.atMs)
}
