/** Keeps what a page shows up to date. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { type Latest, latestOf, nothingPlotted, type Plotted, withPoints } from './history.ts'
import { askSeries, PERIOD_MS, Refused, tokenRefusal } from './source.ts'

interface Seen<State> {
  state: State | null
  plotted: Plotted
  latest: Latest
  /** Time of the last reply, Unix ms. */
  at: number
  /** Why the process requires a token, or ''. */
  locked: string
}

/** Asks for the state and the series every second, and whenever `look` is called. */
export function usePolling<State>(ask: () => Promise<State>): [seen: Seen<State>, look: () => void] {
  const current = useRef<Seen<State>>({
    state: null,
    plotted: nothingPlotted(),
    latest: {},
    at: 0,
    locked: '',
  })
  const [seen, setSeen] = useState(current.current)
  const isAsking = useRef(false)
  const look = useRef(async () => {
    // Requests that pile up would make a slow process slower.
    if (isAsking.current) return
    isAsking.current = true
    try {
      const [state, series] = await Promise.all([ask(), askSeries(current.current.plotted.newest)])
      const plotted = withPoints(current.current.plotted, series)
      const latest = latestOf(plotted)
      current.current = { state, plotted, latest, at: Date.now(), locked: '' }
    } catch (error) {
      const locked = error instanceof Refused && error.status === 401 ? tokenRefusal() || error.message : ''
      current.current = { ...current.current, locked }
    }
    isAsking.current = false
    setSeen(current.current)
  })
  useEffect(() => {
    void look.current()
    const timer = setInterval(() => document.hidden || look.current(), PERIOD_MS)
    return () => clearInterval(timer)
  }, [])
  return [seen, () => void look.current()]
}
