/**
 * Writes the INFO fields and the measured metrics of a process in Prometheus's text format, in pieces so
 * small that no client waits for long.
 */
import { setImmediate as nextRound, setTimeout as sleep } from 'node:timers/promises'
import type { Registry } from 'prom-client'
import { familyLines, sampleLine } from '../info/exposition.ts'
import type { Section } from '../info/info.ts'

/** After this time, the serving thread returns to its clients. */
const SLICE_MS = 0.25
/** After this many slices it sleeps: a client on this machine may need our processor to read its reply. */
const SLEEP_EVERY = 2

/** `subject` is a single look, so that a measurement is the same in all pieces. */
export async function scrape<Subject>(
  sections: readonly Section<Subject>[],
  subject: Subject,
  registry: Registry,
): Promise<Buffer> {
  const pieces: Buffer[] = []
  let text = ''
  let since = 0
  const isDue = (): boolean => performance.now() - since >= SLICE_MS
  const serveClients = async (): Promise<void> => {
    // As a string, the text is thousands of objects, which a garbage collection would have to move.
    pieces.push(Buffer.from(text))
    text = ''
    await (pieces.length % SLEEP_EVERY === 1 ? sleep(1) : nextRound())
    since = performance.now()
  }
  // Reading the request was a piece of its own, and so is sending the response. The first immediate runs
  // before the event loop polls again.
  await nextRound()
  await serveClients()
  for (const { fields } of sections) {
    for (const family of fields.flatMap(fact => fact.families)) {
      text += familyLines(family)
      for (const sample of family.samples(subject)) {
        text += sampleLine(family.name, sample)
        if (isDue()) await serveClients()
      }
    }
  }
  for (const { name } of registry.getMetricsAsArray()) {
    text += `${await registry.getSingleMetricAsString(name)}\n`
    if (isDue()) await serveClients()
  }
  await serveClients()
  return Buffer.concat(pieces)
}
