/** The top of a page: the verdict, which is also its title, and then whatever else needs attention. */
import { useEffect } from 'preact/hooks'
import { printable } from '../../../shared/bytes/printable.ts'
import {
  type Diagnosis,
  type Symptom,
  symptomOf,
  withEffects,
  worstFirst,
} from '../../../shared/health/diagnosis.ts'
import { describeSite } from '../../../shared/health/site.ts'
import { count } from '../../../shared/health/words.ts'
import { Command, Fold } from './parts.tsx'
import { Sign } from './servers.tsx'
import type { Journal } from './source.ts'
import { LEVELS, type Verdict } from './verdict.ts'

const SHOWN_MAX = 3

interface Given {
  verdict: Verdict
  name: string
  /** What to say if there is no problem. */
  usual: string
  /** It covers an hour, the verdict only this moment. */
  diagnosis: Diagnosis | null
  journal: Journal | null
}

export function Summary({ verdict, name, usual, diagnosis, journal }: Given) {
  const flushes = journal?.findings ?? []
  const [worst, ...others] = [...verdict.causes.map(withEffects), ...flushes]
  const isFlush = worst !== undefined && flushes.includes(worst)
  // The verdict's conditions and the journal's flushes are newer than those of the diagnosis.
  const found = diagnosis?.findings.filter(({ isCondition, code }) => !isCondition && code !== 'flush') ?? []
  const rest = worstFirst([...others, ...verdict.notes.map(symptomOf), ...found])
  // No cause is ever folded away.
  const shown = Math.max(SHOWN_MAX, rest.findLastIndex(each => others.includes(each)) + 1)
  const hasRecovered = worst === undefined && found[0]?.severity === 'critical'
  const status = hasRecovered || isFlush ? 'warning' : verdict.status
  const now = isFlush ? 'Keys were flushed' : verdict.title
  const title = hasRecovered ? `${now} now, but there was trouble` : now
  useEffect(() => {
    document.title = `${status === 'healthy' ? '' : '⚠ '}${title} · ${name}`
  })
  return (
    <>
      <section class={`summary ${LEVELS[status]}`} role="status">
        <Sign level={LEVELS[status]} />
        <div>
          <h1>{title}</h1>
          <p>{worst === undefined ? usual : printable(worst.facts)}</p>
          {worst !== undefined && <Remedy text={worst.remedy} />}
          <Effects effects={worst?.effects} />
          {verdict.site && <p>This site is {describeSite(verdict.site)}.</p>}
        </div>
      </section>
      {rest.length > 0 && (
        <section class="panel findings">
          <h2>{worst === undefined ? 'What needs attention' : 'What else needs attention'}</h2>
          <Findings findings={rest.slice(0, shown)} />
          {rest.length > shown && (
            <Fold title={count(rest.length - shown, 'more finding')}>
              <Findings findings={rest.slice(shown)} />
            </Fold>
          )}
        </section>
      )}
    </>
  )
}

function Findings({ findings }: { findings: readonly Symptom[] }) {
  return (
    <ol aria-label="Findings, the worst first">
      {findings.map(({ severity, facts, remedy, effects }, at) => (
        <li key={at} class={severity === 'critical' ? 'bad' : severity}>
          <b>{severity}</b> {printable(facts)}
          <Remedy text={remedy} />
          <Effects effects={effects} />
        </li>
      ))}
    </ol>
  )
}

/** They are folded, unless one is critical or has a remedy of its own. */
function Effects({ effects = [] }: { effects: readonly Symptom[] | undefined }) {
  if (effects.length === 0) return null
  const list = (
    <ul class="effects" aria-label="Effects">
      {effects.map(({ facts, remedy }, at) => (
        <li key={at}>
          {printable(facts)}
          {remedy !== '' && <Remedy text={remedy} />}
        </li>
      ))}
    </ul>
  )
  if (effects.some(({ severity, remedy }) => severity === 'critical' || remedy !== '')) return list
  return <Fold title={count(effects.length, 'effect')}>{list}</Fold>
}

/** Only a remedy's commands can be copied: facts may quote what a user wrote. */
function Remedy({ text }: { text: string }) {
  const parts = text.split(/"(holdfast [^"]+)"/)
  return (
    <p class="remedy">{parts.map((part, at) => (at % 2 === 0 ? part : <Command key={at} text={part} />))}</p>
  )
}
