/* The rules `alarm` and `webhook`: planned work raises no alarm, and a webhook gets what the journal has. */
import type { JournalEntry } from '../../../shared/journal/entry.ts'
import { demand } from '../../simulation/checkers/violation.ts'
import type { Operator } from '../operator.ts'
import type { Scene, Site } from '../scene.ts'

export async function journalOf(operator: Operator, site: Site): Promise<JournalEntry[]> {
  const { code, stdout, stderr } = await operator.type(operator.at(site, 'events', '--json'))
  demand(code === 0, 'alarm', () => `the journal cannot be read: ${stderr}`)
  return JSON.parse(stdout)
}

/** These tell of data that somebody has overwritten, which is worth a warning even if it was meant. */
const ACCOUNTS = ['flush', 'restore']
/** The sentinels take turns to record a proxy's death, when all may be well again. */
const LOOK_MS = 12_000
const READ_AGAIN_MS = 10_000

export function checkAlarms({ troubles, bed }: Scene, journal: readonly JournalEntry[]): void {
  const isDue = ({ at, kind, topic, severity }: JournalEntry): boolean =>
    (ACCOUNTS.includes(kind) && severity === 'warning') ||
    troubles.some(
      ({ from, to }) =>
        Date.parse(at) >= from && Date.parse(at) <= to + (topic.startsWith('start ') ? LOOK_MS : 0),
    )
  // A process that is no member yet has a journal of its own, which only the webhook shows.
  const alarm = [...journal, ...bed.webhook.taken].find(entry => entry.severity !== 'info' && !isDue(entry))
  demand(
    alarm === undefined,
    'alarm',
    () => `${alarm.condition?.code ?? alarm.kind}: ${alarm.text} (${alarm.node}, ${alarm.id})`,
  )
}

export async function checkWebhook(
  scene: Scene,
  due: JournalEntry[],
  read: () => Promise<JournalEntry[]>,
): Promise<void> {
  let [latest, readAt] = [due, scene.bed.nowMs()]
  await scene.until('webhook', async () => {
    if (scene.bed.nowMs() - readAt > READ_AGAIN_MS) [latest, readAt] = [await read(), scene.bed.nowMs()]
    const taken = new Set(
      scene.bed.webhook.taken.flatMap(entry => [entry, ...(entry.steps ?? [])]).map(({ id }) => id),
    )
    // What a host has seen while it was cut off is not sent afterwards.
    for (const { id, kind, webhook } of latest)
      if (webhook === 'abandoned' && kind === 'condition') taken.add(id)
    const missing = due.find(({ id }) => !taken.has(id))
    return missing === undefined ? null : `it has not got: ${missing.text}`
  })
}
