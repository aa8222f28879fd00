/** The events, newest first: the deployment's journal, and what this process has seen step by step. */
import { useEffect, useState } from 'preact/hooks'
import { actorText, type JournalEntry, withSteps } from '../../../shared/journal/entry.ts'
import type { Told } from './event-words.ts'
import { timeOfDay } from './numbers.ts'
import { Command, Fold } from './parts.tsx'
import { askJournal, type Journal } from './source.ts'

const SHOWN = 100
const PERIOD_MS = 2000
const TONES = { info: '', warning: 'warning', critical: 'bad' }

export function useJournal(master: string): { read: Journal | null; failure: string } {
  const [journal, setJournal] = useState<Journal | null>(null)
  const [failure, setFailure] = useState('')
  useEffect(() => {
    const look = () =>
      askJournal(master)
        .then(setJournal)
        .then(
          () => '',
          (error: Error) => error.message,
        )
        .then(setFailure)
    void look()
    const timer = setInterval(() => document.hidden || look(), PERIOD_MS)
    return () => clearInterval(timer)
  }, [master])
  return { read: journal, failure }
}

interface Given {
  journal: ReturnType<typeof useJournal>
  events: readonly Told[]
  who: 'sentinel' | 'node'
}

export function Timeline({ journal: { read: journal, failure }, events, who }: Given) {
  const seen = events.length === 0 ? `none since this ${who} started` : `as this ${who} saw them`
  const kept = journal?.showsData ? 'from the journal' : 'who changed what needs the control-token'
  return (
    <section class="panel timeline">
      <h2>
        Events <small>{journal?.enabled ? kept : seen}</small>
      </h2>
      {failure !== '' && <p class="problem">The journal cannot be read: {failure}</p>}
      {journal?.enabled ? (
        <>
          <ol aria-label="Journal, the newest first">
            {journal.entries.length === 0 && <li>Nothing has happened yet.</li>}
            {withSteps(journal.entries)
              .toReversed()
              .map(({ entry, steps }) => (
                <Entry key={entry.id} entry={entry} steps={steps} />
              ))}
          </ol>
          <Fold title="Single steps" note={seen}>
            <Steps events={events} />
          </Fold>
        </>
      ) : (
        <Steps events={events} />
      )}
    </section>
  )
}

function Entry({ entry, steps = [] }: { entry: JournalEntry; steps?: readonly JournalEntry[] }) {
  const { at, severity, text, by, undo, count = 1 } = entry
  return (
    <li class={TONES[severity]}>
      <time dateTime={at} title={at}>
        {moment(new Date(at))}
      </time>
      <div>
        <span>{text}</span> {count > 1 && <small>(the last of {count}) </small>}
        {by && <small>By {actorText(by)}.</small>}
        {steps.length > 0 && (
          <Fold title="Its steps">
            <ol>
              {steps.map(step => (
                <Entry key={step.id} entry={step} />
              ))}
            </ol>
          </Fold>
        )}
        {undo && (
          <p>
            To undo it: <Command text={undo} />
          </p>
        )}
      </div>
    </li>
  )
}

function Steps({ events }: { events: readonly Told[] }) {
  const shown = events.slice(-SHOWN).reverse()
  return (
    <ol aria-label="Events, the newest first">
      {shown.map(({ id, at, text, tone, raw, switched }) => (
        <li key={id} class={`${tone}${switched ? ' switched' : ''}`} title={raw}>
          <time dateTime={at.toISOString()}>{moment(at)}</time>
          <span>{text}</span>
        </li>
      ))}
    </ol>
  )
}

/** The time; with the date, unless it is today. */
function moment(at: Date): string {
  const time = timeOfDay(at)
  if (at.toDateString() === new Date().toDateString()) return time
  return `${at.toLocaleDateString([], { day: 'numeric', month: 'short' })} ${time}`
}
