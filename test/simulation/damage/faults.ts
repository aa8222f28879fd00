/*
 * The moments at which damage strikes, and what else happens meanwhile. Each fault is a script that yields the
 * milliseconds to wait. None but the damage may cost a member other than the victim what it has confirmed.
 */
import type { Machine } from '../world/machine.ts'
import type { SeededRandom } from '../world/random.ts'
import type { Group } from './groups.ts'

export interface Scene {
  readonly group: Group
  readonly victim: Machine
  readonly dice: SeededRandom
  readonly ms: number
  /** Whether a member has synced all that it has confirmed. */
  readonly isSynced: boolean
  /** `atLog`: the chance that it aims at the log rather than at any file. */
  damage(atLog?: number): void
}

export type Script = Generator<number, void>

/** Together they are more than a short backlog keeps in memory. */
const BULK = Array<number>(3).fill(12_000)
const HANDOVER_MS = 300
const SHUTDOWN_MS = 50

function crash({ group, victim, dice, isSynced }: Scene, server: Machine): void {
  const losesPower = dice.chance(0.4) && (isSynced || server === victim)
  group.world.note('*', `${server.host} ${losesPower ? 'loses power' : 'is killed'}`)
  if (losesPower) server.losePower()
  else server.kill()
}

/** A replica, if there is one. */
function bystander({ group, victim, dice }: Scene): Machine {
  const primary = group.primary()
  return dice.pick(group.members.filter(each => each !== victim && each !== primary))
}

function* whileDown(scene: Scene): Script {
  const { group, victim, dice, ms } = scene
  if (dice.chance(0.25)) {
    victim.signal('SIGTERM')
    yield SHUTDOWN_MS
  }
  crash(scene, victim)
  scene.damage()
  group.bootIn(victim, ms)
  yield ms
}

export const DAMAGES = {
  *'damage while it runs'({ damage, ms }) {
    damage()
    yield ms
  },
  'damage while it is down': whileDown,
  *'damage in a rewrite'({ group, victim, dice, damage }) {
    group.command(victim, 'BGREWRITEAOF')
    yield dice.below(30)
    damage()
  },
  *'damage before its promotion'(scene) {
    yield* whileDown(scene)
    yield scene.dice.pick([20, 300, 1100])
    scene.group.promote(scene.victim)
  },
  *'damage before a replica catches up'(scene) {
    const { group, victim, ms } = scene
    group.promote(victim)
    yield HANDOVER_MS
    const replica = bystander(scene)
    crash(scene, replica)
    group.manners.sizes.push(...BULK)
    yield 300 + ms
    scene.damage(0.9)
    group.bootIn(replica, 0)
  },
  *'damage to one of two copies'(scene) {
    const { group, victim, dice, ms } = scene
    const behind = bystander(scene)
    const witness = group.members.find(each => each !== victim && each !== behind)!
    crash(scene, behind)
    yield 100 + ms
    for (const server of [victim, witness]) crash(scene, server)
    scene.damage(0.6)
    for (const server of [victim, behind]) group.bootIn(server, dice.below(50))
    yield dice.pick([300, 2500])
    group.bootIn(witness, 0)
  },
} satisfies Record<string, (scene: Scene) => Script>

export const ACCIDENTS = {
  *crash(scene) {
    const { group, dice, ms } = scene
    for (const server of dice.chance(0.3) ? group.members : [dice.pick(group.members)]) {
      crash(scene, server)
      group.bootIn(server, dice.between(1, ms))
    }
    yield ms
  },
  *pause({ group, dice, ms }) {
    dice.pick(group.members).pause(ms)
    yield ms
  },
  *partition({ group: { members, world }, dice, ms }) {
    const inside = dice.pick(members)
    for (const { host } of members.filter(each => each !== inside)) {
      world.network.cut(inside.host, host)
      world.network.cut(host, inside.host)
    }
    yield ms
    world.network.heal()
  },
  *failover({ group, victim, dice }) {
    group.promote(dice.pick([victim, ...group.members]))
    yield HANDOVER_MS
  },
  *save({ group, victim, dice, ms }) {
    group.command(dice.pick([victim, ...group.members]), dice.pick(['BGSAVE', 'BGREWRITEAOF']))
    yield ms
  },
} satisfies Record<string, (scene: Scene) => Script>

export type DamageFaultKind = keyof typeof DAMAGES | keyof typeof ACCIDENTS
