/* What reaches all servers beside the keys, when a run in the form of `up` has healed: users and events. */
import { TOPIC_MAX } from '../../../shared/journal/journal.ts'
import type { Machine } from '../world/machine.ts'
import { count, type Tally } from './excuses.ts'
import { demand } from './violation.ts'

/** Longer than the pauses between exchanges that the faults of a run can cause. */
const SPREAD_MAX_MS = 20_000
/** The state file is saved only a moment after a change. */
const LOSS_OF_FILES = /disk|lost data|damage|kill|crash|power|swapped|new addresses/
const USER_CHANGE = /ACL (SET|DEL)USER (\w+): (\+OK|:1)?/

const usersOf = ({ node }: Machine): string[] =>
  node.server.host.users
    .all()
    .map(({ name }) => name)
    .sort()
const eventsOf = ({ node }: Machine) => node.server.journal!.kept.journal

/** `hasLoss`: confirmed writes may be gone, and so may confirmed changes of users. */
export function checkSpread(servers: readonly Machine[], hasLoss: boolean, tally: Tally): void {
  const [first] = servers as [Machine]
  const { world } = first
  const agree = (rule: string, stateOf: (server: Machine) => string): void => {
    const odd = () => servers.find(each => stateOf(each) !== stateOf(first))
    for (let ms = 0; odd() && ms < SPREAD_MAX_MS; ms += 250) world.run(250)
    demand(!odd(), rule, () =>
      [first, odd()!].map(each => `${each.host} has ${stateOf(each)}`).join(', but '),
    )
  }
  const hasNone = ({ node }: Machine): boolean => node.sharing!.state.ledger.all().length === 0
  const hasLostFiles = world.trace.some(line => /FAULT|STRIKE/.test(line) && LOSS_OF_FILES.test(line))
  const isBlank =
    hasLoss && hasLostFiles && servers.every(each => each.node.replication.isReplica() || hasNone(each))
  if (isBlank) count(tally, 'primary without users', servers.filter(each => !hasNone(each)).length)
  else agree('users', server => `${usersOf(server)}`)
  agree('events', server => eventsOf(server).digest)
  const topics = Map.groupBy(eventsOf(first).entries, ({ topic }) => topic)
  const isFull = topics.values().some(({ length }) => length >= TOPIC_MAX)
  for (const line of isFull ? [] : servers.flatMap(({ log }) => log)) {
    const [, id] = /^Event (\S+):/.exec(line) ?? []
    demand(!id || eventsOf(first).get(id) !== undefined, 'events', () => `no journal has: ${line}`)
  }
  for (const line of hasLoss ? [] : world.trace) {
    const [, verb, user, confirmed] = USER_CHANGE.exec(line) ?? []
    if (!confirmed || (verb === 'SET' && user!.startsWith('passing'))) continue
    demand(usersOf(first).includes(user!) === (verb === 'SET'), 'users', () => `this is undone: ${line}`)
  }
}
