/**
 * Processes that the record does not list and that can do no harm: a new host that waits to be added, and a
 * removed server that has stopped. Judged like members, they would look like a split brain or an outage.
 */
import { membersOf } from '../replication/deployment.ts'
import { entryOf, isBlank, recordIn, serverEntry } from './listing.ts'
import { answerOf, type Observation } from './observation.ts'
import { reportOf } from './report.ts'

/** The sentinel of the newest view and its primary always stay. */
export function withoutBystanders<T extends Observation>(seen: T): T {
  const record = recordIn(seen)
  if (record === null || !seen.newest.record) return seen
  const { replicas } = reportOf(seen)
  const entries = seen.servers.map(server => serverEntry(record, server))
  // Otherwise a silent server may be a member under another name.
  const areAllFound = membersOf(record, 'server').every(entry => entries.includes(entry))
  const servers = seen.servers.filter((server, at) => {
    if (at === 0 || entries[at] !== undefined) return true
    const { state, role } = replicas[at - 1]!
    return state === 'down' ? !areAllFound : !(role === 'primary' && isBlank(answerOf(server)))
  })
  const sentinels = seen.sentinels.filter(sentinel => {
    const view = answerOf(sentinel)
    const isNew = view?.primary['deployment-id'] === record.id && !view.record
    return !isNew || entryOf(record, 'sentinel', sentinel.where, view.id) !== undefined
  })
  const newcomers = [
    ...seen.servers
      .filter(each => !servers.includes(each) && answerOf(each) !== null)
      .map(({ where }) => ({ kind: 'server', address: where })),
    ...seen.sentinels
      .filter(each => !sentinels.includes(each))
      .map(({ where }) => ({ kind: 'sentinel', address: where })),
  ]
  return { ...seen, servers, sentinels, newcomers: [...(seen.newcomers ?? []), ...newcomers] }
}
