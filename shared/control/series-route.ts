/** GET /series: the points of the topology page's plots. */
import type { FastifyInstance } from 'fastify'
import { byName, list, number, shape } from './answers.ts'
import { STATE } from './api.ts'
import type { Sampler } from './sampler.ts'

const points = list(list(number))

export function seriesRoute(app: FastifyInstance, sampler: Sampler): void {
  app.get<{ Querystring: { since: number } }>(
    '/series',
    {
      config: STATE,
      schema: {
        summary: 'Load, lag, memory and latency of the servers in the last 15 minutes, by host:port.',
        description:
          'load: [Unix ms, commands a second, clients, bytes of memory, keys, ' +
          'and for a primary with backups their age in seconds]; ' +
          'lag: [Unix ms, bytes, seconds]; memory: [Unix ms, bytes that count against maxmemory, ' +
          'maxmemory]; latency: [Unix ms, microseconds].',
        tags: ['state'],
        querystring: {
          type: 'object',
          properties: { since: { type: 'integer', minimum: 0, default: 0, description: 'Unix ms.' } },
        },
        response: { 200: byName(shape({ load: points, lag: points, memory: points, latency: points })) },
      },
    },
    async request => sampler.series(request.query.since),
  )
}
