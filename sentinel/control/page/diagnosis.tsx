/** The examination of `holdfast doctor`, and its figures, folded. */
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { printable } from '../../../shared/bytes/printable.ts'
import type { Diagnosis } from '../../../shared/health/diagnosis.ts'
import { type Table, tablesOf } from '../../../shared/health/diagnosis-tables.ts'
import { count } from '../../../shared/health/words.ts'
import { Unlock } from './dialogs.tsx'
import { timeOfDay } from './numbers.ts'
import { Button, Fold } from './parts.tsx'
import { shortenPods } from './pod-names.ts'
import { askDiagnosis, token } from './source.ts'

const PERIOD_MS = 30_000
const SCAN_S = { usual: 2, long: 60 }
const ADDRESSES = ['server', 'from', 'to']
/** The columns whose text may be long. */
const WRAPPED = ['request', 'key', 'prefix', 'cause', 'client']

/**
 * Examines at once, and then periodically while the page is visible. The result of a long scan stays.
 * @param state any text that changes with a failover and with the verdict, which both outdate the findings
 */
export function useDiagnosis(master: string, state: string) {
  const [wish, setWish] = useState({ seconds: SCAN_S.usual })
  const [diagnosis, setDiagnosis] = useState<Diagnosis | null>(null)
  const [failure, setFailure] = useState('')
  const [isBusy, setBusy] = useState(true)
  useEffect(() => {
    // A browser has few connections to a host, and the verdict needs them.
    const outdated = new AbortController()
    let timer = 0
    setBusy(true)
    void askDiagnosis(master, wish.seconds, outdated.signal)
      .catch((error: Error) => error)
      .then(answer => {
        if (outdated.signal.aborted) return
        setBusy(false)
        setFailure(answer instanceof Error ? answer.message : '')
        if (!(answer instanceof Error)) setDiagnosis(answer)
        if (wish.seconds === SCAN_S.usual)
          timer = setInterval(() => document.hidden || setWish({ ...wish }), PERIOD_MS)
      })
    return () => {
      outdated.abort()
      clearInterval(timer)
    }
  }, [wish, state, token()])
  const isLong = wish.seconds === SCAN_S.long
  return { diagnosis, failure, isBusy, isLong, again: (seconds: number) => setWish({ seconds }) }
}

interface Given {
  examination: ReturnType<typeof useDiagnosis>
  /** Further folds, which come first. */
  children: ComponentChildren
}

export function Details({ examination: { diagnosis, failure, isBusy, isLong, again }, children }: Given) {
  const asOf = diagnosis === null ? '' : `as of ${timeOfDay(new Date(diagnosis.at))}`
  const section = useRef<HTMLElement>(null)
  const unlock = (): void => {
    // The form is about to go, and the focus with it.
    section.current!.querySelector<HTMLElement>('header button:last-child')!.focus({ preventScroll: true })
    again(SCAN_S.usual)
  }
  return (
    <section ref={section} class="panel diagnosis" aria-busy={isBusy}>
      <header>
        <h2>
          Details <small>{isBusy ? 'examining the servers …' : asOf}</small>
        </h2>
        {(diagnosis?.scanned.isCutShort || isLong) && (
          <Button disabled={isBusy} onClick={() => again(SCAN_S.long)}>
            Scan for up to a minute
          </Button>
        )}
        <Button disabled={isBusy} onClick={() => again(SCAN_S.usual)}>
          Examine again
        </Button>
      </header>
      {failure !== '' && <p class="problem">The last examination failed: {failure}</p>}
      {diagnosis !== null && diagnosis.gaps.length > 0 && (
        <p class="gaps">
          <b>These figures are partial.</b> {shortenPods(diagnosis.gaps.join(' '))}
        </p>
      )}
      <div class="figures">
        {children}
        {diagnosis !== null && tablesOf(diagnosis).map(table => <Figures key={table.title} table={table} />)}
      </div>
      {diagnosis?.showsData === false && <Unlock onGiven={unlock} />}
    </section>
  )
}

function Figures({ table: { title, note, columns, rows } }: { table: Table }) {
  return (
    <Fold title={title} note={`${rows.length === 0 ? 'none' : count(rows.length, 'row')} · ${note}`}>
      {rows.length === 0 ? (
        <small>none found</small>
      ) : (
        <table>
          <thead>
            <tr>
              {columns.map(column => (
                <th key={column}>{column}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row, n) => (
              <tr key={n}>
                {columns.map((column, at) => (
                  <td key={column} data-column={column} class={WRAPPED.includes(column) ? 'wrapped' : ''}>
                    {ADDRESSES.includes(column) ? shortenPods(row[at]!) : printable(row[at]!)}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </Fold>
  )
}
