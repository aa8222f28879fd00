/** What a sentinel sees wrong with one deployment, for its journal. */
import { rowOf } from '../../shared/health/conditions.ts'
import { deploymentVerdict } from '../../shared/health/deployment.ts'
import { SENTINEL_CODES, SERVER_CODES } from '../../shared/health/own-conditions.ts'
import { TICK_MS } from '../../shared/journal/keeper/keeper.ts'
import {
  headline,
  isOwn,
  LOSS_MS,
  type Look,
  ownSightings,
  SETTLE_MS,
  type Sighting,
  topicOf,
} from '../../shared/journal/sightings.ts'
import { hostAndPort } from '../../shared/replication/remedies.ts'
import { proxiesOf, silentProxies } from '../core/deployment/proxies.ts'
import { isUnfounded } from '../core/deployment/standing.ts'
import { allInstances, serversOf } from '../core/state.ts'
import type { Master } from '../core/types.ts'
import type { Sentinel } from '../engine/sentinel.ts'
import { infoOf } from '../info/deployment-conditions.ts'
import { checkupOf, observe } from '../info/health.ts'

/** The servers' INFO is up to ten seconds old, so what comparing it shows must show twice. */
const COMPARE_MS = 20_000
const DOWN = ['primary-down', 'replica-down', 'sentinel-down']
/** What a process tells itself, what `DOWN` says sooner, and what old INFO cannot show. */
const NOT_COMPARED = new Set([
  ...SERVER_CODES,
  ...SENTINEL_CODES,
  ...DOWN,
  ...['primary-suspected', 'replica-suspected', 'unreachable', 'failover', 'lag'],
])

/** A deployment may have an ID and data, but no record yet. Its sentinels do not wait. */
function isWaiting(master: Master): boolean {
  if (master.deploymentId === '' || master.record !== null) return master.isUnlisted
  const heard = serversOf(master).filter(({ info }) => info !== '')
  if (heard.length === 0) return master.replicas.size === 0
  return heard.every(each => isUnfounded(each) || each.deployment?.record)
}

/**
 * A whole deployment is up and empty, with as many sentinels as its quorum was made for. Either it is new, or
 * every host has lost its disk. Fewer may be new hosts of one that serves.
 */
function isEmptied(master: Master): boolean {
  const heard = serversOf(master).filter(({ info }) => info !== '')
  const isWhole = master.sentinels.size + 1 >= 2 * master.quorum - 1
  return master.record === null && isWhole && heard.length > 0 && heard.every(isUnfounded)
}

const EMPTIED: Sighting = {
  code: 'not-founded',
  address: '',
  severity: 'critical',
  text:
    'All servers are empty, and refuse writes. If the deployment is not new, it has lost its data: ' +
    'bring the disks back, or found it again and restore a backup. "holdfast status" says how to found it.',
  // The operator of a new one has this long to found it.
  holdMs: 120_000,
}

export class Lookout {
  private readonly sentinel: Sentinel
  private readonly master: () => Master
  private compared: Sighting[] = []
  private comparedAt: number
  /** Who was away then. */
  private absences = ''
  private absencesChangedAt = 0
  /** When comparing last showed something new. That must show at every look until it is recorded. */
  private foundAt = 0
  private readonly own = ownSightings(() => {
    const { clock, journals, shortages, state, world } = this.sentinel
    const masters = new Map([[this.master().name, this.master()]])
    return checkupOf({ journals, shortages, state: { ...state, masters } }, world.process(), clock.wallMs())
  })

  constructor(sentinel: Sentinel, master: () => Master) {
    this.sentinel = sentinel
    this.master = master
    this.comparedAt = sentinel.now()
  }

  look(self: string, turnMs: number): Look {
    const [master, now] = [this.master(), this.sentinel.now()]
    const watched = [...allInstances(master)].filter(each => !each.isRemote)
    const down = watched
      .filter(each => each.sdown)
      .map(({ kind, host, port }): Sighting => {
        const [code, address] = [
          DOWN[['master', 'slave', 'sentinel'].indexOf(kind)]!,
          hostAndPort(host, port),
        ]
        const text = `${headline(code, address)}, as the sentinel ${self} sees it.`
        return { code, address, text, severity: kind === 'master' ? 'critical' : 'warning', holdMs: LOSS_MS }
      })
    const absences = [
      ...watched.filter(each => each.sdown || !each.command.connected),
      ...proxiesOf(this.sentinel.state, master, now).filter(({ state }) => state === 'down'),
    ]
      .map(({ host, port }) => hostAndPort(host, port))
      .join()
    if (absences !== this.absences) this.absencesChangedAt = now
    const isUnsettled = this.compared.length > 0 && now - this.foundAt < 2 * COMPARE_MS
    if (isUnsettled || absences !== this.absences || now - this.comparedAt >= COMPARE_MS)
      this.compare(self, now)
    this.absences = absences
    const isEmpty = isEmptied(master)
    return {
      self,
      sightings: isEmpty ? [EMPTIED] : [...down, ...this.own(self), ...this.compared],
      record: master.record,
      isWaiting: isWaiting(master) && !isEmpty,
      turnMs,
      delayOf(code, address) {
        // It is an alarm of a later release.
        if (rowOf(code) === undefined) return null
        if (!NOT_COMPARED.has(code)) return 2 * COMPARE_MS + master.downAfter
        const isOurs = isOwn(code, address, self) && SENTINEL_CODES.some(each => each === code)
        return isOurs || (DOWN.includes(code) && address !== self) ? SETTLE_MS + master.downAfter : null
      },
    }
  }

  private compare(where: string, now: number): void {
    const { state } = this.sentinel
    const seen = observe(state, this.master(), { where, info: {}, now, infoOf })
    const { members, problems } = deploymentVerdict(seen)
    // A proxy that has said that it stops has longer to return.
    const sudden = silentProxies(state, this.master(), now).length > 0 ? ['proxy-down', 'no-proxy'] : []
    // Only the primary's next INFO shows that a member which has returned counts again.
    const isOutdated = this.master().primary.infoRefresh < this.absencesChangedAt + TICK_MS
    const before = this.compared.map(topicOf)
    this.comparedAt = now
    this.compared = problems
      .filter(({ code }) => !NOT_COMPARED.has(code))
      .map(({ code, address, severity, processes, message: text }): Sighting => {
        const usualMs = sudden.includes(code) ? LOSS_MS : COMPARE_MS + TICK_MS
        const holdMs = code === 'fragile' && isOutdated ? Infinity : usualMs
        if (code !== 'host-down') return { code, address: address ?? '', severity, text, holdMs }
        // If writes stay stopped, that is an alarm of its own, which ends when they go on.
        const { machine } = members.find(each => each.address === processes![0])!
        return { code, address: machine, severity: 'warning', processes, text, holdMs: LOSS_MS }
      })
    if (this.compared.some(each => !before.includes(topicOf(each)))) this.foundAt = now
  }
}
