/** Shows a shard of a cluster with its nodes, and asks before its failover. */
import { useState } from 'preact/hooks'
import { count } from '../../../shared/health/words.ts'
import {
  type ClusterNode,
  heirsOf,
  isOnline,
  nameOf,
  type Reports,
  rangeText,
  type Shard,
  slotCount,
  troubleOf,
} from './cluster.ts'
import { ClockWarnings, FailOverDialog } from './dialogs.tsx'
import type { Latest } from './history.ts'
import { Button } from './parts.tsx'
import { Facts, paceOf, Sign } from './servers.tsx'
import { promote } from './source.ts'
import { isLeaderless, type Verdict } from './verdict.ts'

interface Given {
  shard: Shard
  colour: string
  /** The ID of the node that serves the page. */
  own: string
  reports: Reports
  verdict: Verdict
  latest: Latest
}

export function ShardPanel({ shard, colour, own, reports, verdict, latest }: Given) {
  const { slots, primary, replicas } = shard
  const [asking, ask] = useState(false)
  const heirs = heirsOf(shard, verdict)
  const isUnled =
    !isOnline(primary) || isLeaderless(verdict.problems.filter(each => each.address === nameOf(primary)))
  const row = (node: ClusterNode) => {
    const isReplica = node !== primary
    const trouble = troubleOf(node, isReplica, verdict)
    const now = isOnline(node) && !reports[nameOf(node)]?.refused ? latest[nameOf(node)] : undefined
    const { level, state } = paceOf(trouble, isReplica && isUnled, isReplica ? now?.lag : undefined)
    return (
      <li key={node.id} class={level} title={node.id} data-address={node.address}>
        <Sign level={level} />
        <b>{nameOf(node)}</b>
        <span class="part">{isReplica ? 'Replica' : 'Primary'}</span>
        {node.id === own && <small>this one</small>}
        <span class="state">{isReplica ? state : trouble}</span>
        <Facts now={now} isReplica={isReplica} />
      </li>
    )
  }
  const ranges = slots.slice(0, 4).map(rangeText).join(', ')
  return (
    <>
      <section class={`panel server shard ${troubleOf(primary, false, verdict) === '' ? 'good' : 'bad'}`}>
        <header>
          <i class="dot" style={{ background: slots.length === 0 ? 'var(--wire)' : colour }} />
          <h2>
            {count(slotCount(shard), 'slot')} <small>{slots.length > 4 ? `${ranges}, …` : ranges}</small>
          </h2>
        </header>
        <ul>{[primary, ...replicas.toSorted((a, b) => (a.address < b.address ? -1 : 1))].map(row)}</ul>
        <Button onClick={() => ask(true)} disabled={heirs.length === 0}>
          Fail over …
        </Button>
      </section>
      {asking && <Handover primary={primary} heirs={heirs} verdict={verdict} onClose={() => ask(false)} />}
    </>
  )
}

function Handover(given: {
  primary: ClusterNode
  heirs: ClusterNode[]
  verdict: Verdict
  onClose: () => void
}) {
  // The choice must not change while the operator reads it.
  const [heirs] = useState(given.heirs)
  const [heir, choose] = useState(heirs[0]?.id ?? '')
  return (
    <FailOverDialog name="this shard" begin={() => promote(heir)} onClose={given.onClose}>
      <p>
        <b>{nameOf(given.primary)}</b> stops being the primary. Cluster clients follow by themselves; writes
        wait for a moment, and none is lost.
      </p>
      <label>
        New primary{' '}
        <select value={heir} onChange={event => choose(event.currentTarget.value)}>
          {heirs.map(node => (
            <option key={node.id} value={node.id}>
              {nameOf(node)}
            </option>
          ))}
        </select>
      </label>
      <ClockWarnings heirs={heirs.filter(({ id }) => id === heir).map(nameOf)} verdict={given.verdict} />
    </FailOverDialog>
  )
}
