/** What ACL and CONFIG SET ask for, in a form that a replica can pass to its primary. */
import type { User } from '../../shared/acl/user.ts'
import { DEFAULT_USER, linkRoles } from '../../shared/acl/users.ts'
import { refuseMisfit } from '../config/memory-fit.ts'
import { directiveName, SHARED_DIRECTIVES } from '../config/shared-directives.ts'
import type { Server } from '../engine/server.ts'
import type { Fact } from './entry.ts'
import { userOf, valueOfUser } from './in-force.ts'
import { keepsOthersOut, lockOut } from './node-login.ts'
import type { Change } from './protocol.ts'
import type { SharedState } from './shared-state.ts'

export type Pairs = readonly (readonly [name: string, value: string])[]

/**
 * The facts that a change amounts to, or its error; then nothing has changed. Directives are set at once.
 * @param local whether the client may set protected directives as a local one
 */
export function resolve(server: Server, state: SharedState, change: Change, local: boolean): Fact[] | string {
  const { users } = server.host
  if (change.does === 'config') return setDirectives(server, change.pairs, local)
  const drafts =
    change.does === 'rules'
      ? [[change.name, withRules(server, state, change.name, change.rules)] as const]
      : change.pairs.map(([name, value]) => [name, userOf(users, name, value)] as const)
  const facts: Fact[] = []
  const after = new Map(users.snapshot())
  for (const [name, user] of new Map(drafts)) {
    if (typeof user === 'string') return `ERR ${user}`
    if (user === undefined) after.delete(name)
    else after.set(name, user)
    const value = valueOfUser(user)
    const stored = userOf(users, name, value)
    if (typeof stored === 'string') return `ERR These rules cannot be stored: ${stored}`
    facts.push({ kind: 'user', name, value })
  }
  // The change of a role also changes its users.
  const linked = linkRoles(after)
  for (const name of users.snapshot().keys()) {
    const refusal = lockOut(server, name, linked.get(name))
    if (refusal !== null) return refusal
  }
  return state.ledger.hasRoom(facts) ? facts : 'ERR The shared users would take too much memory'
}

/**
 * Clients send one ACL SETUSER to every node. A second `<password` would fail, and a second selector would
 * be added; so rules that have led to the present user leave it as it is.
 */
function withRules(
  { host }: Server,
  state: SharedState,
  name: string,
  rules: readonly string[],
): User | string {
  const { users } = host
  const present = users.snapshot().get(name)
  if (present !== undefined && state.formerUsers.has(name)) {
    const repeated = users.draft(name, rules, state.formerUsers.get(name))
    if (typeof repeated !== 'string' && valueOfUser(repeated) === valueOfUser(present)) return present
  }
  return users.edit(name, rules)
}

export function valueIn(pairs: Pairs, directive: string): string | undefined {
  return pairs.find(([name]) => directiveName(name) === directive)?.[1]
}

function setDirectives(server: Server, pairs: Pairs, local: boolean): Fact[] | string {
  const { host, store } = server
  const facts: Fact[] = []
  const password = valueIn(pairs, 'requirepass')
  if (password !== undefined) {
    // Also if the directive has that value already: the user may have been changed since.
    const user = host.users.withPassword(password)
    const isSafe = valueIn(pairs, 'masterauth') === password && !keepsOthersOut(server, user)
    const refusal = isSafe ? null : lockOut(server, DEFAULT_USER, user)
    if (refusal !== null) return refusal
    facts.push({ kind: 'user', name: DEFAULT_USER, value: valueOfUser(user) })
  }
  // The replica that has passed the change on may have more memory.
  const error =
    refuseMisfit(store, pairs, server.parts.world.process().memoryLimit) ??
    store.set(pairs, { local, loading: server.loading })
  if (error !== null) return error
  for (const name of new Set(pairs.map(([typed]) => directiveName(typed))))
    if (SHARED_DIRECTIVES.has(name)) facts.push({ kind: 'setting', name, value: store.text(name) })
  return facts
}
