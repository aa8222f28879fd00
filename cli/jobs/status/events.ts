/** `holdfast events`: the journal, joined from the copies of all processes that answer. */
import { answerOf } from '../../../shared/health/observation.ts'
import { actorText, type JournalEntry, withSteps } from '../../../shared/journal/entry.ts'
import { Journal, readListing } from '../../../shared/journal/journal.ts'
import { readTarget } from '../../core/connect/target.ts'
import { Connections } from '../../core/deployment/connections.ts'
import { addCopies, type Copy } from '../../core/deployment/journal-copies.ts'
import { type Server, serversOf } from '../../core/deployment/model.ts'
import { survey } from '../../core/deployment/survey.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { TargetFlags } from '../../core/flags/flags.ts'
import { readTime } from '../../core/flags/times.ts'
import { sleep } from '../../core/io/ports.ts'
import { until } from '../../core/operation/patience.ts'
import { commandLine } from '../../core/output/hints.ts'
import { print, printJson, warn } from '../../core/output/output.ts'

interface EventsFlags extends TargetFlags {
  readonly follow?: boolean
  readonly json?: boolean
  readonly since?: string
  readonly kind?: string
  readonly test?: boolean
}

const POLL_MS = 500
/** The members are looked up again after so many polls. */
const POLLS_PER_SEARCH = 60

export async function events(argument: string | undefined, flags: EventsFlags): Promise<void> {
  const sinceMs = flags.since === undefined ? 0 : readTime(flags.since)
  const connections = new Connections(readTarget(argument, flags, 'sentinel'))
  const journal = new Journal()
  const copies = new Map<string, Copy>()
  const read = () => Promise.all(copies.values().map(copy => copy.readInto(journal)))
  const failures = () => [...copies.values()].flatMap(({ failure }) => failure ?? [])
  const chosen = () =>
    journal.entries.filter(({ at, kind }) => Date.parse(at) >= sinceMs && kind === (flags.kind ?? kind))
  try {
    const servers = await findCopies(connections, copies)
    if (flags.test) return await testWebhook(connections, servers)
    warnOfWebhook(servers)
    await read()
    if (failures().length === copies.size) throw failures()[0]
    for (const { message } of failures()) warn(`A copy of the journal was not read. ${message}`)
    if (!flags.follow) {
      if (flags.json) printJson(chosen())
      else if (chosen().length > 0)
        print(...withSteps(chosen()).flatMap(({ entry, steps }) => linesOf(entry, steps)))
      else warn('There are no such events.')
      return
    }
    for (let polls = 1, shown = new Set<string>(), wasCutOff = false; ; polls++) {
      for (const entry of chosen().filter(({ id }) => !shown.has(id))) {
        if (flags.json) printJson(entry, 0)
        else print(...linesOf(entry))
      }
      shown = new Set(journal.entries.map(({ id }) => id))
      const isCutOff = failures().length === copies.size
      if (isCutOff && !wasCutOff) warn('No process answers; waiting for one.')
      wasCutOff = isCutOff
      // A process that hangs must not hold up the news of the others.
      if (polls % POLLS_PER_SEARCH === 0) void attempt(findCopies(connections, copies))
      void read()
      await sleep(POLL_MS)
    }
  } finally {
    connections.close()
  }
}

/** Adds those that are new, and returns the servers. */
async function findCopies(connections: Connections, copies: Map<string, Copy>): Promise<readonly Server[]> {
  const deployment = await survey(connections)
  addCopies(connections, deployment, copies)
  return serversOf(deployment)
}

async function testWebhook(connections: Connections, servers: readonly Server[]): Promise<void> {
  const session = await connections.session(servers.find(answerOf) ?? servers[0]!)
  const id = await session.ask<string>('DEPLOYMENT', 'TEST-WEBHOOK')
  const look = async (): Promise<string | null> => {
    const entries = readListing(await session.ask<string>('DEPLOYMENT', 'EVENTS'))?.entries as JournalEntry[]
    if (entries.some(each => each.id === id && each.webhook === 'delivered')) return null
    const state = (await session.info()).webhook
    if (state !== 'ok') throw new Mistake(`The webhook fails for ${session.where}: ${state}.`)
    return 'the receiver has not taken the test'
  }
  await until(look, { strict: true })
  print(`The receiver has taken a test from ${session.where}.`)
}

function warnOfWebhook(servers: readonly Server[]): void {
  for (const server of servers) {
    const state = server.info?.webhook ?? 'none'
    if (state !== 'none' && state !== 'ok') return warn(`The webhook fails for ${server.where}: ${state}.`)
  }
}

function linesOf(
  { at, kind, severity, text, by, undo }: JournalEntry,
  steps: readonly JournalEntry[] = [],
): string[] {
  return [
    `${at.slice(0, 19)}Z  ${severity.padEnd(8)}  ${kind.padEnd(9)}  ${text}`,
    ...(by ? [`    by ${actorText(by)}`] : []),
    ...steps.map(step => `    - ${step.text}`),
    ...(undo ? [`    undo: ${commandLine(undo.split(' ').slice(1))}`] : []),
  ]
}
