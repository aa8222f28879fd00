/**
 * The log lines of a starting process, in the order and words of Redis 7.2 (and with its levels: 7.0 logged
 * most of them as warnings): first `announceStart` (role C) when the configuration has been read, then
 * `announceMode` (role M, S or X) when the process knows its mode and ports, then "Server initialized" and
 * "Ready to accept connections" from the boot file.
 */
import type { Log } from '../../ports/log.ts'
import { type BannerInfo, banner } from './banner.ts'
import type { ProcessLog } from './log.ts'

/** The running build. */
export type Build = Omit<BannerInfo, 'mode' | 'port'>

interface StartInfo extends Build {
  /** Whether a configuration file or directive was given; without one, Redis logs a warning. */
  configured: boolean
  /** The program's name, for that warning. */
  program: string
}

export function announceStart(log: Log, info: StartInfo): void {
  const { redisVersion, commit, modified, pid } = info
  log.notice('oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo')
  log.notice(
    `Redis version=${redisVersion}, bits=64, commit=${commit}, modified=${modified}, ` +
      `pid=${pid}, just started`,
    { holdfast_version: info.version, redis_version: redisVersion, commit },
  )
  if (info.configured) log.notice('Configuration loaded')
  else {
    log.warning(
      'Warning: no config file specified, using the default config. ' +
        `In order to specify a config file use ${info.program} /path/to/redis.conf`,
    )
  }
}

interface ModeInfo extends BannerInfo {
  alwaysShowLogo: boolean
  syslogEnabled: boolean
}

/**
 * The banner, or the line that replaces it. As in Redis it is shown if configured, or if lines go to a
 * terminal and not to syslog; never in the json format.
 */
export function announceMode(log: ProcessLog, info: ModeInfo): void {
  log.notice('monotonic clock: POSIX clock_gettime')
  const wanted = info.alwaysShowLogo || (log.toTerminal && !info.syslogEnabled)
  if (wanted && log.plain) log.raw(banner(info))
  else log.notice(`Running mode=${info.mode}, port=${info.port}.`, { mode: info.mode, port: info.port })
}
