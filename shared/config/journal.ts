/** The directives of the journal, in both processes. No client can change them. */

import type { Log } from '../ports/log.ts'
import { type Directive, directive } from './directive.ts'
import { oneOf, text } from './kinds.ts'
import type { ConfigStore } from './store.ts'

/** Options after a `#` are not checked here: up to release 0.5.0 a process started with any fragment. */
function checkWebhook(url: string): string | null {
  const isUrl = /^https?:\/\/[!-~]+$/.test(url) && URL.canParse(url)
  return url === '' || isUrl ? null : 'it must be an http:// or https:// URL'
}

export const journalDirectives: readonly Directive[] = [
  directive({
    name: 'journal',
    kind: oneOf(['auto', 'yes', 'no']),
    default: 'auto',
    flags: ['immutable'],
    about: 'Keeps [the journal](events.md); `auto`: with a `deployment-id`, `shared-config` or a webhook',
  }),
  directive({
    name: 'journal-webhook',
    kind: text({ check: checkWebhook }),
    default: '',
    flags: ['immutable', 'sensitive'],
    about: 'The URL that [gets each event](events.md#the-webhook)',
  }),
]

/** Whether what an operator gives the servers of a deployment is for its sentinels too. */
export function isOfJournal(name: string): boolean {
  return journalDirectives.some(each => each.name === name)
}

export const NO_JOURNAL = "ERR This process keeps no journal; start it with 'journal yes'"
export const OTHER_JOURNAL = "ERR Not a request for this deployment's journal"

export function keepsJournal(store: ConfigStore, isMember: boolean, log: Log): boolean {
  const [mode, hasWebhook] = [store.text('journal'), store.text('journal-webhook') !== '']
  if (mode === 'no' && hasWebhook) log.warning("journal-webhook has no effect with 'journal no'.")
  return mode === 'auto' ? isMember || hasWebhook : mode === 'yes'
}
