/** What a sentinel finds in itself, and what it has seen of a deployment. */
import { certificateFindings } from '../../shared/health/certificates.ts'
import type { Checkup, Finding } from '../../shared/health/checkup.ts'
import { withClock } from '../../shared/health/clocks.ts'
import { type Fields, hasFlag, parsePairs } from '../../shared/health/fields.ts'
import { estrangement } from '../../shared/health/listing.ts'
import { type Observation, type View, whereIn } from '../../shared/health/observation.ts'
import type { DiskNeed } from '../../shared/health/shortages.ts'
import { hostAndPort } from '../../shared/replication/remedies.ts'
import { ckquorum, fieldsOf } from '../core/admin/queries.ts'
import { proxiesOf, proxyFields } from '../core/deployment/proxies.ts'
import type { Instance, Master, SentinelState } from '../core/types.ts'
import type { ProcessInfo, Sentinel } from '../engine/sentinel.ts'

/** It saves its votes, and may keep its log there. */
const DISK_NEED: DiskNeed = { reserve: 64 * 2 ** 20, snapshot: 0 }

function lackOfQuorum(state: SentinelState, name: string): string | null {
  return (ckquorum(state, name) as { error?: string }).error ?? null
}

export function checkupOf(
  { journals, shortages, state }: Pick<Sentinel, 'journals' | 'shortages' | 'state'>,
  { certificates, resources }: ProcessInfo,
  wallMs: number,
): Checkup {
  const findings: Finding[] = certificateFindings(certificates, wallMs)
  if (state.masters.size === 0) findings.push({ code: 'unmonitored', detail: 'no master is monitored' })
  for (const name of state.masters.keys()) {
    const lack = lackOfQuorum(state, name)
    if (lack !== null) findings.push({ code: 'no-quorum', detail: `${name}: ${lack}` })
  }
  if (state.tilt) findings.push({ code: 'tilt', detail: 'it watches, and does not act' })
  findings.push(
    ...[...state.masters.keys()].flatMap(name => journals.get(name)?.findings ?? []).slice(0, 1),
    ...shortages.ofDisk('disk-low', resources?.disk, DISK_NEED),
    ...shortages.ofProcessor(resources?.cpu),
  )
  return { role: 'sentinel', findings, state: `${state.masters.size} monitored, quorum can be reached` }
}

interface Sources {
  /** This sentinel: host:port until a link has shown its address, and the fields of its INFO health. */
  readonly where: string
  readonly info: Fields
  readonly now: number
  /** See `Sentinel`. */
  readonly infoOf: (server: Instance) => Fields | Error
}

/** As `holdfast status` would find it, if it could ask no other sentinel. */
export function observe(
  state: SentinelState,
  master: Master,
  { where, info, now, infoOf }: Sources,
): Observation {
  const rowOf = (instance: Instance): Fields => parsePairs(fieldsOf(state, master, instance, now))
  const replicas = [...master.replicas.values()]
  const newest: View = {
    info: {
      ...info,
      sentinel_tilt: state.tilt ? '1' : '0',
      holdfast_machine: state.environment.machine,
      holdfast_zone: state.environment.zone,
    },
    primary: rowOf(master.primary),
    replicas: replicas.map(rowOf),
    sentinels: [...master.sentinels.values()].map(rowOf),
    noQuorum: lackOfQuorum(state, master.name),
    id: state.myid,
    record: master.record,
    proxies: proxiesOf(state, master, now).map(each => parsePairs(proxyFields(each))),
  }
  const silent = newest.sentinels.filter(row => hasFlag(row, 's_down'))
  // From the promotion on, clients are sent to the replica.
  const named = replicas.find(each => whereIn(rowOf(each)) === whereIn(newest.primary)) ?? master.primary
  const host = state.announceIp || [master.primary, ...replicas].find(each => each.localAddress)?.localAddress
  return {
    name: master.name,
    newest,
    sentinels: [
      { where: host ? hostAndPort(host, state.announcePort || state.port) : where, answer: newest },
      ...silent.map(row => ({ where: whereIn(row), answer: new Error('It does not answer this one.') })),
    ],
    unasked: newest.sentinels.length - silent.length,
    servers: [named, ...replicas.filter(each => each !== named)].map(server => {
      const told = infoOf(server)
      const answer = told instanceof Error ? told : withClock(told, server.clock)
      const heard = { where: whereIn(rowOf(server)), answer }
      const why = estrangement(newest, heard)
      return why === null ? heard : { ...heard, answer: new Error(why) }
    }),
  }
}
