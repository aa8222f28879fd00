/**
 * From the hosts and processes that an operator names to the wanted members. Each edit gives the same result
 * for a list on which it is partly done.
 */
import { isIPv6, SocketAddress } from 'node:net'
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import type { DeploymentMember } from '../../../shared/replication/deployment.ts'
import { entryOf, type Kind } from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { parseAddress } from '../../core/io/address.ts'
import type { Members } from './steps.ts'

export interface Name {
  readonly text: string
  readonly kind: Kind | undefined
  readonly host: string
  /** 0 for the whole host. */
  readonly port: number
}

/** The processes of a host. */
export type Layout = readonly { readonly kind: Kind; readonly port: number }[]

export function readNames(words: readonly string[]): Name[] {
  return words
    .flatMap(word => word.split(','))
    .map(text => {
      const [, kind, rest = ''] = /^(?:(server|sentinel|proxy)=)?([\w.:%[\]-]+)$/.exec(text) ?? []
      const address = rest === '' ? null : parseAddress(rest, 0)
      if (address === null || 'path' in address)
        throw new Mistake('A member is a host, host:port, sentinel=host:port or proxy=host:port.')
      const { host, port } = address
      const usual = isIPv6(host)
        ? new SocketAddress({ address: host, family: 'ipv6' }).address
        : lowerCase(host)
      return { text, kind: kind as Kind | undefined, host: usual, port }
    })
}

export function means({ kind, host, port }: Name, member: DeploymentMember): boolean {
  const isOnHost = [member.host, member.machine ?? ''].map(lowerCase).includes(host)
  return isOnHost && (port === 0 || port === member.port) && (kind ?? member.kind) === member.kind
}

/** A process of no stated kind has the kind that its port has on other hosts, or is a server. */
export function processesOf(name: Name, layout: Layout): DeploymentMember[] {
  const { host, port } = name
  const chosen =
    port === 0
      ? layout.filter(({ kind }) => kind === (name.kind ?? kind))
      : [{ kind: name.kind ?? layout.find(each => each.port === port)?.kind ?? 'server', port }]
  if (chosen.length === 0) throw new Mistake(`${name.text} needs a port.`)
  return chosen.map(({ kind, port }) => ({ kind, host, port, role: kind === 'server' ? 'voter' : undefined }))
}

/** A new host is like the first voter's, with one process of each kind. */
function layoutFor(name: Name, present: Members): Layout {
  if (name.port > 0) return present
  const model = present.find(({ role }) => role === 'voter')!
  return [
    ...present.filter(member => means(name, member)),
    ...present.filter(({ host }) => name.kind !== undefined || host === model.host),
  ].filter((member, at, all) => all.findIndex(({ kind }) => kind === member.kind) === at)
}

function merged(present: Members, more: Members): Members {
  const kept = present.map(entry => ({ ...entry, role: (entryOf(more, entry) ?? entry).role }))
  return [...kept, ...more.filter(member => !entryOf(present, member))]
}

export function withAdded(present: Members, names: readonly Name[], asLearners: boolean): Members {
  const added = names.flatMap(name => {
    const processes = processesOf(name, layoutFor(name, present))
    if (!asLearners) return processes
    const server = processes.find(({ kind }) => kind === 'server')
    if (server === undefined) throw new Mistake(`${name.text} is no server, so it cannot be a learner.`)
    return [{ ...server, role: 'learner' as const }]
  })
  return merged(present, added)
}

export function without(present: Members, names: readonly Name[]): Members {
  return present.filter(member => !names.some(name => means(name, member)))
}

export function withReplaced(present: Members, [old, fresh, ...rest]: readonly Name[]): Members {
  if (old === undefined || fresh === undefined || rest.length > 0)
    throw new Mistake('Name one old member, and one new one.')
  const leaving = present.filter(member => means(old, member))
  if (leaving.length === 0 && !present.some(member => means(fresh, member)))
    throw new Mistake(
      `${old.text} is no member; if it has left already, run "holdfast members add ${fresh.text}".`,
    )
  if (leaving.length > 1 && (fresh.port > 0 || fresh.kind !== undefined))
    throw new Mistake(`${old.text} has several processes; name two hosts, or two processes.`)
  const coming = leaving.map(({ kind, port, role }) => ({
    kind,
    host: fresh.host,
    port: fresh.port || port,
    role,
  }))
  if (coming.some(member => entryOf(leaving, member)))
    throw new Mistake('A new host at the same address needs no command: it joins when it starts.')
  return merged(without(present, [old]), coming)
}

export function withDrained(present: Members, names: readonly Name[], drained: boolean): Members {
  const unknown = names.find(name => !present.some(member => means(name, member)))
  if (unknown !== undefined) throw noMember(unknown)
  return present.map(member => (names.some(name => means(name, member)) ? { ...member, drained } : member))
}

/** For a name that was to leave and is not listed: the command was repeated, or the name is misspelled. */
export function nothingToRemove({ text }: Name): string {
  return `Nothing is left to do for ${text}: it has left already, or was never a member.`
}

export function noMember({ text }: Name): Mistake {
  return new Mistake(`${text} is no member; "holdfast members" lists them.`)
}
