/** The list of events, newest first. */
import type { Told } from './event-words.ts'
import { timeOfDay } from './numbers.ts'

const SHOWN = 100

export function Timeline({ events, note }: { events: readonly Told[]; note: string }) {
  const shown = events.slice(-SHOWN).reverse()
  return (
    <section class="panel timeline">
      <h2>
        Events <small>{note}</small>
      </h2>
      <ol aria-label="Events, the newest first">
        {shown.map(({ id, at, text, tone, raw, switched }) => (
          <li key={id} class={`${tone}${switched ? ' switched' : ''}`} title={raw}>
            <time dateTime={at.toISOString()}>{moment(at)}</time>
            <span>{text}</span>
          </li>
        ))}
      </ol>
    </section>
  )
}

/** The time; with the date, unless it is today. */
function moment(at: Date): string {
  const time = timeOfDay(at)
  if (at.toDateString() === new Date().toDateString()) return time
  return `${at.toLocaleDateString([], { day: 'numeric', month: 'short' })} ${time}`
}
