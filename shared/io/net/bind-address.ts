/** Parses the addresses of `bind` and `control-bind`, and decides which of them a process can do without. */
import type { Log } from '../../ports/log.ts'
import { systemReason } from '../disk/config-files.ts'

/** Address families that a machine may lack without consequences. */
const WITHOUT_IT = new Set([
  'EAFNOSUPPORT',
  'EPROTONOSUPPORT',
  'ENOPROTOOPT',
  'ESOCKTNOSUPPORT',
  'EPFNOSUPPORT',
])

export interface BindAddress {
  /** The address as given, without the minus. */
  readonly text: string
  readonly host: string
  /** Whether it was given with a minus: then the machine need not have it. */
  readonly optional: boolean
}

export function readBindAddress(given: string): BindAddress {
  const optional = given.startsWith('-')
  const text = optional ? given.slice(1) : given
  return { text, host: text === '*' ? '0.0.0.0' : text === '::*' ? '::' : text, optional }
}

/** Logs why no socket could be opened on an address; true when the process can do without it. */
export function mayMiss({ text, optional }: BindAddress, port: number, error: unknown, log: Log): boolean {
  const { code = '' } = error as NodeJS.ErrnoException
  log.warning(
    `Warning: Could not create server TCP listening socket ${text}:${port}: bind: ${systemReason(error)}`,
  )
  return WITHOUT_IT.has(code) || (optional && code === 'EADDRNOTAVAIL')
}

/** An address as Redis prints it: an IPv6 host in brackets. */
export function formatAddress(host = '?', port = 0): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}
