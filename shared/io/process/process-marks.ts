/** What the system shows of the process: its pid file and its title. */

import { writeFileSync } from 'node:fs'
import { trim } from '../../bytes/ascii.ts'
import type { ConfigStore } from '../../config/store.ts'
import type { Log } from '../../ports/log.ts'
import { systemReason } from '../disk/config-files.ts'
import { DAEMON_PIDFILE, isDaemonized } from './daemon.ts'

/**
 * Writes the pid file if one is configured, and always for a daemon, as in Redis; a failure is only logged.
 * @returns its path, '' for none
 */
export function writePidFile(store: ConfigStore, log: Log): string {
  if (store.path('pidfile') === '' && isDaemonized()) store.put('pidfile', [DAEMON_PIDFILE])
  const path = store.path('pidfile')
  if (path === '') return path
  try {
    writeFileSync(path, `${process.pid}\n`)
  } catch (error) {
    log.warning(`Failed to write PID file: ${systemReason(error)}`)
  }
  return path
}

/** The variables of a title. */
interface TitleInfo {
  /** `redis-server` or `redis-sentinel`. */
  readonly program: string
  /** `[sentinel]`, `[cluster]`, or ''. */
  readonly mode: string
  readonly configFile: string
}

/** Sets the title from proc-title-template, now and whenever one of its variables changes. */
export function showTitle(store: ConfigStore, info: TitleInfo): void {
  const show = (): void => {
    if (store.bool('set-proc-title')) process.title = title(store, info)
  }
  show()
  store.onChange(['proc-title-template', 'port', 'tls-port', 'bind'], show)
}

function title(store: ConfigStore, { program, mode, configFile }: TitleInfo): string {
  const port = store.number('port')
  const host = store.list('bind')[0] ?? '*'
  const unix = store.path('unixsocket')
  const values: Record<string, string> = {
    title: program,
    'listen-addr': port === 0 && unix !== '' ? unix : `${host}:${port}`,
    'server-mode': mode,
    port: String(port),
    'tls-port': store.has('tls-port') ? store.text('tls-port') : '0',
    unixsocket: unix,
    'config-file': configFile,
  }
  return trim(store.path('proc-title-template').replace(/\{([^}]*)\}/g, (_, name) => values[name] ?? ''))
}
