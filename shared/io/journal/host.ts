/** The operating system, as a journal needs it. */
import { hostname } from 'node:os'
import type { JournalHost } from '../../journal/keeper/ports.ts'
import { Webhook } from './webhook.ts'

export const systemHost: JournalHost = {
  hostName: hostname(),
  webhook: (url, journal, parts) => new Webhook(url, journal, parts),
  atExit: run => void process.on('exit', run),
}
