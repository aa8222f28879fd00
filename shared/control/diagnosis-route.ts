/**
 * GET /diagnosis. The process asks the servers with its own login, so neither its users nor
 * `control-anonymous-reads` say who may see their data: only the token does.
 */
import type { FastifyInstance } from 'fastify'
import { type Diagnosis, diagnose } from '../health/diagnosis.ts'
import type { Verdict } from '../health/verdict.ts'
import type { KeptJournal } from '../journal/recorder.ts'
import { type Access, hasToken } from './access.ts'
import { flag, integer, list, shape, text } from './answers.ts'
import { STATE } from './api.ts'
import { type Examinee, examine } from './examine.ts'

const PATIENCE_MS = 10_000

const SCHEMA = {
  summary: 'What is wrong or slow, as holdfast doctor --json. Keys and clients need the token.',
  tags: ['state'],
  querystring: {
    type: 'object',
    properties: {
      master: { ...text, description: 'For a sentinel that monitors several.' },
      seconds: { ...integer, minimum: 1, maximum: 60, default: 2, description: 'For the scan of the keys.' },
    },
  },
  response: {
    200: {
      ...shape({
        showsData: flag,
        findings: list(
          shape({ severity: text, code: text, facts: text, remedy: text }, { isCondition: flag }),
        ),
        gaps: list(text),
      }),
      additionalProperties: true,
    },
  },
}

/** @param serversOf throws a ProblemError for a name that it does not know */
export function diagnosisRoute(
  app: FastifyInstance,
  access: Access,
  serversOf: (master?: string) => Examinee[],
  verdictOn: (master?: string) => Promise<Verdict>,
  journalOf: (master?: string) => KeptJournal | undefined,
): void {
  // Equal requests share one examination.
  const running = new Map<string, Promise<Diagnosis>>()
  app.get<{ Querystring: { master?: string; seconds: number } }>(
    '/diagnosis',
    { config: STATE, schema: SCHEMA },
    async ({ headers, query }, reply) => {
      const servers = serversOf(query.master)
      const showsData = hasToken(access, headers.authorization)
      const scanMs = showsData ? query.seconds * 1000 : 0
      reply.header('cache-control', 'no-store')
      return running.getOrInsertComputed(
        [scanMs, query.master, ...servers.map(({ where }) => where)].join(),
        key =>
          examine(servers, { showsData, scanMs, patienceMs: PATIENCE_MS })
            .then(async examined => {
              const { problems, notes } = await verdictOn(query.master)
              const events = journalOf(query.master)?.journal.entries
              return diagnose(examined, Date.now(), [...problems, ...notes], events)
            })
            .finally(() => running.delete(key)),
      )
    },
  )
}
