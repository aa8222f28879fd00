/** Shows the primary, its replicas and the sync set. */
import type { ComponentChildren } from 'preact'
import { size } from '../../../shared/health/words.ts'
import { ClockWarnings, FailOverDialog } from './dialogs.tsx'
import type { LagPoint, Latest } from './history.ts'
import { Button, Fold } from './parts.tsx'
import { failOver } from './source.ts'
import { COUNTING, isAway, isDown, type Master, type Node, type Replica, type SyncSet } from './topology.ts'
import { isLeaderless, isPassive, type Level, mayLead, stopOf, type Verdict } from './verdict.ts'

interface Given {
  master: Master
  verdict: Verdict
  now: Latest
  /** In the order of their colours. */
  addresses: readonly string[]
  onFailOver: () => void
}

const SIGNS: Record<Level, string> = { good: '✓', warning: '!', bad: '✕' }

export function Sign({ level }: { level: Level }) {
  return (
    <span class={`sign ${level}`} aria-hidden="true">
      {SIGNS[level]}
    </span>
  )
}

export function Servers({ master, verdict, now, addresses, onFailOver }: Given) {
  const { replicas } = master
  const stop = stopOf(verdict.problems) || (master.status === 'ok' ? '' : 'does not answer')
  const busy = master.failover_state !== 'none' || verdict.problems.some(({ code }) => code === 'failover')
  const isUnled = master.status !== 'ok' || isLeaderless(verdict.problems)
  return (
    <section class="servers" aria-label="Servers">
      <Server
        node={master}
        part="Primary"
        level={stop ? 'bad' : busy ? 'warning' : 'good'}
        state={stop || (busy ? 'failing over' : isPassive(verdict) ? 'in the other site' : 'takes writes')}
        now={now}
        addresses={addresses}
      >
        {!isPassive(verdict) && (
          <Button onClick={onFailOver} disabled={busy || replicas.length === 0}>
            Fail over …
          </Button>
        )}
      </Server>
      <ul class="replicas">
        {replicas.map(replica => (
          <li key={replica.address} class={isAway(replica) ? 'away' : ''}>
            <Server
              node={replica}
              part="Replica"
              {...paceOf(troubleOf(replica), isUnled, now[replica.address]?.lag)}
              now={now}
              addresses={addresses}
            />
          </li>
        ))}
      </ul>
    </section>
  )
}

/** A replica acknowledges its data once a second: a smaller lag is normal. */
const PROMPT_S = 2

function troubleOf(replica: Replica): string {
  if (isDown(replica)) return 'does not answer'
  return replica.link_up ? '' : 'not connected to the primary'
}

/** How a replica stands. Its link outlasts a primary that hangs, so that alone proves nothing. */
export function paceOf(trouble: string, isUnled: boolean, lag?: LagPoint): { level: Level; state: string } {
  if (trouble !== '') return { level: 'bad', state: trouble }
  if (isUnled) return { level: 'warning', state: 'waits for a primary' }
  if (lag === undefined) return { level: 'good', state: 'connected' }
  return lag[2] <= PROMPT_S
    ? { level: 'good', state: 'in step' }
    : { level: 'warning', state: `${lag[2]} s behind` }
}

interface ServerGiven {
  node: Node
  part: 'Primary' | 'Replica'
  level: Level
  state: string
  now: Latest
  addresses: readonly string[]
  children?: ComponentChildren
}

function Server({ node, part, level, state, now, addresses, children }: ServerGiven) {
  const { address } = node
  return (
    <article class={`panel server ${part.toLowerCase()} ${level}`} data-address={address}>
      <header>
        <i class="dot" style={{ background: `var(--server-${addresses.indexOf(address) % 6})` }} />
        <span class="part">{part}</span>
      </header>
      <h3>{address}</h3>
      <p class="state">
        <Sign level={level} /> {state}
      </p>
      <Facts now={isDown(node) ? undefined : now[address]} isReplica={part === 'Replica'} />
      {children}
    </article>
  )
}

export function Facts({ now, isReplica }: { now: Latest[string] | undefined; isReplica: boolean }) {
  const { load, lag, memory } = now ?? {}
  return (
    <dl>
      <Fact name="commands/s" value={load?.[1].toLocaleString()} />
      <Fact name="clients" value={load?.[2].toLocaleString()} />
      <Fact name="keys" value={load?.[4]?.toLocaleString()} />
      <Fact name="memory" value={memory && size(memory[1])} />
      {load?.[5] !== undefined && (
        <Fact name="backup age" value={`${Math.round(load[5]).toLocaleString()} s`} />
      )}
      {isReplica && <Fact name="to confirm" value={lag && size(lag[1])} />}
    </dl>
  )
}

function Fact({ name, value }: { name: string; value: string | undefined }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{value ?? '–'}</dd>
    </div>
  )
}

export function QuorumWrites({ set }: { set: SyncSet }) {
  const { mode, members, needed, generation, epoch } = set
  const ms = (value: number | null, digits: number) =>
    value === null ? undefined : `${value.toFixed(digits)} ms`
  return (
    <Fold
      class="sync-set"
      title={`Quorum writes: ${mode}`}
      note={members.length > 0 ? `${needed} of ${members.length} must have a write` : ''}
    >
      <ul>
        {members.map(({ address, state }) => (
          <li key={address}>
            <Sign level={COUNTING.includes(state) ? 'good' : 'bad'} /> {address} <small>{state}</small>
          </li>
        ))}
      </ul>
      <dl>
        <Fact name="commit offset" value={set.commit_offset?.toLocaleString()} />
        <Fact name="lease" value={ms(set.lease_milliseconds, 0)} />
        <Fact name="average wait" value={ms(set.wait_milliseconds, 2)} />
        <Fact name="generation" value={`${generation}`} />
        <Fact name="epoch" value={`${epoch}`} />
      </dl>
    </Fold>
  )
}

export function Handover({
  master,
  verdict,
  onClose,
}: {
  master: Master
  verdict: Verdict
  onClose: () => void
}) {
  const fit = master.replicas
    .filter(replica => !isAway(replica) && replica.priority > 0 && mayLead(replica.address, verdict))
    .map(({ address }) => address)
  return (
    <FailOverDialog name={master.name} begin={() => failOver(master.name)} onClose={onClose}>
      <p>
        <b>{master.address}</b> stops being the primary, and {whoTakesOver(fit)}. Clients that ask the
        sentinels follow by themselves; writes wait for a moment.
      </p>
      <ClockWarnings heirs={fit} verdict={verdict} />
    </FailOverDialog>
  )
}

function whoTakesOver(fit: readonly string[]): string {
  if (fit.length === 0) return 'no replica is fit to take over: the sentinels will give up'
  if (fit.length === 1) return `${fit[0]} takes over`
  return `the best of ${fit.join(' and ')} takes over`
}
