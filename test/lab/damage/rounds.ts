/*
 * A round damages the files of one server under writes, waits until all is healthy, promotes that server, and
 * reads the data back. Whatever is wrong is thrown.
 */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { SeededRandom } from '../../simulation/world/random.ts'
import { ALARM, type Harm, imageOf, inflict } from '../../support/harms.ts'
import { now, until } from '../clock.ts'
import { keysIn } from '../recovery/data.ts'
import { Ledger } from './ledger.ts'
import type { Member, Site } from './sites.ts'

export const moments = ['down', 'running', 'catch-up', 'two-copies'] as const
export type Moment = (typeof moments)[number]

export interface Round {
  /** What was done to which file; null if nothing. */
  damage: string | null
  /** How often the victim has logged a find. */
  finds: number
  /** From the damage until all is healthy. */
  healedMs: number
  acknowledged: number
}

/** Time for a scrub, or for an election that must not succeed. */
const chanceMs = 2000
/** Larger files have no older version. */
const imageFileBytesMax = 64e6

const findsOf = ({ logPath }: Member) => readFileSync(logPath, 'latin1').split(ALARM).length - 1

/** Its files stand still meanwhile. */
async function whileStopped<T>(member: Member, work: () => T): Promise<T> {
  member.signal('SIGSTOP')
  await sleep(30)
  const result = work()
  member.signal('SIGCONT')
  return result
}

export class Rounds {
  private readonly site: Site
  private readonly ledger: Ledger
  private readonly patienceMs: number
  /** The finds so far of each server that has no unreported damage. */
  private readonly sound: Map<Member, number>

  private constructor(site: Site, megabytes: number) {
    this.site = site
    this.ledger = new Ledger(site.members)
    this.patienceMs = 60_000 + 500 * megabytes
    this.sound = new Map(site.members.map(member => [member, 0]))
  }

  static async start(site: Site, megabytes: number): Promise<Rounds> {
    const rounds = new Rounds(site, megabytes)
    await rounds.ledger.start(keysIn(megabytes))
    await until(() => site.defect(), rounds.patienceMs)
    return rounds
  }

  async run(number: number, harm: Harm | 'none', moment: Moment): Promise<Round> {
    const { ledger, site } = this
    const victim = site.members[number % site.members.length]!
    const dice = new SeededRandom(Math.floor(Math.random() * 2 ** 31))
    const before = { finds: findsOf(victim), acknowledged: ledger.acknowledged.length }
    const past = [await whileStopped(victim, () => imageOf(victim.medium, imageFileBytesMax))]
    if (dice.chance(0.5)) await victim.connection.ask(dice.pick(['BGSAVE', 'BGREWRITEAOF']))
    await ledger.more(20)
    let damage: string | null = null
    let damagedAt = 0
    try {
      await this.strike(moment, victim, () => {
        damagedAt = now()
        if (harm !== 'none')
          damage = inflict(harm, victim.medium, past, dice, moment === 'catch-up' ? 0.9 : 0.4)
        if (damage !== null) this.sound.delete(victim)
      })
      await this.heal(victim)
      const healedMs = now() - damagedAt
      await this.promote(victim)
      await this.check([victim])
      const finds = findsOf(victim) - before.finds
      if (finds > 0) this.sound.set(victim, findsOf(victim))
      return { damage, finds, healedMs, acknowledged: ledger.acknowledged.length - before.acknowledged }
    } catch (error) {
      throw new Error(`${damage ?? 'no damage'}: ${(error as Error).message}`)
    }
  }

  /** The tools must also find it healthy and equal. */
  async finish(): Promise<void> {
    await this.check(this.site.members)
    await until(() => this.site.objection('status'), this.patienceMs)
    const objection = await this.site.objection('verify')
    if (objection !== undefined) throw new Error(objection)
  }

  /** The victim always starts from its files afterwards, so that no damage waits for a later round. */
  private async strike(moment: Moment, victim: Member, damage: () => void): Promise<void> {
    const [behind, witness] = this.site.members.filter(each => each !== victim) as [Member, Member]
    if (moment === 'catch-up') await this.promote(victim)
    if (moment === 'catch-up' || moment === 'two-copies') {
      await behind.kill()
      await this.ledger.more(100)
    }
    if (moment === 'running' || moment === 'catch-up') {
      await whileStopped(victim, damage)
      if (moment === 'catch-up') behind.start()
      else await sleep(chanceMs)
      await this.heal(behind)
    }
    await Promise.all([victim.kill(), moment === 'two-copies' && witness.kill()])
    if (moment === 'down' || moment === 'two-copies') damage()
    victim.start()
    if (moment !== 'two-copies') return
    behind.start()
    await behind.connection.demand('PING')
    await sleep(chanceMs)
    witness.start()
  }

  /** @param watched is read all the while */
  private heal(watched: Member): Promise<void> {
    const { ledger, site } = this
    const due = ledger.acknowledged.length
    return until(async () => {
      const lack = await ledger.checkList(watched, due)
      const infos = await Promise.all(site.members.map(({ connection }) => connection.info('persistence')))
      const isDamaged = infos.some(info => info.damage_unrepaired === '1')
      const wrong = (await site.defect()) ?? (isDamaged ? 'damage is unrepaired' : lack)
      if (wrong !== undefined) await sleep(150)
      return wrong
    }, this.patienceMs)
  }

  private async promote(member: Member): Promise<void> {
    await until(async () => {
      if ((await member.connection.info('replication')).role === 'master') return undefined
      const reply = await this.site.promote(member)
      await sleep(300)
      return `a failover to the victim gets ${reply}`
    }, this.patienceMs)
    await this.heal(member)
  }

  /** @param thoroughly the servers of which all keys are read, and not only the list */
  private async check(thoroughly: readonly Member[]): Promise<void> {
    const { ledger, site } = this
    await ledger.more(1)
    const due = ledger.acknowledged.length
    for (const member of site.members) await until(() => ledger.checkList(member, due))
    for (const member of thoroughly) await ledger.checkKeys(member)
    for (const [member, finds] of this.sound) {
      if (findsOf(member) > finds) throw new Error(`false alarm in ${member.logPath}`)
    }
  }
}
