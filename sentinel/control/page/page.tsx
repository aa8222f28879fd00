/** The topology page: a sentence with the overall state, then the servers, the plots and the events. */
import { render } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { AskToken, FailOverDialog } from './dialogs.tsx'
import { type Told, told } from './event-words.ts'
import { nothingPlotted, type Plotted, withPoints } from './history.ts'
import { bytes, short, timeOfDay } from './numbers.ts'
import { Plot } from './plot.tsx'
import { type Latest, QuorumWrites, Sentinels, Servers } from './servers.tsx'
import { askSeries, askSyncSets, askTopology, followEvents, PERIOD_MS, Refused, STALE_MS } from './source.ts'
import { Summary } from './summary.tsx'
import { Timeline } from './timeline.tsx'
import { type Master, type SyncSet, type Topology, verdictOf } from './topology.ts'

interface Seen {
  topology: Topology | null
  sets: Map<string, SyncSet>
  plotted: Plotted
  latest: Latest
  /** Time of the last reply, Unix ms. */
  at: number
  /** Why the sentinel requires a token, or ''. */
  locked: string
}

const START: Seen = {
  topology: null,
  sets: new Map(),
  plotted: nothingPlotted(),
  latest: {},
  at: 0,
  locked: '',
}

/** Queries the sentinel every second, and at once after an event. */
function useSentinel(): [seen: Seen, events: Told[], look: () => void] {
  const [seen, setSeen] = useState(START)
  const [events, setEvents] = useState<Told[]>([])
  const current = useRef(START)
  const look = useRef(async () => {
    try {
      const [topology, sets, series] = await Promise.all([
        askTopology(),
        askSyncSets(),
        askSeries(current.current.plotted.newest),
      ])
      const plotted = withPoints(current.current.plotted, series)
      const latest: Latest = { ...current.current.latest }
      for (const [address, { load, lag }] of Object.entries(series)) {
        const before = latest[address]
        const point = load.at(-1) ?? before?.load
        const behind = lag.at(-1) ?? before?.lag
        latest[address] = { ...(point && { load: point }), ...(behind && { lag: behind }) }
      }
      current.current = {
        topology,
        sets: new Map(Object.entries(sets)),
        plotted,
        latest,
        at: Date.now(),
        locked: '',
      }
    } catch (error) {
      const locked = error instanceof Refused && error.status === 401 ? error.message : ''
      current.current = { ...current.current, locked }
    }
    setSeen(current.current)
  })
  useEffect(() => {
    void look.current()
    const timer = setInterval(() => document.hidden || look.current(), PERIOD_MS)
    void followEvents(fresh => {
      const kept = fresh.map(told).filter(event => event !== null)
      setEvents(before => (fresh.length === 0 ? [] : [...before, ...kept].slice(-1000)))
      if (kept.length > 0) void look.current()
    })
    return () => clearInterval(timer)
  }, [])
  return [seen, events, () => void look.current()]
}

function Page() {
  const [{ topology, sets, plotted, latest, at, locked }, events, look] = useSentinel()
  const [chosen, choose] = useState('')
  const [asking, ask] = useState(false)
  const masters = topology?.masters ?? []
  const master = masters.find(({ name }) => name === chosen) ?? masters[0]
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
          <Summary
            verdict={stale ? SILENT : verdictOf(master, topology!.tilt, sets.get(master.name))}
            name={master.name}
          />
          <View
            master={master}
            set={sets.get(master.name)}
            plotted={plotted}
            latest={latest}
            events={events}
            own={`${topology!.my_host || location.hostname}:${topology!.my_port}`}
            onFailOver={() => ask(true)}
          />
        </main>
      )}
      {asking && master !== undefined && <FailOverDialog master={master} onClose={() => ask(false)} />}
    </>
  )
}

const SILENT = {
  level: 'bad',
  title: 'This sentinel does not answer',
  detail: 'What you see below is old.',
} as const

interface ViewGiven {
  master: Master
  set: SyncSet | undefined
  plotted: Plotted
  latest: Latest
  events: Told[]
  /** The address of this sentinel. */
  own: string
  onFailOver: () => void
}

function View({ master, set, plotted, latest, events, own, onFailOver }: ViewGiven) {
  // Colours belong to servers, not to roles, so they stay the same when roles change.
  const addresses = [master, ...master.replicas].map(({ address }) => address).sort()
  const about = events.filter(event => event.master === '' || event.master === master.name)
  const switches = about.filter(({ switched }) => switched).map(({ at }) => at.getTime() / 1000)
  const common = { addresses, switches }
  return (
    <>
      <Servers master={master} set={set} now={latest} addresses={addresses} onFailOver={onFailOver} />
      {set !== undefined && <QuorumWrites set={set} />}
      <div class="plots">
        <Plot {...common} title="Throughput" unit="commands a second" points={plotted.load} format={short} />
        <Plot
          {...common}
          title="Replication lag"
          unit="written, but not confirmed yet"
          points={plotted.lag}
          format={bytes}
        />
      </div>
      <div class="below">
        <Timeline
          events={about}
          note={about.length === 0 ? 'none since this sentinel started' : 'as this sentinel saw them'}
        />
        <Sentinels master={master} own={own} />
      </div>
    </>
  )
}

render(<Page />, document.getElementById('page')!)
