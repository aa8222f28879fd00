/** The verdict at the top of a page, which is also its title. */
import { useEffect } from 'preact/hooks'
import { Sign } from './servers.tsx'
import { LEVELS, type Verdict } from './verdict.ts'

const SHOWN_MAX = 4

/** @param usual what to say if there is no problem */
export function Summary({ verdict, name, usual }: { verdict: Verdict; name: string; usual: string }) {
  const { status, title, problems } = verdict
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
        {problems.length > SHOWN_MAX && <p>"holdfast status" lists {problems.length - SHOWN_MAX} more.</p>}
      </div>
    </section>
  )
}
