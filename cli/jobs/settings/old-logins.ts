/** The applications that are connected with a password which a rotation is about to remove. */
import { DEFAULT_USER } from '../../../shared/acl/users.ts'
import { isPeer, PROXY_NAME } from '../../../shared/client/peers.ts'
import { count, excerpt } from '../../../shared/health/words.ts'
import { Declined } from '../../core/connect/questioner.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { hashRule } from '../../core/local/access.ts'
import type { Plan, Process } from './rotation.ts'

const NAMED_MAX = 10
const PROXY_CHANNELS = 3

interface OldLogins {
  /** One text for the connections of each application on each host. */
  readonly clients: readonly string[]
  /** The processes that cannot tell: Redis, Valkey and earlier releases. */
  readonly unchecked: readonly string[]
}

/** The servers see a proxy's clients too, each with its own address. */
export async function oldLoginsAt(plan: Plan, processes: readonly Process[]): Promise<OldLogins> {
  const found = new Map<string, Record<string, string>>()
  const unchecked: string[] = []
  for (const each of processes) {
    const { isServer, session } = each
    const hash = hashRule((isServer ? plan.onServers : plan.onSentinels).get(DEFAULT_USER)!).slice(1)
    const filters = ['USER', DEFAULT_USER, 'SKIPME', 'YES', 'OTHER-PASSWORD', hash]
    const list = await session.request<string>(['CLIENT', 'LIST', ...filters])
    if (list instanceof Declined) {
      if (!list.text.startsWith('ERR '))
        throw new Mistake(`${session.where} refused CLIENT LIST: ${list.text}`)
      unchecked.push(session.where)
      continue
    }
    for (const line of list.split('\n').filter(Boolean)) {
      const client = Object.fromEntries(line.split(' ').map(part => part.split(/=(.*)/, 2)))
      if (!isOurs(client, each)) found.set(client.addr, client)
    }
  }
  const groups = Map.groupBy(found.values(), ({ addr = '', name, 'lib-name': library }) =>
    [addr.replace(/:\d+$/, ''), name, library].join(' '),
  )
  const clients = [...groups.values()].map(describe)
  const more = clients.splice(NAMED_MAX).length
  return { clients: more > 0 ? [...clients, `${more} more`] : clients, unchecked }
}

/** Nodes and proxies get their logins in other steps, and the tools read theirs anew. */
function isOurs(client: Record<string, string>, { isServer, serverUser }: Process): boolean {
  const { name = '', flags = '', cmd = '', sub = '' } = client
  if (isPeer({ name }) || name === PROXY_NAME || /[SM]/.test(flags) || /^holdfast-(up$|job:)/.test(name))
    return true
  if (/^(replconf|proxy|sentinel\|journal)$/.test(cmd)) return true
  if (name !== '' || client['lib-name']) return false
  // These have no name: the sampler of a page, a sentinel that greets another, and a proxy's subscription.
  if (isServer) return cmd === 'info' && serverUser === DEFAULT_USER
  return cmd === 'publish' || Number(sub) >= PROXY_CHANNELS
}

function describe(connections: readonly Record<string, string>[]): string {
  const { addr, name, 'lib-name': library } = connections[0]!
  const more = connections.length > 1 && `and ${count(connections.length - 1, 'more connection')}`
  const about = [name && `"${excerpt(name)}"`, library && excerpt(library), more].filter(Boolean).join(', ')
  return about === '' ? addr! : `${addr} (${about})`
}
