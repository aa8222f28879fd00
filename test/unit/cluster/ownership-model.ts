/*
 * The protocol that moves a slot (docs/internals/slots.md), as a model that is small enough to try in every
 * order: three shards, one slot, failovers, and messages that arrive late, twice or never.
 *
 * A shard is a primary with its view of the register and its log, and a replica with an older state of that
 * log. A failover continues from the replica's log, with no view at all. Data is a set of writes, as bits.
 */
import { isLater, type SlotEntry, type Stage } from '../../../server/cluster/core/ownership/slot-register.ts'

export const RULES = [
  'the source pauses the slot',
  'the offer is replicated before it is sent',
  'the acceptance is replicated before it is final',
  'the source keeps its keys until then',
  'a target serves only what its log has accepted',
  'the outcome is logged before the record goes',
  'a target that knows the outcome does not refuse',
  'with quorum writes, nothing is published before it is committed',
] as const
export type Rule = (typeof RULES)[number]

export interface Bounds {
  readonly isQuorum: boolean
  readonly migrations: number
  readonly failovers: number
  readonly writes: number
  readonly without?: Rule
}

interface Move {
  readonly version: number
  readonly source: number
  readonly target: number
}

interface Log {
  data: number
  record: (Move & { readonly state: 'offered' | 'receiving' | 'accepted' }) | null
  outcome: SlotEntry | null
}

interface Shard {
  view: SlotEntry | null
  log: Log
  replicated: Log
  /** The version whose keys have come on a connection that is still open. */
  open: number
}

interface State {
  shards: Shard[]
  /** Everything that was ever sent. */
  entries: SlotEntry[]
  commits: Move[]
  /** The writes that a replica has had, and so with quorum writes all confirmed ones. */
  safe: number
  used: { migrations: number; failovers: number; writes: number }
}

const entryOf = ({ version, source, target }: Move, stage: Stage): SlotEntry => {
  const [shard, from] = stage === 'refused' ? [source, target] : [target, source]
  return { version: BigInt(version), stage, shard: String(shard), source: String(from) }
}
const entryKey = (entry: SlotEntry | null): string =>
  entry === null ? '' : `${entry.version}${entry.stage[0]}${entry.shard}${entry.source}`
const moveKey = (move: Move | null): string =>
  move === null ? '' : `${move.version}${move.source}${move.target}`
const logKey = ({ data, record, outcome }: Log): string =>
  `${data}${record?.state[0] ?? ''}${moveKey(record)}.${entryKey(outcome)}`
const keyOf = ({ shards, entries, commits, safe, used }: State): string =>
  [
    shards.map(({ view, log, replicated, open }) => [entryKey(view), logKey(log), logKey(replicated), open]),
    entries.map(entryKey).sort(),
    commits.map(moveKey).sort(),
    [safe, used.migrations, used.failovers, used.writes],
  ].join('|')

const copyOf = (state: State): State => ({
  shards: state.shards.map(shard => ({ ...shard, log: { ...shard.log } })),
  entries: state.entries,
  commits: state.commits,
  safe: state.safe,
  used: { ...state.used },
})

function publish(state: State, shard: Shard, entry: SlotEntry): void {
  if (!isLater(entry, shard.view)) return
  shard.view = entry
  if (!state.entries.some(each => entryKey(each) === entryKey(entry)))
    state.entries = [...state.entries, entry]
}

type Step = readonly [name: string, apply: (state: State, shard: Shard) => void]

class Model {
  private readonly bounds: Bounds

  constructor(bounds: Bounds) {
    this.bounds = bounds
  }

  private has(rule: Rule): boolean {
    return this.bounds.without !== rule
  }

  serves({ view, log }: Shard, id: number): boolean {
    if (view?.shard !== String(id)) return false
    if (log.record?.state === 'offered' && this.has('the source pauses the slot')) return false
    const isLogged = view.stage !== 'accepted' || log.record?.state === 'accepted'
    return isLogged || !this.has('a target serves only what its log has accepted')
  }

  /** What a shard does by itself, and what reaches it. */
  *protocol(state: State, id: number): Generator<Step> {
    const { view, log, replicated, open } = state.shards[id]!
    const { record } = log
    const isReplicated = logKey(log) === logKey(replicated)
    const isSecure =
      record?.state === replicated.record?.state && moveKey(record) === moveKey(replicated.record)
    const isDecided = (move: Move): boolean => view !== null && !isLater(entryOf(move, 'final'), view)
    const publishing = (move: Move, stage: Stage): Step => [
      `publishes ${stage}`,
      (next, shard) => publish(next, shard, entryOf(move, stage)),
    ]
    const finishing: Step = [
      'ends its migration',
      (_, shard) => {
        if (view!.shard !== String(id) || view!.stage === 'accepted') shard.log.data = 0
        if (this.has('the outcome is logged before the record goes')) shard.log.outcome = view
        shard.log.record = null
      },
    ]
    if (!isReplicated) {
      yield [
        'replicates',
        (next, shard) => {
          shard.replicated = log
          if (record?.state !== 'receiving') next.safe |= log.data
        },
      ]
    }
    for (const entry of state.entries)
      yield [`hears ${entryKey(entry)}`, (next, shard) => publish(next, shard, entry)]
    if (record?.state === 'offered') {
      const isSent = state.commits.some(({ version }) => version === record.version)
      if (!isSent && (isSecure || !this.has('the offer is replicated before it is sent')))
        yield ['sends COMMIT', next => (next.commits = [...next.commits, record])]
      const isAccepted = view?.version === BigInt(record.version)
      if (isDecided(record) || (isAccepted && !this.has('the source keeps its keys until then')))
        yield finishing
    } else if (record?.state === 'accepted') {
      const isEarly = !this.has('with quorum writes, nothing is published before it is committed')
      if (!this.bounds.isQuorum) yield publishing(record, 'accepted')
      else if (isEarly) yield publishing(record, 'final')
      if (isSecure || !this.has('the acceptance is replicated before it is final'))
        yield publishing(record, 'final')
      if (isDecided(record)) yield finishing
    } else if (record !== null && open === 0) {
      yield ['deletes what it has received', (_, shard) => (shard.log = { ...log, data: 0, record: null })]
    }
    for (const move of state.commits.filter(({ target }) => target === id)) {
      const mayRefuse = !isDecided(move) || !this.has('a target that knows the outcome does not refuse')
      if (open === move.version) {
        yield [
          'accepts',
          (_, shard) => {
            shard.log.record = { ...move, state: 'accepted' }
            shard.open = 0
          },
        ]
      } else if (record === null && isReplicated && mayRefuse) {
        yield [
          'refuses',
          (next, shard) => {
            publish(next, shard, entryOf(move, 'refused'))
            if (shard.view!.shard !== String(id)) shard.log.data = 0
          },
        ]
      }
    }
  }

  /** What clients, operators and accidents do. */
  *outside(state: State, id: number): Generator<Step> {
    const { shards, used } = state
    const { bounds } = this
    const { log, open } = shards[id]!
    if (open !== 0) yield ['loses the connection of its import', (_, shard) => (shard.open = 0)]
    if (used.failovers < bounds.failovers) {
      yield [
        'fails over',
        (next, shard) => {
          Object.assign(shard, { log: shard.replicated, view: shard.replicated.outcome, open: 0 })
          for (const other of next.shards) if (other.log.record?.source === id) other.open = 0
          next.used.failovers++
        },
      ]
    }
    if (!this.serves(shards[id]!, id)) return
    if (used.writes < bounds.writes)
      yield ['takes a write', (next, shard) => (shard.log.data |= 2 << next.used.writes++)]
    for (const [target, other] of shards.entries()) {
      if (used.migrations === bounds.migrations || target === id || log.record || other.log.record) continue
      // The two other shards are alike until a migration has begun.
      if (used.migrations === 0 && target === 2) continue
      yield [
        `offers to ${target}`,
        (next, shard) => {
          const move = { version: ++next.used.migrations, source: id, target }
          shard.log.record = { ...move, state: 'offered' }
          next.shards[target]!.log = { ...other.log, data: log.data, record: { ...move, state: 'receiving' } }
          next.shards[target]!.open = move.version
        },
      ]
    }
  }
}

export interface Verdict {
  readonly states: number
  /** What is wrong in the first bad state, and the shortest way there. */
  readonly violation: string | null
}

export function explore(bounds: Bounds): Verdict {
  const model = new Model(bounds)
  const first: SlotEntry = { version: 0n, stage: 'final', shard: '0', source: '' }
  const shards = [1, 0, 0].map(data => {
    const log = { data, record: null, outcome: first }
    return { view: first, log, replicated: log, open: 0 }
  })
  const start: State = {
    shards,
    entries: [],
    commits: [],
    safe: 1,
    used: { migrations: 0, failovers: 0, writes: 0 },
  }
  type Visit = {
    readonly state: State
    readonly key: string
    readonly name: string
    readonly from: Visit | null
  }
  const queue: Visit[] = [{ state: start, key: keyOf(start), name: '', from: null }]
  const seen = new Set([queue[0]!.key])
  const wayTo = (visit: Visit): string[] => (visit.from === null ? [] : [...wayTo(visit.from), visit.name])
  for (const visit of queue) {
    const { state } = visit
    const follow = (id: number, [name, apply]: Step): boolean => {
      const next = copyOf(state)
      apply(next, next.shards[id]!)
      const key = keyOf(next)
      if (!seen.has(key)) queue.push({ state: next, key, name: `${id} ${name}`, from: visit })
      seen.add(key)
      return key !== visit.key
    }
    let isAtRest = true
    for (const id of state.shards.keys()) {
      for (const step of model.protocol(state, id)) if (follow(id, step)) isAtRest = false
      for (const step of model.outside(state, id)) follow(id, step)
    }
    const serving = state.shards.filter((shard, id) => model.serves(shard, id))
    const isClean = state.shards.every(
      each => each.log.record === null && (serving[0] === each || !each.log.data),
    )
    let wrong: string | null = null
    if (serving.length > 1) wrong = 'two shards serve'
    else if (serving.some(({ log }) => (state.safe & ~log.data) !== 0)) wrong = 'a replicated write is lost'
    else if (isAtRest && (serving.length === 0 || !isClean)) wrong = 'the migration is stuck'
    if (wrong !== null) return { states: seen.size, violation: `${wrong}: ${wayTo(visit).join(', ')}` }
  }
  return { states: seen.size, violation: null }
}
