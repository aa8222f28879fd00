/** The journal's code and its ports, which only a server that keeps one loads. */
import { systemHost } from '../../shared/io/journal/host.ts'
import { attachJournal } from '../node/journal/server-journal.ts'
import type { JournalPort } from '../node/ports.ts'

export const journalPort: JournalPort = { ...systemHost, attachJournal }
