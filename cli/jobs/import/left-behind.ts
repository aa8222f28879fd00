/** What applications may rely on, and what an import neither copies nor compares. */
import { readable } from '../../../shared/bytes/text.ts'
import { listIn } from '../../core/connect/values.ts'
import { count, size } from '../../core/output/output.ts'
import type { Belongings } from './belongings.ts'
import type { Route } from './route.ts'
import type { Side } from './side.ts'

const NAMED_MAX = 20
const EVENTS = 'notify-keyspace-events'

/** In sentences. What a side does not tell is named as unknown. */
export async function leftBehind(route: Route, belongings: Belongings): Promise<string[]> {
  const { source, target } = route
  const [from, to] = [await source.info(0, 'memory'), await target.info(0)]
  const [lines, unknown]: [string[], string[]] = [[], []]
  const usersOf = async (side: Side) => listIn(await side.probe(0, 'ACL', 'USERS'))
  const [users, present] = [await usersOf(source), await usersOf(target)]
  const given = [...present, ...belongings.users.keys(), 'default', 'holdfast-node']
  const lacked = users.filter(name => !given.includes(name))
  const names = readable(lacked.slice(0, NAMED_MAX).join(', ')) + (lacked.length > NAMED_MAX ? ', ...' : '')
  if (users.length === 0) unknown.push('users')
  if (lacked.length > 0) {
    const lacks = present.length > 0 ? 'lacks' : 'may lack'
    const how = to.isOurs ? '"holdfast user set <name> <rules>"' : 'ACL SETUSER'
    lines.push(`The target ${lacks} ${count(lacked.length, 'user')} (${names}); ${how} makes one.`)
  }
  const compare = (name: string, there: string | undefined, here: string | undefined): void => {
    const letters = (text: string): string => (name === EVENTS ? [...text].sort().join('') : text)
    if (belongings.names(name)) return
    if (there === undefined) unknown.push(name)
    else if (there !== '' && letters(there) !== letters(here ?? ''))
      lines.push(
        `${name} is ${there} at the source, and ${(here ?? 'unknown') || 'empty'} at the target; ` +
          `"${to.isOurs ? 'holdfast config set' : 'CONFIG SET'} ${name} ${there}" sets it.`,
      )
  }
  const eventsOf = async (side: Side) => listIn(await side.probe(0, 'CONFIG', 'GET', EVENTS))[1]
  compare('maxmemory-policy', from.memory.policy, to.memory.policy)
  compare(EVENTS, route.portions.isFull ? undefined : await eventsOf(source), await eventsOf(target))
  if (from.memory.max > 0 && to.memory.max === 0)
    lines.push(`maxmemory is ${size(from.memory.max)} at the source, and the target has no limit.`)
  if (unknown.length > 0) lines.push(`Unknown, so check them at the source: ${unknown.join(', ')}.`)
  return [belongings.heading, ...[...belongings.notes, ...lines].map(line => `  ${line}`)]
}
