/** The topology page: the verdict and what needs action, the servers, two plots, the events, and folds. */
import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { count } from '../../../shared/health/words.ts'
import { Connect } from './connect.tsx'
import { Details, useDiagnosis } from './diagnosis.tsx'
import { AskToken } from './dialogs.tsx'
import { type Told, told } from './event-words.ts'
import type { Latest, Plotted } from './history.ts'
import { Machines } from './machines.tsx'
import { timeOfDay } from './numbers.ts'
import { Fold } from './parts.tsx'
import { MemoryAndLatency, ThroughputAndLag } from './plot.tsx'
import { usePolling } from './polling.ts'
import { Handover, QuorumWrites, Servers } from './servers.tsx'
import { askSyncSets, askTopology, askVerdicts, followEvents, STALE_MS } from './source.ts'
import { Summary } from './summary.tsx'
import { Timeline, useJournal } from './timeline.tsx'
import type { Master, SyncSet } from './topology.ts'
import { silence, type Verdict } from './verdict.ts'

/** Calls `look` after each event. */
function useEvents(look: () => void): Told[] {
  const [events, setEvents] = useState<Told[]>([])
  useEffect(() => {
    void followEvents(fresh => {
      const kept = fresh.map(told).filter(event => event !== null)
      setEvents(before => (fresh.length === 0 ? [] : [...before, ...kept].slice(-1000)))
      if (kept.length > 0) look()
    })
  }, [])
  return events
}

function Page() {
  const [{ state, plotted, latest, at, locked }, look] = usePolling(() =>
    Promise.all([askTopology(), askSyncSets(), askVerdicts()]),
  )
  const topology = state?.[0] ?? null
  const sets = new Map(Object.entries(state?.[1] ?? {}))
  const events = useEvents(look)
  const [chosen, choose] = useState('')
  const [asking, ask] = useState(false)
  const masters = topology?.masters ?? []
  const master = masters.find(({ name }) => name === chosen) ?? masters[0]
  const verdict = new Map(Object.entries(state?.[2] ?? {})).get(master?.name ?? '') ?? SILENT
  const stale = topology !== null && Date.now() - at > STALE_MS
  return (
    <>
      <header class="top">
        <b>Holdfast</b>
        {masters.length > 1 && (
          <select aria-label="Master" onChange={event => choose(event.currentTarget.value)}>
            {masters.map(({ name }) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        )}
        {masters.length === 1 && <span>{master!.name}</span>}
        <small class="seen">
          sentinel {location.host}
          {stale ? ` · no answer since ${timeOfDay(new Date(at))}` : ''}
        </small>
      </header>
      {locked !== '' && <AskToken who="sentinel" why={locked} onGiven={look} />}
      {locked === '' && topology === null && <p class="panel">Asking the sentinel …</p>}
      {locked === '' && topology !== null && master === undefined && (
        <p class="panel">This sentinel watches no master. SENTINEL MONITOR gives it one.</p>
      )}
      {locked === '' && master !== undefined && (
        <main class={stale ? 'stale' : ''}>
          <View
            key={master.name}
            stale={stale}
            master={master}
            verdict={verdict}
            set={sets.get(master.name)}
            plotted={plotted}
            latest={latest}
            events={events}
            onFailOver={() => ask(true)}
          />
        </main>
      )}
      {asking && master !== undefined && (
        <Handover master={master} verdict={verdict} onClose={() => ask(false)} />
      )}
    </>
  )
}

const SILENT = silence('This sentinel does not answer', 'What you see below is old.')

interface ViewGiven {
  master: Master
  verdict: Verdict
  set: SyncSet | undefined
  plotted: Plotted
  latest: Latest
  events: Told[]
  stale: boolean
  onFailOver: () => void
}

function usualOf({ replicas, sentinels }: Master, { members = [] }: Verdict): string {
  const proxies = members.filter(({ kind, state, drained }) => kind === 'proxy' && state === 'up' && !drained)
  const ready = proxies.length > 0 ? `, ${count(proxies.length, 'proxy', 'proxies')} ready` : ''
  const watching = count(sentinels.length + 1, 'sentinel')
  return `${count(replicas.length, 'replica')} in step, ${watching} on watch${ready}.`
}

function View({ master, verdict, set, plotted, latest, events, stale, onFailOver }: ViewGiven) {
  const examination = useDiagnosis(master.name, `${master.address} ${verdict.status}`)
  const journal = useJournal(master.name)
  // Colours belong to servers, not to roles, so they stay the same when roles change.
  const addresses = [master, ...master.replicas].map(({ address }) => address).sort()
  const about = events.filter(event => event.master === '' || event.master === master.name)
  const lines = { plotted, addresses, colours: [...addresses.keys()], events: about }
  return (
    <>
      <Summary
        verdict={stale ? SILENT : verdict}
        usual={usualOf(master, verdict)}
        name={master.name}
        diagnosis={examination.diagnosis}
        journal={journal.read}
      />
      <Connect name={master.name} verdict={verdict} />
      <Servers master={master} verdict={verdict} now={latest} addresses={addresses} onFailOver={onFailOver} />
      <MemoryAndLatency {...lines} primaries={[master.address]} />
      <div class="below">
        <Timeline journal={journal} events={about} who="sentinel" />
        <Machines
          verdict={verdict}
          note={`${count(master.quorum, 'sentinel')} must agree that a primary is down.`}
        />
      </div>
      <Details examination={examination}>
        <Fold title="Throughput and replication lag">
          <ThroughputAndLag {...lines} />
        </Fold>
        {set !== undefined && <QuorumWrites set={set} />}
      </Details>
    </>
  )
}

render(<Page />, document.getElementById('page')!)
