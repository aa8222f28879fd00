/**
 * The forms of a log line that are not JSON, and of its time. A line never contains a line break or
 * another control character (Redis writes them unchanged), so that a peer or a script can neither forge log
 * lines nor send commands to the terminal that shows them.
 */
import type { RoleLetter, TimestampFormat } from '../../ports/log.ts'

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']
const MARKS = { debug: '.', verbose: '-', notice: '*', warning: '#' }
const LOGFMT_ROLES: Record<RoleLetter, string> = {
  M: 'primary',
  S: 'replica',
  X: 'sentinel',
  P: 'proxy',
  C: 'starting',
  K: 'pod',
}

export interface Line {
  readonly pid: number
  readonly role: RoleLetter
  readonly time: string
  readonly level: keyof typeof MARKS
  readonly text: string
}

const pad = (n: number, width = 2) => String(n).padStart(width, '0')

/** In the process's time zone; `legacy` is `dd Mon yyyy hh:mm:ss.mmm`. */
export function timestamp(at: Date, format: TimestampFormat): string {
  if (format === 'milliseconds') return String(at.getTime())
  const time = `${pad(at.getHours())}:${pad(at.getMinutes())}:${pad(at.getSeconds())}`
  const exact = `${time}.${pad(at.getMilliseconds(), 3)}`
  if (format === 'legacy') return `${pad(at.getDate())} ${MONTHS[at.getMonth()]} ${at.getFullYear()} ${exact}`
  const west = at.getTimezoneOffset()
  const zone = `${west > 0 ? '-' : '+'}${pad(Math.floor(Math.abs(west) / 60))}:${pad(Math.abs(west) % 60)}`
  return `${at.getFullYear()}-${pad(at.getMonth() + 1)}-${pad(at.getDate())}T${exact}${zone}`
}

/** `pid:role time mark text`, with line breaks as \n and \r. Ends with a newline. */
export function redisLine({ pid, role, time, level, text }: Line): string {
  return `${pid}:${role} ${time} ${MARKS[level]} ${text.replaceAll('\r', '\\r').replaceAll('\n', '\\n')}\n`
}

/** Valkey's fields. It leaves backslashes as they are, so that one at the end hides the closing quote. */
export function logfmtLine({ pid, role, time, level, text }: Line): string {
  const message = text
    .replaceAll('\\', '\\\\')
    .replaceAll('"', "'")
    .replace(/[\r\n]/g, ' ')
  return `pid=${pid} role=${LOGFMT_ROLES[role]} timestamp="${time}" level=${level} message="${message}"\n`
}
