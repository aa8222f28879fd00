/** Kubernetes events: what the manager does and refuses, and the alarms and failovers of the journal. */
import { hash } from 'node:crypto'
import { upperCase } from '../../../shared/bytes/ascii.ts'
import type { JournalEntry } from '../../../shared/journal/entry.ts'
import { fingerprint } from '../../../shared/journal/fingerprint.ts'
import { spelled } from '../../core/output/hints.ts'
import type { Finding } from '../../core/pod/findings.ts'
import type { Api } from '../api.ts'
import { isPlanned, mayBePlanned, REPLACEMENT_MS } from './planned.ts'
import type { Life } from './workloads.ts'

/** Kubernetes forgets an event after an hour, so a warning that still holds is repeated. */
const REPEAT_MS = 1_800_000
/** A manager that starts posts no older entries. */
const ENTRY_AGE_MS = 600_000
const MESSAGE_MAX = 1024

export class Events {
  private readonly api: Pick<Api, 'ask'>
  private readonly namespace: string
  private readonly name: string
  private readonly log: (text: string) => void
  private uid: string | undefined
  private warned = new Map<string, number>()
  private mirrored = new Set<string>()
  private held = new Set<string>()
  private readonly startedAt = Date.now()

  /** @param name of the manager's Deployment, to which the events belong */
  constructor(api: Pick<Api, 'ask'>, namespace: string, name: string, log: (text: string) => void) {
    this.api = api
    this.namespace = namespace
    this.name = name
    this.log = log
  }

  async tell(message: string): Promise<void> {
    this.log(message)
    await this.post('Normal', 'Changing', message)
  }

  /** @param findings all that hold now */
  async warn(findings: readonly Finding[]): Promise<void> {
    const due = findings.filter(({ text }) => Date.now() - (this.warned.get(text) ?? 0) > REPEAT_MS)
    this.warned = new Map(
      findings.map(each => [each.text, due.includes(each) ? Date.now() : this.warned.get(each.text)!]),
    )
    for (const { reason, text } of due) await this.post('Warning', reason, text)
  }

  /**
   * Posts the news among the entries. An alarm that a planned restart or a finding accounts for is held back,
   * and posted only if it outlasts them.
   */
  async mirrorJournal(
    entries: readonly JournalEntry[],
    lives: readonly Life[],
    hasCause: boolean,
  ): Promise<void> {
    const ids = new Set(entries.map(({ id }) => id))
    const [posted, held, unsaid] = [new Set<string>(), new Set<string>(), new Set<string>()]
    for (const entry of entries.filter(each => mayBePlanned(each) && !this.mirrored.has(each.id))) {
      const [at, end] = [Date.parse(entry.at), fingerprint(entry.id)]
      // The pods of that time may have been replaced again, with the manager.
      const isExcused = this.held.has(entry.id) || hasCause || isPlanned(entry, lives) || at < this.startedAt
      if (!isExcused) continue
      held.add(entry.id)
      if (ids.has(end) || hasCause || Date.now() - at < REPLACEMENT_MS) unsaid.add(entry.id).add(end)
    }
    this.held = held
    for (const entry of entries.filter(each => !unsaid.has(each.id)))
      if (
        this.mirrored.has(entry.id) ||
        ((isNews(entry) || held.has(entry.id)) && (await this.mirror(entry)))
      )
        posted.add(entry.id)
    this.mirrored = posted
  }

  /** The name follows from the entry, so that the next manager does not post it again. */
  private mirror({ id, kind, condition, severity, text, at }: JournalEntry): Promise<boolean> {
    const words = condition ? `${condition.code}${condition.state === 'ended' ? '-ended' : ''}` : kind
    const reason = words.replace(/(?:^|-)(\w)/g, (_, letter: string) => upperCase(letter))
    return this.post(severity === 'info' ? 'Normal' : 'Warning', reason, spelled(text), id, at)
  }

  private async post(
    type: string,
    reason: string,
    message: string,
    id: string = crypto.randomUUID(),
    at: string = new Date().toISOString(),
  ): Promise<boolean> {
    const { name, namespace } = this
    // `kubectl describe` and Argo CD find the events of an object by its UID.
    this.uid ??= await this.api.ask('GET', `/apis/apps/v1/namespaces/${namespace}/deployments/${name}`).then(
      text => JSON.parse(text).metadata.uid,
      () => undefined,
    )
    const event = {
      metadata: { name: `${name}.${hash('sha1', id).slice(0, 16)}` },
      involvedObject: { apiVersion: 'apps/v1', kind: 'Deployment', namespace, name, uid: this.uid },
      source: { component: 'holdfast' },
      type,
      reason,
      message: message.slice(0, MESSAGE_MAX),
      firstTimestamp: at,
      lastTimestamp: at,
      count: 1,
    }
    return this.api.ask('POST', `/api/v1/namespaces/${namespace}/events`, event).then(
      () => true,
      (error: Error) => error.message.startsWith('409'),
    )
  }
}

/** An entry with an actor only says that somebody has asked for a failover. */
function isNews({ at, severity, condition, kind, by }: JournalEntry): boolean {
  const isWorth = severity !== 'info' || condition !== undefined || (kind === 'failover' && by === undefined)
  return isWorth && Date.now() - Date.parse(at) < ENTRY_AGE_MS
}
