/** The sentence at the top of a page, which is also its title. */
import { useEffect } from 'preact/hooks'
import { Sign } from './servers.tsx'
import type { Verdict } from './topology.ts'

export function Summary({ verdict, name }: { verdict: Verdict; name: string }) {
  useEffect(() => {
    document.title = `${verdict.level === 'good' ? '' : '⚠ '}${verdict.title} · ${name}`
  })
  return (
    <section class={`summary ${verdict.level}`} role="status">
      <Sign level={verdict.level} />
      <div>
        <h1>{verdict.title}</h1>
        <p>{verdict.detail}</p>
      </div>
    </section>
  )
}
