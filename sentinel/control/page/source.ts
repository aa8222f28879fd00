/** Fetches the data of the page: queries with the token, and the stream of events. */
import type { Diagnosis, Symptom } from '../../../shared/health/diagnosis.ts'
import type { JournalEntry } from '../../../shared/journal/entry.ts'
import type { Cluster, ClusterEvent, Reports } from './cluster.ts'
import type { LoggedEvent } from './event-words.ts'
import type { SeriesByServer } from './history.ts'
import { shortenPods } from './pod-names.ts'
import type { SyncSet, Topology } from './topology.ts'
import type { Verdict } from './verdict.ts'

export const PERIOD_MS = 1000
/** Without a reply for this many ms, a page warns that it may be out of date. */
export const STALE_MS = 5000

const API = '../api/v1'
const PATIENCE_MS = 4000
/** The longest scan, and servers that are slow to answer. */
const DIAGNOSIS_MS = 150_000
const RETRY_MS = 1000
const KEY = 'control-token'
/** Half of what the process takes for all headers. */
const TOKEN_BYTES_MAX = 8192

/** The process refused the request; contains its error text. */
export class Refused extends Error {
  readonly status: number

  constructor(status: number, detail: string) {
    super(detail)
    this.status = status
  }
}

/** Stored for this tab. A link that ends with #token=... sets it, and is removed from the address bar. */
export function token(): string {
  const given = /^#token=(.+)$/.exec(location.hash)?.[1]
  if (given !== undefined) {
    // Unlike decodeURIComponent, this takes any text. A plus sign is part of the token.
    keepToken(new URLSearchParams(`token=${given.replace(/[+&]/g, encodeURIComponent)}`).get('token')!)
    history.replaceState(null, '', location.pathname)
  }
  return sessionStorage.getItem(KEY) ?? ''
}

let refusal = ''

/** Why the last token was refused and forgotten; '' if it was not. */
export const tokenRefusal = (): string => refusal

export function keepToken(value: string): void {
  refusal = ''
  if (value === '') sessionStorage.removeItem(KEY)
  else sessionStorage.setItem(KEY, value)
}

/** A header holds bytes, and the process has those of UTF-8. What cannot be sent becomes a wrong token. */
function headers(value: string): Record<string, string> {
  const bytes = new TextEncoder().encode(value.replace(/(?!\t)\p{Cc}/gu, '?')).subarray(0, TOKEN_BYTES_MAX)
  return value === '' ? {} : { authorization: `Bearer ${String.fromCharCode(...bytes)}` }
}

async function ask<Answer>(path: string, options: RequestInit = {}, edit = shortenPods): Promise<Answer> {
  const signal = AbortSignal.timeout(PATIENCE_MS)
  const sent = token()
  const answer = await fetch(`${API}${path}`, {
    signal,
    ...options,
    headers: { ...options.headers, ...headers(sent) },
  })
  const body = JSON.parse(edit(await answer.text()))
  if (answer.status === 401 && sent !== '') {
    if (sent === token()) {
      keepToken('')
      refusal = body.detail
    }
    // The process may let everybody read.
    if (options.method === undefined) return ask(path, options, edit)
  }
  if (!answer.ok) throw new Refused(answer.status, body.detail)
  return body as Answer
}

export const askTopology = (): Promise<Topology> => ask('/topology')

export const askCluster = (): Promise<Cluster> => ask('/cluster')

export const askReports = (): Promise<Reports> => ask('/cluster/reports')

export const askClusterEvents = (): Promise<ClusterEvent[]> => ask('/cluster/events')

export const askVerdicts = (): Promise<Record<string, Verdict>> => ask('/health')

export const askClusterVerdict = (): Promise<Verdict> => ask('/cluster/health')

export const askSyncSets = (): Promise<Record<string, SyncSet>> => ask('/sync-sets')

export const askSeries = (since: number): Promise<SeriesByServer> => ask(`/series?since=${since}`)

/** Its text stays as it is: a key may look like the name of a pod. */
export function askDiagnosis(master: string, seconds: number, outdated: AbortSignal): Promise<Diagnosis> {
  const path = `/diagnosis?master=${encodeURIComponent(master)}&seconds=${seconds}`
  return ask(path, { signal: AbortSignal.any([outdated, AbortSignal.timeout(DIAGNOSIS_MS)]) }, text => text)
}

export interface Journal {
  enabled: boolean
  showsData: boolean
  /** The oldest first. */
  entries: JournalEntry[]
  /** Those of the diagnosis that come from the journal. */
  findings: Symptom[]
}

export function askJournal(master: string): Promise<Journal> {
  return ask(`/journal${master && `?master=${encodeURIComponent(master)}`}`, {}, text => text)
}

function act(name: string, given: object): Promise<unknown> {
  const body = JSON.stringify(given)
  return ask(`/actions/${name}`, { method: 'POST', body, headers: { 'content-type': 'application/json' } })
}

/** Requests a planned failover; resolves when it has begun. */
export const failOver = (master: string): Promise<unknown> => act('failover', { master })

/** The same in a cluster, by the ID of the replica. */
export const promote = (replica: string): Promise<unknown> => act('cluster-failover', { replica })

/** Calls `tell` for all stored events, then for each new one, as long as the page is open. */
export async function followEvents(tell: (events: LoggedEvent[]) => void): Promise<never> {
  let last = 0
  for (;;) {
    try {
      const answer = await fetch(`${API}/events/stream?since=${last}`, { headers: headers(token()) })
      // A restarted sentinel counts its events from one.
      for await (const events of readEvents(answer)) {
        last = events.at(-1)!.id
        tell(events)
      }
    } catch {
      // The next attempt may succeed.
    }
    last = 0
    tell([])
    await new Promise(resolve => setTimeout(resolve, RETRY_MS))
  }
}

async function* readEvents(answer: Response): AsyncGenerator<LoggedEvent[]> {
  if (!answer.ok || answer.body === null) return
  let text = ''
  for await (const piece of answer.body.pipeThrough(new TextDecoderStream())) {
    text += piece
    const end = text.lastIndexOf('\n\n')
    if (end < 0) continue
    const lines = text.slice(0, end).split('\n')
    text = text.slice(end + 2)
    const events = lines.filter(line => line.startsWith('data: ')).map(line => JSON.parse(line.slice(6)))
    if (events.length > 0) yield events
  }
}
