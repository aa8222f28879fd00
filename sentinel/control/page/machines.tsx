/** Shows the members by the machines that they run on, and what the loss of each would do. */
import { lacksText, whatCanFail, zoneLosses } from '../../../shared/health/resilience.ts'
import type { MemberRow } from '../../../shared/health/roster.ts'
import { Sign } from './servers.tsx'
import type { Level, Verdict } from './verdict.ts'

const LEVELS: Record<MemberRow['state'], Level> = {
  up: 'good',
  unready: 'warning',
  unknown: 'warning',
  down: 'bad',
}

export function Machines({
  verdict: { members = [], resilience },
  note,
}: {
  verdict: Verdict
  note?: string
}) {
  const names = [...new Set(members.map(({ machine }) => machine))].sort()
  const hasRecord = members.some(({ listed }) => listed)
  const differ = names.length > 1 && resilience?.lacks.length === 0
  return (
    <section class="panel machines">
      <h2>
        What can fail now? <span>{resilience ? whatCanFail(resilience, members) : 'unknown'}</span>
      </h2>
      {resilience?.zones && <p>{zoneLosses(resilience).join(' ')}</p>}
      <div>
        {names.map(name => {
          const lacks = resilience?.machines.find(each => each.name === name)?.lacks ?? []
          const zone = members.find(each => each.machine === name && each.zone)?.zone
          return (
            <article key={name}>
              <h3>{zone ? `${name} (${zone})` : name}</h3>
              <ul>
                {members
                  .filter(({ machine }) => machine === name)
                  .map(row => (
                    <Member key={row.address} row={row} hasRecord={hasRecord} />
                  ))}
              </ul>
              {differ && lacks.length > 0 && <p>Its loss would leave {lacksText(lacks)}.</p>}
            </article>
          )
        })}
      </div>
      <small>{note}</small>
    </section>
  )
}

function Member({ row, hasRecord }: { row: MemberRow; hasRecord: boolean }) {
  const { kind, role, address, state, drained, listed } = row
  const notes = [
    role ?? kind,
    state !== 'up' && state,
    drained && 'drained',
    hasRecord && !listed && 'not listed',
  ]
  return (
    <li>
      <Sign level={LEVELS[state]} /> {address} <small>{notes.filter(Boolean).join(', ')}</small>
    </li>
  )
}
