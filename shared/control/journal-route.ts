/** GET /journal, in both processes. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { ofFlushes } from '../health/diagnosis.ts'
import type { KeptJournal } from '../journal/recorder.ts'
import { flag, integer, list, shape, text } from './answers.ts'
import { STATE } from './api.ts'

const REFRESH_MS = 500

const ENTRY = shape({ id: text, at: text, kind: text, severity: text, node: text, text })

const SCHEMA = {
  summary: 'The journal, the oldest entry first. Without the right to data, only failovers and conditions.',
  tags: ['events'],
  querystring: {
    type: 'object',
    properties: {
      master: { ...text, description: 'For a sentinel that monitors several.' },
      limit: { ...integer, minimum: 1, default: 100, description: 'Only so many of the latest.' },
    },
  },
  response: {
    200: shape({
      enabled: flag,
      showsData: flag,
      entries: list({ ...ENTRY, additionalProperties: true }),
      findings: list(shape({ severity: text, code: text, facts: text, remedy: text })),
    }),
  },
}

export function journalRoute(
  app: FastifyInstance,
  find: (request: FastifyRequest, master?: string) => { kept: KeptJournal | undefined; showsData: boolean },
): void {
  app.get<{ Querystring: { master?: string; limit: number } }>(
    '/journal',
    { config: STATE, schema: SCHEMA },
    async (request, reply) => {
      const { kept, showsData } = find(request, request.query.master)
      const refreshed = kept && new Promise<void>(resolve => kept.refresh(resolve))
      await Promise.race([refreshed, sleep(REFRESH_MS, null, { ref: false })])
      const all = kept?.journal.entries ?? []
      // They name no client and no key.
      const findings = [...ofFlushes(all, Date.now())]
      const entries = all.filter(
        ({ kind, by }) => showsData || (by === undefined && (kind === 'failover' || kind === 'condition')),
      )
      reply.header('cache-control', 'no-store')
      return {
        enabled: kept !== undefined,
        showsData,
        entries: entries.slice(-request.query.limit),
        findings,
      }
    },
  )
}
