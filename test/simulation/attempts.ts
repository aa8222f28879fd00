/*
 * A fault may find no victim, a command may be refused, and a trial may not fit its deployment. Such a run passes
 * and shows nothing. So what each plan has attempted is counted, with whether its trace shows that it applied.
 */
import { HARMED } from './checkers/alarms.ts'
import type { AnyPlan } from './scenarios/run-plan.ts'
import type { World } from './world/world.ts'

/** What a fault has done; null if nothing. */
export type Done = string | null

export const NOT_APPLIED = 'does not apply'
/** What has not applied in so many runs never does. */
export const RUNS_MAX = 25

/** These only prepare or request something. They have applied if such a line follows. */
const SIGNS: Record<string, RegExp> = {
  election: /FAULT in (the election|between)/,
  'short reign': /FAULT ends the reign/,
  promotion: /REPLICAOF NO ONE: \+OK/,
  usurper: /REPLICAOF NO ONE: \+OK/,
  failover: /(FAILOVER|REPLICAOF NO ONE).*: \+OK/,
  'forced failover': /FAILOVER FORCE: \+OK/,
  'other mode': /quorum-writes.*: (\+OK; )+\+OK/,
  'config change': /CONFIG SET (?!maxmemory)[^;]*: \+OK/,
  save: /(SAVE|BGREWRITEAOF): \+/,
  SIGTERM: /Received SIGTERM/,
  'full sync': /Full resync from/,
  'full disk': /No space left/,
  'failing fsync': /Input\/output error/,
  migration: /MIGRATESLOTS.*: \+OK/,
  'struck migration': /STRIKE .*: \d|FAULT in between/,
  'migration with a failover': /STRIKE failover: \d/,
  'moved keys': / MIGRATE .*: \+OK/,
  reshard: /(MIGRATESLOTS|SETSLOT).*: \+OK/,
  switch: /SITE SWITCH.*: \+OK/,
  'forced promotion': /SITE PROMOTE.*: \+OK/,
  'lost site': /SITE PROMOTE.*: \+OK/,
  'overruled switch': /STRIKE overrules the switch: (east|west)/,
  'struck pairing': /STRIKE in the pairing/,
  'struck switch': /STRIKE in the switch/,
  'struck promotion': /STRIKE in the promotion/,
  'struck rejoining': /STRIKE in the rejoining/,
  detach: /SITE DETACH: \+OK/,
  'new password': /the password is changed/,
  'memory limit': /maxmemory-policy (noeviction|volatile).*: \+OK/,
  eviction: /maxmemory-policy allkeys.*: \+OK/,
  'long commands': /(LPUSH|LLEN) .*: :\d|SAVE: \+OK/,
  'hung disk': /a call has hung/,
  users: /ACL DELUSER.*: :1/,
  'replace node': /has left the cluster/,
  scripts: /a client sends a script/,
  'CLIENT QUORUM': /a client switches/,
  'large values': /a client sends a large value/,
}

export function noteFault(world: World, kind: string, done: Done, ms: number): void {
  world.note('*', `FAULT ${kind}: ${done ?? NOT_APPLIED} (${ms} ms)`)
}

/** The victims of a fault. */
export function names(victims: readonly { readonly host: string }[]): Done {
  return victims.map(({ host }) => host).join(' ') || null
}

/** By the name of each thing that the plan attempts: whether it has applied at least once. */
export function attemptsOf(plan: AnyPlan, trace: readonly string[]): Map<string, boolean> {
  const shows = (text: string): boolean => trace.some(line => line.includes(text))
  const attempts = new Map<string, boolean>()
  for (const kind of new Set(plan.faults.map(fault => fault.kind))) {
    const begins = new RegExp(`FAULT ${kind}(: (?!${NOT_APPLIED})| \\()`)
    const at = trace.findIndex(line => begins.test(line))
    attempts.set(kind, at >= 0 && trace.slice(at).some(line => (SIGNS[kind] ?? begins).test(line)))
  }
  if ('trial' in plan && plan.trial)
    attempts.set(`trial: ${plan.trial}`, shows('TRIAL') && !shows(`TRIAL ${NOT_APPLIED}`))
  if ('quorum' in plan && plan.quorum.ambush !== undefined)
    attempts.set('struck founding', shows('FAULT in the founding'))
  if (plan.routed?.grows) attempts.set('passing shard', shows('the new shard has left'))
  // The trace does not say which harm was done.
  const [harm, other] = new Set(plan.faults.flatMap(fault => ('harm' in fault ? [fault.harm] : [])))
  if (harm !== undefined && other === undefined) attempts.set(`harm: ${harm}`, shows(HARMED))
  return attempts
}

export class Attempts {
  /** In how many runs each was attempted, and has applied. */
  readonly counts = new Map<string, { runs: number; applied: number }>()

  add(ofRun: ReadonlyMap<string, boolean>): void {
    for (const [name, hasApplied] of ofRun) {
      const count = this.counts.getOrInsert(name, { runs: 0, applied: 0 })
      count.runs++
      if (hasApplied) count.applied++
    }
  }

  /** Whether it is too early to say if that ever applies. */
  isOpen(name: string): boolean {
    const { runs = 0, applied = 0 } = this.counts.get(name) ?? {}
    return applied === 0 && runs < RUNS_MAX
  }

  get neverApplied(): string[] {
    return [...this.counts]
      .filter(([name, { applied }]) => !applied && !this.isOpen(name))
      .map(([name]) => name)
  }
}
