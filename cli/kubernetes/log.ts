/** The lines of a pod's own program, in the format of the server, sentinel or proxy that it becomes. */
import { openLog } from '../../shared/io/log/log.ts'

/** A person runs these in a pod, and reads what they print. */
const COMMANDS = ['password', 'site', 'take-over']

const format = COMMANDS.includes(process.argv[2] ?? '') ? undefined : process.env.HOLDFAST_LOG_FORMAT
const structured =
  format === 'json' || format === 'logfmt'
    ? openLog({ format, level: 'notice', logfile: '', role: () => 'K' })
    : null

export function log(text: string): void {
  if (structured !== null) structured.notice(text)
  else console.log(`${process.pid}:K ${new Date().toISOString()} * ${text}`)
}
