/** The topology page that the nodes of a cluster serve: the overall state, slots, shards and events. */
import { render } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import {
  type Cluster,
  type ClusterNode,
  changesBetween,
  count,
  isOnline,
  nameOf,
  nodesOf,
  type Shard,
  SLOT_COUNT,
  slotCount,
  verdictOf,
} from './cluster.ts'
import { AskToken } from './dialogs.tsx'
import type { Told } from './event-words.ts'
import { timeOfDay } from './numbers.ts'
import { Sign } from './servers.tsx'
import { askCluster, PERIOD_MS, Refused, STALE_MS } from './source.ts'
import { Summary } from './summary.tsx'
import { Timeline } from './timeline.tsx'

interface Seen {
  cluster: Cluster | null
  events: Told[]
  /** Time of the last reply, Unix ms. */
  at: number
  /** Why the node requires a token, or ''. */
  locked: string
}

const START: Seen = { cluster: null, events: [], at: 0, locked: '' }
const STATES = {
  online: '',
  disconnected: 'not connected',
  suspected: 'does not answer',
  failed: 'has failed',
}

function useNode(): [seen: Seen, look: () => void] {
  const [seen, setSeen] = useState(START)
  const look = useRef(async () => {
    try {
      const cluster = await askCluster()
      setSeen(before => {
        const first = (before.events.at(-1)?.id ?? 0) + 1
        const fresh = changesBetween(before.cluster ?? cluster, cluster).map(
          (change, at): Told => ({ ...change, id: first + at, at: new Date(), raw: '', master: '' }),
        )
        return { cluster, events: [...before.events, ...fresh].slice(-1000), at: Date.now(), locked: '' }
      })
    } catch (error) {
      const locked = error instanceof Refused && error.status === 401 ? error.message : ''
      setSeen(before => ({ ...before, locked }))
    }
  })
  useEffect(() => {
    void look.current()
    const timer = setInterval(() => document.hidden || look.current(), PERIOD_MS)
    return () => clearInterval(timer)
  }, [])
  return [seen, () => void look.current()]
}

function Page() {
  const [{ cluster, events, at, locked }, look] = useNode()
  const stale = cluster !== null && Date.now() - at > STALE_MS
  const silent = {
    level: 'bad',
    title: 'This node does not answer',
    detail: 'What you see below is old. Every other node serves this page too.',
  } as const
  return (
    <>
      <header class="top">
        <b>Holdfast</b>
        <span>cluster</span>
        <small class="seen">
          node {location.host}
          {stale ? ` · no answer since ${timeOfDay(new Date(at))}` : ''}
        </small>
      </header>
      {locked !== '' && <AskToken who="node" why={locked} onGiven={look} />}
      {locked === '' && cluster === null && <p class="panel">Asking the node …</p>}
      {locked === '' && cluster !== null && (
        <main class={stale ? 'stale' : ''}>
          <Summary verdict={stale ? silent : verdictOf(cluster)} name="cluster" />
          <Slots cluster={cluster} />
          <div class="shards">
            {cluster.shards.map((shard, at) => (
              <ShardPanel key={shard.primary.id} shard={shard} at={at} own={cluster.my_id} />
            ))}
          </div>
          <Timeline
            events={events}
            note={events.length === 0 ? 'none since this page was opened' : 'as this page saw them'}
          />
        </main>
      )}
    </>
  )
}

/** Shards are in the order of their slots, so a colour outlasts a failover. */
const colourOf = (at: number): string => `var(--server-${at % 6})`
const rangeText = ([first, last]: [number, number]): string =>
  first === last ? `${first}` : `${first}–${last}`

function Slots({ cluster }: { cluster: Cluster }) {
  const { shards, moves, quorum_writes: mode } = cluster
  const share = (slots: number): string => `${(100 * slots) / SLOT_COUNT}%`
  const name = (id: string): string => {
    const node = nodesOf(cluster).find(each => each.id === id)
    return node === undefined ? id.slice(0, 8) : nameOf(node)
  }
  return (
    <section class="panel slots">
      <h2>
        Slots{' '}
        <small>
          epoch {cluster.current_epoch} ·{' '}
          {mode === 'no' ? 'asynchronous replication' : `quorum writes: ${mode}`}
        </small>
      </h2>
      <div role="img" aria-label="The slots from 0 to 16383, in the colours of their shards">
        {shards.flatMap(({ slots, primary }, at) =>
          slots.map(([first, last]) => (
            <i
              key={first}
              class={isOnline(primary) ? '' : 'away'}
              title={`${rangeText([first, last])}: ${nameOf(primary)}`}
              style={{ left: share(first), width: share(last - first + 1), background: colourOf(at) }}
            />
          )),
        )}
      </div>
      {moves.slice(0, 10).map(({ slots, from, to, state }, at) => (
        <p key={at}>
          {count(slots, 'slot')} from {name(from)} to {name(to)} <small>{state ?? 'open, key by key'}</small>
        </p>
      ))}
    </section>
  )
}

function ShardPanel({ shard, at, own }: { shard: Shard; at: number; own: string }) {
  const { slots, primary, replicas } = shard
  const row = (node: ClusterNode, part: string) => (
    <li key={node.id} class={isOnline(node) ? 'good' : 'bad'} title={node.id} data-address={node.address}>
      <Sign level={isOnline(node) ? 'good' : 'bad'} />
      <b>{nameOf(node)}</b>
      <span class="part">{part}</span>
      {node.id === own && <small>this one</small>}
      {!isOnline(node) && <span class="state">{STATES[node.health]}</span>}
    </li>
  )
  const ranges = slots.slice(0, 4).map(rangeText).join(', ')
  return (
    <section class={`panel server shard ${isOnline(primary) ? 'good' : 'bad'}`}>
      <header>
        <i class="dot" style={{ background: slots.length === 0 ? 'var(--wire)' : colourOf(at) }} />
        <h2>
          {count(slotCount(shard), 'slot')} <small>{slots.length > 4 ? `${ranges}, …` : ranges}</small>
        </h2>
      </header>
      <ul>
        {row(primary, 'Primary')}
        {replicas.toSorted((a, b) => (a.address < b.address ? -1 : 1)).map(node => row(node, 'Replica'))}
      </ul>
    </section>
  )
}

render(<Page />, document.getElementById('page')!)
