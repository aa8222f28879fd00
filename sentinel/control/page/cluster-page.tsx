/** The topology page that the nodes of a cluster serve: the overall state, slots, shards, plots and events. */
import { render } from 'preact'
import { count, size } from '../../../shared/health/words.ts'
import {
  type Cluster,
  isOnline,
  membersOf,
  nameOf,
  nodesOf,
  type Reports,
  rangeText,
  SLOT_COUNT,
  toldOf,
} from './cluster.ts'
import { Connect } from './connect.tsx'
import { Details, useDiagnosis } from './diagnosis.tsx'
import { AskToken } from './dialogs.tsx'
import type { Told } from './event-words.ts'
import type { Latest, Plotted } from './history.ts'
import { Machines } from './machines.tsx'
import { timeOfDay } from './numbers.ts'
import { Fold } from './parts.tsx'
import { MemoryAndLatency, ThroughputAndLag } from './plot.tsx'
import { usePolling } from './polling.ts'
import { ShardPanel } from './shards.tsx'
import { askCluster, askClusterEvents, askClusterVerdict, askReports, STALE_MS } from './source.ts'
import { Summary } from './summary.tsx'
import { Timeline, useJournal } from './timeline.tsx'
import { silence, type Verdict } from './verdict.ts'

const SILENT = silence(
  'This node does not answer',
  'What you see below is old. Every other node serves this page too.',
)

function Page() {
  const [{ state, plotted, latest, at, locked }, look] = usePolling(() =>
    Promise.all([askCluster(), askReports(), askClusterEvents(), askClusterVerdict()]),
  )
  const [cluster = null, reports = {}, changes = [], verdict = SILENT] = state ?? []
  const events = changes.map(toldOf)
  const stale = cluster !== null && Date.now() - at > STALE_MS
  return (
    <>
      <header class="top">
        <b>Holdfast</b>
        <span>cluster</span>
        <small class="seen">
          node {location.host}
          {stale ? ` · no answer since ${timeOfDay(new Date(at))}` : ''}
        </small>
      </header>
      {locked !== '' && <AskToken who="node" why={locked} onGiven={look} />}
      {locked === '' && cluster === null && <p class="panel">Asking the node …</p>}
      {locked === '' && cluster !== null && (
        <View {...{ cluster, reports, verdict, plotted, latest, events, stale }} />
      )}
    </>
  )
}

interface ViewGiven {
  cluster: Cluster
  reports: Reports
  verdict: Verdict
  plotted: Plotted
  latest: Latest
  events: Told[]
  stale: boolean
}

function View({ cluster, reports, verdict, plotted, latest, events, stale }: ViewGiven) {
  const primaries = cluster.shards.map(({ primary }) => nameOf(primary))
  const examination = useDiagnosis('', `${primaries} ${verdict.status}`)
  const journal = useJournal('')
  const refusing = Object.values(reports).filter(({ refused }) => refused).length
  const colours = cluster.shards.flatMap((shard, at) => membersOf(shard).map(() => at))
  const lines = { plotted, addresses: nodesOf(cluster).map(nameOf), colours, events }
  return (
    <main class={stale ? 'stale' : ''}>
      <Summary
        verdict={stale ? SILENT : verdict}
        name="cluster"
        usual={usualOf(cluster)}
        diagnosis={examination.diagnosis}
        journal={journal.read}
      />
      <Connect name="cluster" verdict={verdict} />
      <Slots cluster={cluster} latest={latest} />
      {refusing > 0 && (
        <p class="panel refused">
          The figures of {count(refusing, 'node')} are missing. This node asks for them as its masteruser,
          with masterauth; that user needs +info, and +cluster|failover for a failover.
        </p>
      )}
      <div class="shards">
        {cluster.shards.map((shard, at) => (
          <ShardPanel
            // It outlasts a failover, and so does the focus of the button.
            key={
              membersOf(shard)
                .map(({ id }) => id)
                .sort()[0]
            }
            shard={shard}
            colour={colourOf(at)}
            reports={reports}
            verdict={verdict}
            latest={latest}
            own={cluster.my_id}
          />
        ))}
      </div>
      <MemoryAndLatency {...lines} primaries={primaries} />
      <div class="below">
        <Timeline journal={journal} events={events} who="node" />
        <Machines verdict={verdict} />
      </div>
      <Details examination={examination}>
        <Fold title="Throughput and replication lag">
          <ThroughputAndLag {...lines} />
        </Fold>
      </Details>
    </main>
  )
}

function usualOf(cluster: Cluster): string {
  const all = `${count(cluster.shards.length, 'shard')} and ${count(nodesOf(cluster).length, 'node')} serve all slots.`
  return cluster.moves.length > 0 ? `${all} Slots are moving.` : all
}

/** Shards are in the order of their slots, so a colour outlasts a failover. */
const colourOf = (at: number): string => `var(--server-${at % 6})`

/** Of the primaries; '' unless all have told theirs. */
function totals({ shards }: Cluster, latest: Latest): string {
  const loads = shards.filter(({ slots }) => slots.length > 0).map(({ primary }) => latest[nameOf(primary)])
  if (!loads.every(each => each?.load && each.memory)) return ''
  const keys = loads.reduce((sum, each) => sum + each!.load![4], 0)
  const memory = loads.reduce((sum, each) => sum + each!.memory![1], 0)
  return `${count(keys, 'key')} · ${size(memory)} · `
}

function Slots({ cluster, latest }: { cluster: Cluster; latest: Latest }) {
  const { shards, moves, quorum_writes: mode } = cluster
  const share = (slots: number): string => `${(100 * slots) / SLOT_COUNT}%`
  const name = (id: string): string => {
    const node = nodesOf(cluster).find(each => each.id === id)
    return node === undefined ? id.slice(0, 8) : nameOf(node)
  }
  return (
    <section class="panel slots">
      <h2>
        Slots{' '}
        <small>
          {totals(cluster, latest)}epoch {cluster.current_epoch} ·{' '}
          {mode === 'no' ? 'asynchronous replication' : `quorum writes: ${mode}`}
        </small>
      </h2>
      <div role="img" aria-label="The slots from 0 to 16383, in the colours of their shards">
        {shards.flatMap(({ slots, primary }, at) =>
          slots.map(([first, last]) => (
            <i
              key={first}
              class={isOnline(primary) ? '' : 'away'}
              title={`${rangeText([first, last])}: ${nameOf(primary)}`}
              style={{ left: share(first), width: share(last - first + 1), background: colourOf(at) }}
            />
          )),
        )}
      </div>
      {moves.slice(0, 10).map(({ slots, from, to, state }, at) => (
        <p key={at}>
          {count(slots, 'slot')} from {name(from)} to {name(to)} <small>{state ?? 'open, key by key'}</small>
        </p>
      ))}
    </section>
  )
}

render(<Page />, document.getElementById('page')!)
