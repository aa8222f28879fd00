/** The journal's code and its ports, which only a sentinel that keeps one loads. */
import { SystemFiles } from '../../shared/io/disk/files.ts'
import { systemHost } from '../../shared/io/journal/host.ts'
import { attachJournals } from '../node/journal.ts'
import type { JournalPort } from '../node/ports.ts'

export const journalPort: JournalPort = { ...systemHost, files: new SystemFiles(), attachJournals }
