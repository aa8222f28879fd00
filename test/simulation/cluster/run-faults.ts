/*
 * The faults of an asynchronous cluster run: those of all clusters, those that need its operator, and
 * migrations.
 */

import { latin1 } from '../../../shared/bytes/text.ts'
import { type Done, NOT_APPLIED } from '../attempts.ts'
import { VirtualFiles } from '../world/disk.ts'
import { PROCESS } from '../world/host.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import { CLUSTER_FAULTS, type Scene as CommonScene, crash, during, failOver, partition } from './faults.ts'
import { migrationsAt, primaryIdOf } from './observer.ts'
import type { Operator } from './operator.ts'
import { clusterOf, idOf, slotOf } from './shards.ts'
import type { Traffic } from './traffic.ts'

export interface Scene extends CommonScene {
  /** The node whose disk was replaced by an empty one; at most one is. */
  readonly emptied: { id: string; wasAlone: boolean }[]
  readonly operator: Operator
  /** By the tag of their keys. */
  readonly clients: ReadonlyMap<string, Traffic>
}

/** A fault that waits for a stage of its migration does so for at most this long. */
export const STRIKE_MS = 100

const LIVE_CHANGES = ['appendfsync everysec', 'appendonly no', 'appendonly yes', 'repl-backlog-size 1']

/** The server gets a new disk with its configuration and these files of the old one. */
function replaceDisk(scene: Scene, server: Machine, ...wanted: string[]): string {
  crash(scene, () => server.kill(), [server])
  const files = new VirtualFiles(server.disk, new Life(scene.shards.world.time, server.host))
  const kept = wanted.filter(name => files.existsNow(`/${name}`))
  const texts = kept.map(name => latin1(files.readNow(`/${name}`)))
  server.replaceDisk(latin1(files.readNow(PROCESS.configFile)))
  for (const [i, name] of kept.entries()) server.disk.install(`/${name}`, texts[i]!)
  return server.host
}

interface Move {
  readonly slot: number
  readonly source: Machine
  readonly target: Machine
}

/** A slot with keys, a node that takes itself for its owner, and another primary. Its client hurries. */
function chooseMove({ shards, clients, dice }: Scene): Move | null {
  const tag = dice.pick(shards.keys)
  const source = shards.owner(tag)
  const targets = shards.servers.filter(server => {
    const { topology, state } = clusterOf(server)
    return server !== source && topology.myself.isPrimary && state.members.size > 1
  })
  if (source === undefined || targets.length === 0) return null
  clients.get(tag)!.hurry()
  return { slot: slotOf(tag), source, target: dice.pick(targets) }
}

/** Mostly of a few slots; else of the whole range. `strike` is called at a random stage. */
function migrate(scene: Scene, strike?: (end: Machine) => Done): Done {
  const { shards, dice } = scene
  const { world } = shards
  const move = chooseMove(scene)
  if (move === null) return null
  const { slot, source, target } = move
  const range = clusterOf(source)
    .ranges()
    .find(({ last }) => last >= slot)!
  const reach = dice.pick([0, 2, 2, 2, 2, 2, 2, 9999])
  const [first, last] = [Math.max(range.first, slot - reach), Math.min(range.last, slot + reach)]
  shards.command([source, `CLUSTER MIGRATESLOTS SLOTSRANGE ${first} ${last} NODE ${idOf(target)}`])
  const isIn = (server: Machine, state: string) => () => migrationsAt(server).at(-1)?.state === state
  const hasClaimed = (): boolean => clusterOf(target).topology.isOfOurShard(slot)
  const stages = [
    isIn(target, 'receiving'),
    isIn(source, 'committing'),
    isIn(target, 'claiming'),
    hasClaimed,
    hasClaimed,
  ]
  const [isReached, end] = [dice.pick(stages), dice.pick([source, target])]
  const delayMs = dice.pick([0, 0, 1, 4, 10]) * dice.unit()
  const deadline = world.time.now + STRIKE_MS - delayMs
  const look = (): void => {
    if (isReached()) world.time.after(delayMs, () => world.note('*', `STRIKE ${strike!(end)}`))
    else if (world.time.now + 0.2 < deadline) world.time.after(0.2, look)
  }
  if (strike !== undefined) look()
  return `${first}-${last} from ${source.host} to ${target.host}`
}

const STRIKES: Record<string, (scene: Scene, end: Machine) => Done> = {
  kill: (scene, end) => crash(scene, () => end.kill(), [end]),
  'power loss': (scene, end) => crash(scene, () => end.losePower(), [end]),
  partition: (scene, end) => partition(scene, [end], ['both ways', 'outgoing', 'incoming', 'from some']),
  'forced failover': (scene, end) => failOver(scene, ' FORCE', end),
  pause(scene, end) {
    end.pause(scene.ms)
    return end.host
  },
}

export const RUN_FAULTS = {
  ...CLUSTER_FAULTS,
  'swapped addresses'(scene) {
    const { shards, dice } = scene
    const one = dice.pick(shards.servers)
    const other = dice.pick(shards.servers.filter(server => server !== one))
    const text = crash(scene, server => server.kill(), [one, other])
    scene.operator.hasMovedNodes = true
    shards.readdress(
      new Map([
        [one, other.host],
        [other, one.host],
      ]),
    )
    return text
  },
  /** Nothing answers at the old ones, or they refuse. */
  'new addresses'(scene) {
    const { shards, dice } = scene
    if (!shards.setup.hasNames) return null
    crash(scene, server => server.kill(), shards.servers)
    if (dice.chance(0.5)) for (const { host } of shards.servers) shards.world.network.unplug(host)
    const next = (host: string): string => host.replace(/^10\.(\d+)/, (_, n) => `10.${Number(n) + 1}`)
    shards.readdress(new Map(shards.servers.map(server => [server, next(server.host)])))
    return 'all'
  },
  'lost data': scene =>
    scene.emptied.length > 0 ? null : replaceDisk(scene, scene.dice.pick(scene.shards.servers), 'nodes.conf'),
  'empty disk'(scene) {
    const { shards, operator, emptied, dice } = scene
    if (emptied.length > 0) return null
    const server = dice.pick(shards.servers)
    const id = idOf(server)
    const hasReplica = shards.servers.some(other => primaryIdOf(other) === id)
    emptied.push({ id, wasAlone: primaryIdOf(server) === null && !hasReplica })
    replaceDisk(scene, server)
    operator.blank.add(server.disk)
    return server.host
  },
  'killed primary'(scene) {
    const owner = scene.shards.owner(scene.dice.pick(scene.shards.keys))
    return crash(scene, server => server.kill(), owner === undefined ? [] : [owner])
  },
  'nothing arrives': scene => partition(scene, [scene.dice.pick(scene.shards.servers)], ['incoming']),
  failover(scene) {
    for (const client of scene.clients.values()) client.hurry()
    return failOver(scene, '')
  },
  'full disk'(scene) {
    const { disk, host } = scene.dice.pick(scene.shards.servers)
    const room = scene.dice.below(300)
    return `${host} ${during(scene, disk, { room }, { room: Number.POSITIVE_INFINITY })}`
  },
  save({ shards, dice }) {
    const [server, line] = [dice.pick(shards.servers), dice.pick(['BGSAVE', 'BGREWRITEAOF', 'SAVE'])]
    shards.command([server, line])
    return `${line} at ${server.host}`
  },
  'config change'({ shards, dice }) {
    const [server, change] = [dice.pick(shards.servers), dice.pick(LIVE_CHANGES)]
    shards.command([server, `CONFIG SET ${change} force yes`])
    return `${change} at ${server.host}`
  },
  'full sync'({ shards, dice }) {
    const { host, isReady, node } = dice.pick(shards.servers)
    if (!isReady || !node.replication.linkUp()) return null
    node.replication.history.known = false
    node.server.close(node.replication.link.client!, true)
    return `${host} forgets its place in the history`
  },
  migration: scene => migrate(scene),
  'migration with a failover': scene =>
    migrate(scene, end => `failover: ${failOver(scene, '', end) ?? NOT_APPLIED}`),
  'struck migration'(scene) {
    const kind = scene.dice.pick(Object.keys(STRIKES))
    return migrate(scene, end => `${kind}: ${STRIKES[kind]!(scene, end) ?? NOT_APPLIED}`)
  },
  'moved keys'(scene) {
    const move = chooseMove(scene)
    if (move === null) return null
    scene.operator.moveKeys(move.slot, move.source, move.target)
    return `${move.slot} from ${move.source.host} to ${move.target.host}`
  },
  reshard(scene) {
    const move = chooseMove(scene)
    if (move === null) return null
    scene.operator.reshard(move.slot, move.target)
    return `${move.slot} to ${move.target.host}`
  },
} satisfies Record<string, (scene: Scene) => Done>

export type ClusterFaultKind = keyof typeof RUN_FAULTS
