/** Where applications connect. The page never gets their password. */
import { Command } from './parts.tsx'
import type { Verdict } from './verdict.ts'

const SHOWN_MAX = 3

export function Connect({ name, verdict }: { name: string; verdict: Verdict }) {
  const { members = [] } = verdict
  // The listed proxies come first: another may serve only the application beside it.
  const proxies = members
    .filter(({ kind, state, drained }) => kind === 'proxy' && state !== 'down' && !drained)
    .sort((a, b) => Number(b.listed) - Number(a.listed))
  const urls = [...new Set(proxies.map(({ url, address }) => url ?? address))].slice(0, SHOWN_MAX)
  const sentinels = members.filter(({ kind }) => kind === 'sentinel').map(({ address }) => address)
  if (urls.length === 0 && sentinels.length === 0) return null
  return (
    <section class="panel connect" aria-label="For applications">
      <b>{urls.length > 0 ? 'Applications connect to' : `Applications ask these sentinels for ${name}`}</b>
      {(urls.length > 0 ? urls : [sentinels.join(',')]).map(text => (
        <Command key={text} text={text} />
      ))}
      {verdict.needs_password && <span>with the password, which this page does not show.</span>}
      {urls.some(url => url.startsWith('rediss:')) && <span>They must trust the CA of its certificate.</span>}
    </section>
  )
}
