/*
 * How a daemon tells the process that started it whether it is ready: one text on a pipe, which it then
 * closes.
 */

/** Set in the daemon's environment; the daemon removes it. */
export const DAEMON_MARK = 'HOLDFAST_DAEMON'
/** The daemon's end of the pipe. */
export const REPORT_PIPE = 3
export const READY = 'ready'

/** @returns READY, or the reason why the daemon has ended, or '' if it could not tell */
export async function readReport(pipe: NodeJS.ReadableStream): Promise<string> {
  let report = ''
  for await (const piece of pipe) report += piece
  return report
}
