/**
 * Access to the control plane. Probes, the index and the page's own files are open to everyone. With
 * `control-token`, everything else needs it as a bearer token; `control-anonymous-reads yes` allows others to
 * read. Changes always need the token: without a configured one they are refused, so that no web page in a
 * browser on this machine can make them. Routes that show data have their own rules: data-access.ts.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import type { Users } from '../acl/users.ts'
import type { CommandContext } from '../command/context.ts'
import type { CommandTable } from '../command/table.ts'
import type { ConfigStore } from '../config/store.ts'
import { readBindAddress } from '../io/net/bind-address.ts'
import { currentToken } from '../io/process/token-news.ts'

export interface Access {
  /** control-token; '' when it is not set. */
  readonly token: () => string
  /** control-anonymous-reads. */
  readonly anonymousReads: () => boolean
  /** The host names that the configuration gives this process. */
  readonly hosts: () => readonly string[]
  readonly users: Users
  readonly commands: CommandTable
}

/**
 * The current values of the configuration.
 * @param announced returns the name or address under which the process announces itself
 */
export function accessBy(
  store: ConfigStore,
  { host, commands }: Pick<CommandContext, 'host' | 'commands'>,
  announced: () => string,
): Access {
  const bound = () =>
    [...store.list('control-bind'), ...store.list('bind')].map(text => readBindAddress(text).host)
  return {
    token: () => currentToken(store.text('control-token')),
    anonymousReads: () => store.bool('control-anonymous-reads'),
    hosts: () => [...store.list('control-hosts'), ...bound(), announced()],
    users: host.users,
    commands,
  }
}

export interface Refusal {
  readonly status: 401 | 403
  readonly detail: string
  /** WWW-Authenticate, for status 401. */
  readonly challenge?: string
}

/** Path of the topology page's files. */
export const PAGE_PATH = '/ui/'
const OPEN_PATHS = new Set(['/', '/healthz', '/readyz', '/servingz', '/ui'])

/** Null: the request is allowed. `authorization` is the value of the header. */
export function refusal(
  { token, anonymousReads }: Access,
  method: string,
  path: string,
  authorization: string | undefined,
): Refusal | null {
  if (OPEN_PATHS.has(path) || path.startsWith(PAGE_PATH)) return null
  const wanted = token()
  const reads = method === 'GET' || method === 'HEAD'
  if (wanted === '') {
    return reads
      ? null
      : { status: 403, detail: 'actions need a token: set control-token in the configuration' }
  }
  if (authorization === undefined) {
    if (reads && anonymousReads()) return null
    return {
      status: 401,
      detail: 'a bearer token is needed: the value of control-token',
      challenge: 'Bearer',
    }
  }
  return sameToken(authorization, wanted)
    ? null
    : { status: 401, detail: 'the token is not that of control-token', challenge: 'Bearer' }
}

export function hasToken({ token }: Access, authorization = ''): boolean {
  return token() !== '' && sameToken(authorization, token())
}

/** Compares digests, so that the time reveals neither length nor content. */
function sameToken(header: string, wanted: string): boolean {
  const given = /^bearer +(.*)$/i.exec(header)?.[1]
  if (given === undefined) return false
  const digest = (text: string) => createHash('sha256').update(text).digest()
  return timingSafeEqual(digest(given), digest(wanted))
}
