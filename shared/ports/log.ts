/**
 * The log: four levels, as in Redis. `text` is complete by itself, and has Redis's words if Redis logs the
 * same, because tools and people search for them; `fields` repeat the facts for the json format.
 */
export interface Log {
  /** Set while a disk stalls: no call may wait for a file then. */
  avoidsDisk?: boolean
  debug(text: string, fields?: Record<string, unknown>): void
  verbose(text: string, fields?: Record<string, unknown>): void
  notice(text: string, fields?: Record<string, unknown>): void
  warning(text: string, fields?: Record<string, unknown>): void
}

/** The values of `loglevel`, least important first; `nothing` silences the log. */
export const LOG_LEVELS = ['debug', 'verbose', 'notice', 'warning', 'nothing'] as const
export type LogLevel = (typeof LOG_LEVELS)[number]

/** The values of `log-format`; `redis` and `legacy` are the same. */
export const LOG_FORMATS = ['legacy', 'logfmt', 'json', 'redis'] as const
export type LogFormat = (typeof LOG_FORMATS)[number]

/** The values of `log-timestamp-format`. */
export const TIMESTAMP_FORMATS = ['legacy', 'iso8601', 'milliseconds'] as const
export type TimestampFormat = (typeof TIMESTAMP_FORMATS)[number]

/**
 * The role in a log line: M master, S slave, X sentinel, P proxy, C a process that is still starting (in
 * Redis also a forked child), K the program of a Kubernetes pod.
 */
export type RoleLetter = 'M' | 'S' | 'X' | 'P' | 'C' | 'K'
