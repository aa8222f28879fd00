/* What happens only in quorum runs, in addition to the faults of all runs. */
import type { Done } from '../attempts.ts'
import { FAULTS, type FaultKind } from '../scenarios/faults.ts'
import type { Machine } from '../world/machine.ts'
import type { SeededRandom } from '../world/random.ts'
import type { Deployment } from './deployment.ts'

type Begin = (deployment: Deployment, dice: SeededRandom, ms: number) => Done
type Strike = (deployment: Deployment, server: Machine, ms: number) => void

/** How long after down-after an election may still begin and be struck. */
const ELECTION_WAIT_MS = 500
const LAG_MS = 150
/** Enough for a failover and a second founding. */
const FOUNDING_MS = 3000

export function cutOff(
  { hosts, world }: Deployment,
  servers: Machine[],
  ms: number,
  only?: 'out' | 'in',
): void {
  for (const { host } of hosts.filter(other => !servers.includes(other as Machine))) {
    for (const server of servers) {
      if (only !== 'in') world.network.cut(server.host, host)
      if (only !== 'out') world.network.cut(host, server.host)
    }
  }
  world.time.after(ms, () => world.network.heal())
}

const STRIKES = {
  kill(deployment, server, ms) {
    server.kill()
    deployment.bootIn(server, ms)
  },
  'power loss'(deployment, server, ms) {
    server.losePower()
    deployment.bootIn(server, ms)
  },
  pause: (_, server, ms) => server.pause(ms),
  isolation: (deployment, server, ms) => cutOff(deployment, [server], ms),
  'nothing leaves': (deployment, server, ms) => cutOff(deployment, [server], ms, 'out'),
  'nothing arrives': (deployment, server, ms) => cutOff(deployment, [server], ms, 'in'),
  reset({ world }, server) {
    for (const socket of [...world.network.sockets]) if (socket.life.host === server.host) socket.reset()
  },
  'REPLICAOF NO ONE': (deployment, server) => deployment.command(server, 'REPLICAOF NO ONE'),
} satisfies Record<string, Strike>

const STRIKE_NAMES = Object.keys(STRIKES) as (keyof typeof STRIKES)[]

function aReplica({ primaries, servers }: Deployment, dice: SeededRandom): Machine {
  const replicas = servers.filter(server => !primaries.includes(server))
  return dice.pick(replicas.length > 0 ? replicas : servers)
}

function promote(deployment: Deployment, dice: SeededRandom): string {
  const server = aReplica(deployment, dice)
  deployment.command(server, 'REPLICAOF NO ONE')
  deployment.elects(server)
  return `REPLICAOF NO ONE at ${server.host}`
}

/** Strikes the candidate or another server, in the first milliseconds of the next election. */
function ambush(deployment: Deployment, dice: SeededRandom, ms: number): void {
  const { world, setup } = deployment
  const prolong = (byMs: number): void => {
    deployment.troubledUntil = Math.max(deployment.troubledUntil, world.time.now + byMs)
  }
  const spring = (candidate: Machine): void => {
    // The longest delay reaches the end of an election that has waited for a lease.
    const delayMs = dice.unit() * dice.pick([3, 8, 8, 20, 300])
    prolong(delayMs + ms)
    world.time.after(delayMs, () => {
      const server = dice.chance(0.5) ? candidate : dice.pick(deployment.servers)
      const name = dice.pick(STRIKE_NAMES)
      world.note('*', `FAULT in the election of ${candidate.host}: ${name} at ${server.host} (${ms} ms)`)
      STRIKES[name](deployment, server, ms)
    })
  }
  deployment.onElection.add(spring)
  world.time.after(setup.downAfterMs + ELECTION_WAIT_MS, () => deployment.onElection.delete(spring))
}

/** Strikes while the founders hear of their set, each time until the result is called. */
export function ambushFounding(deployment: Deployment, dice: SeededRandom): () => void {
  const { world } = deployment
  const founders = new Set<Machine>()
  const spring = (who: string, text: string): void => {
    const founder =
      text.includes('elected as the leader of epoch 1.') &&
      deployment.servers.find(({ host }) => host === who)
    if (!founder || founders.has(founder)) return
    founders.add(founder)
    const delayMs = dice.unit() * dice.pick([1, 4, 10])
    const ms = dice.pick([50, 900, FOUNDING_MS])
    deployment.troubledUntil = Math.max(deployment.troubledUntil, world.time.now + delayMs + ms)
    world.time.after(delayMs, () => {
      const server = dice.pick([founder, ...deployment.servers])
      const name = dice.chance(0.5) ? dice.pick(STRIKE_NAMES) : 'partition'
      world.note('*', `FAULT in the founding by ${who}: ${name} at ${server.host} (${ms} ms)`)
      if (name === 'partition') cutOff(deployment, [founder, server], ms)
      else STRIKES[name](deployment, server, ms)
    })
  }
  world.onNote.add(spring)
  return () => world.onNote.delete(spring)
}

export const QUORUM_FAULTS = {
  promotion: promote,
  election(deployment, dice, ms) {
    ambush(deployment, dice, ms)
    const cause = dice.pick(['promotion', 'failover', 'kill', 'power loss', 'pause', 'isolation'] as const)
    const [primary] = deployment.primaries
    if (cause === 'promotion' || primary === undefined) return promote(deployment, dice)
    if (cause === 'failover') return `failover ${FAULTS.failover.begin(deployment, dice, ms)}`
    // The old primary returns at about the time of the election.
    const awayMs = deployment.setup.downAfterMs + dice.between(0, ELECTION_WAIT_MS)
    deployment.troubledUntil = Math.max(deployment.troubledUntil, deployment.world.time.now + awayMs)
    STRIKES[cause](deployment, primary, awayMs)
    return `${cause} of ${primary.host} for ${awayMs} ms`
  },
  /** A replica is promoted that cannot reach the primary, while the others may. */
  usurper(deployment, dice, ms) {
    const { network, time } = deployment.world
    const [primary] = deployment.primaries
    const candidate = aReplica(deployment, dice)
    if (primary === undefined) return null
    if (dice.chance(0.5)) STRIKES.isolation(deployment, primary, ms)
    network.cut(candidate.host, primary.host)
    time.after(ms, () => network.heal())
    deployment.command(candidate, 'REPLICAOF NO ONE')
    return `${candidate.host} against ${primary.host}`
  },
  /** A replica falls behind, the primary dies, and so does the next leader before it has caught up. */
  'short reign'(deployment, dice, ms) {
    const { world } = deployment
    const [primary] = deployment.primaries
    const laggard = aReplica(deployment, dice)
    if (primary === undefined) return null
    const strike = (who: string, text: string): void => {
      const leader = text.startsWith('Quorum: elected') && deployment.servers.find(({ host }) => host === who)
      if (!leader) return
      world.onNote.delete(strike)
      world.time.after(dice.unit() * 0.6, () => {
        world.note('*', `FAULT ends the reign of ${who}`)
        STRIKES[dice.pick(['kill', 'isolation'] as const)](deployment, leader, ms + LAG_MS)
      })
    }
    world.network.cut(primary.host, laggard.host)
    world.time.after(LAG_MS, () => {
      STRIKES.kill(deployment, primary, LAG_MS)
      for (const socket of [...world.network.sockets]) if (socket.life.host === laggard.host) socket.reset()
      world.network.heal()
      world.onNote.add(strike)
    })
    world.time.after(LAG_MS + ELECTION_WAIT_MS, () => world.onNote.delete(strike))
    const endsAt = world.time.now + 2 * LAG_MS + ELECTION_WAIT_MS + ms
    deployment.troubledUntil = Math.max(deployment.troubledUntil, endsAt)
    return `${laggard.host} lags behind ${primary.host}`
  },
  /** The primary and most sentinels are away for so long that a replica stands by itself. */
  'host of the sentinels'(deployment, dice, ms) {
    const { primaries, sentinels, setup, world } = deployment
    if (primaries.length === 0) return null
    const hosts = [primaries[0]!, ...sentinels.toSpliced(dice.below(sentinels.length), 1)]
    const awayMs = 4 * setup.downAfterMs + ELECTION_WAIT_MS + 2 * ms
    deployment.troubledUntil = Math.max(deployment.troubledUntil, world.time.now + awayMs)
    const stop = dice.pick(['losePower', 'kill', 'pause'] as const)
    for (const host of hosts) {
      host[stop](awayMs)
      deployment.bootIn(host, awayMs)
    }
    return `${stop} of ${hosts.map(({ host }) => host).join(' ')} for ${awayMs} ms`
  },
  /** Unlike a partition, this leaves servers that reach both sides, and sentinels that reach all. */
  'cut links'({ servers, world }, dice, ms) {
    const links = servers.flatMap(from => servers.filter(to => to !== from).map(to => [from.host, to.host]))
    const cut = links.filter(() => dice.chance(0.4))
    for (const [from, to] of cut) world.network.cut(from!, to!)
    world.time.after(ms, () => world.network.heal())
    return cut.map(link => link.join('>')).join(' ') || null
  },
  'other mode'(deployment) {
    if (deployment.mode === 'no') return null
    deployment.switchTo(
      ({ receipt: 'fsync', durable: 'receipt', fsync: 'receipt' } as const)[deployment.mode],
    )
    return deployment.mode
  },
} satisfies Record<string, Begin>

export type QuorumFaultKind = FaultKind | keyof typeof QUORUM_FAULTS

export function beginFault(
  deployment: Deployment,
  kind: QuorumFaultKind,
  dice: SeededRandom,
  ms: number,
): Done {
  if (Object.hasOwn(FAULTS, kind)) return FAULTS[kind as FaultKind].begin(deployment, dice, ms)
  return QUORUM_FAULTS[kind as keyof typeof QUORUM_FAULTS](deployment, dice, ms)
}
