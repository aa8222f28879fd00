/** The verdict at the top of a page, which is also its title. */
import { useEffect } from 'preact/hooks'
import { Sign } from './servers.tsx'
import { LEVELS, type Verdict } from './verdict.ts'

const SHOWN_MAX = 4

interface Given {
  verdict: Verdict
  name: string
  /** What to say if there is no problem. */
  usual: string
  /** Whether the diagnosis has a critical finding. It covers an hour, the verdict only this moment. */
  wasCritical: boolean
}

export function Summary({ verdict, name, usual, wasCritical }: Given) {
  const { problems } = verdict
  const hasRecovered = wasCritical && verdict.status === 'healthy'
  const status = hasRecovered ? 'warning' : verdict.status
  const title = hasRecovered ? `${verdict.title} now, but there was trouble` : verdict.title
  useEffect(() => {
    document.title = `${status === 'healthy' ? '' : '⚠ '}${title} · ${name}`
  })
  const lines = problems.length === 0 ? [usual] : problems.slice(0, SHOWN_MAX).map(({ message }) => message)
  return (
    <section class={`summary ${LEVELS[status]}`} role="status">
      <Sign level={LEVELS[status]} />
      <div>
        <h1>{title}</h1>
        {lines.map(line => (
          <p key={line}>{line}</p>
        ))}
        {hasRecovered && <p>See the critical finding under "Why is it slow?".</p>}
        {problems.length > SHOWN_MAX && <p>"holdfast status" lists {problems.length - SHOWN_MAX} more.</p>}
      </div>
    </section>
  )
}
