/* What the servers say in INFO about their set, read without a connection so that it changes nothing. */
import { SECTIONS } from '../../../server/info/sections.ts'
import { Subject } from '../../../server/info/subject.ts'
import { infoText } from '../../../shared/info/info.ts'
import { Args } from '../../../shared/resp/args.ts'
import type { Machine } from '../world/machine.ts'
import type { Deployment } from './deployment.ts'

interface Status {
  readonly mode: string
  readonly state: string
  readonly isIntact: boolean
  readonly id: string
  /** The IDs of the set, as this server knows it. */
  readonly members: readonly string[]
}

export function infoAt({ node }: Machine, ...sections: string[]): string {
  return infoText(SECTIONS, new Subject(node.engine.ctx), Args.of('INFO', ...sections))
}

export function statusOf(server: Machine): Status {
  const text = infoAt(server, 'quorum')
  const field = (name: string): string => text.split(`\nquorum_${name}:`)[1]?.split('\r', 1)[0] ?? 'missing'
  return {
    mode: field('mode'),
    state: field('state'),
    isIntact: field('intact') === '1',
    id: field('member_id'),
    members: [...text.matchAll(/^quorum_member\d+:id=([^,]*)/gm)].map(([, id]) => id!),
  }
}

/** What is wrong with the set of an appliance that is otherwise whole, or null. */
export function setIllness({ mode, modeSince, primaries, servers }: Deployment): string | null {
  if (mode === 'no') return null
  if (modeSince === null) return `not all servers have accepted the mode ${mode}`
  const { members } = statusOf(primaries[0]!)
  for (const server of servers) {
    const status = statusOf(server)
    const wanted = server === primaries[0] ? 'leader' : 'follower'
    if (status.mode !== mode) return `${server.host} has quorum_mode:${status.mode}`
    if (status.state !== wanted) return `${server.host} has quorum_state:${status.state}`
    if (!status.isIntact) return `${server.host} is not intact`
    if (!members.includes(status.id)) return `${server.host} is not in the primary's set`
  }
  return null
}
