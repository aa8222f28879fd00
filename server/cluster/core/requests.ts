/** Everything that commands, migrations and the sync set may ask of the core. */
import * as admin from './admin.ts'
import { noteBusy } from './detection.ts'
import { accountForKeys } from './load.ts'
import { failOver, handOver } from './manual-failover.ts'
import { follow } from './members.ts'
import { openLostSlots } from './open-slots.ts'
import { bumpEpoch } from './ownership/epochs.ts'
import { adopt } from './ownership/shard-record.ts'
import { askReplicas, claimSlots, drawVersion, publishMove, recallEntries } from './ownership/slot-commit.ts'
import type { ClusterState } from './state.ts'

function announce(state: ClusterState): void {
  state.hasNews = true
}

const REQUESTS = {
  ...admin,
  accountForKeys,
  adopt,
  announce,
  askReplicas,
  bumpEpoch,
  claimSlots,
  drawVersion,
  failOver,
  follow,
  handOver,
  noteBusy,
  openLostSlots,
  publishMove,
  recallEntries,
}

type Requests = typeof REQUESTS
type ArgumentsOf<Name extends keyof Requests> =
  Parameters<Requests[Name]> extends [ClusterState, ...infer Rest] ? Rest : never

/** The name of a function, and its arguments after the state. */
export type Request = { [Name in keyof Requests]: [Name, ...ArgumentsOf<Name>] }[keyof Requests]

export function carryOut(state: ClusterState, [name, ...args]: Request): void {
  const error: unknown = Reflect.apply(REQUESTS[name], null, [state, ...args])
  if (typeof error === 'string') state.actions.push({ kind: 'refuse', error })
}
