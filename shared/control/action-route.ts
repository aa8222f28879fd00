/** POST /actions/...: runs a command that changes something, as a client would. */
import type { FastifyInstance } from 'fastify'
import { formatAddress } from '../io/net/bind-address.ts'
import { ACTIONS_PER_MINUTE } from './api.ts'
import { runCommand } from './console.ts'
import type { InternalClient } from './internal-client.ts'

export interface Action<Body> {
  name: string
  summary: string
  /** The schema of the body, besides that it is an object without other properties. */
  body?: object
  words: (given: Body) => string[]
  /** For a command that another process is to run. */
  send?: (words: string[], given: Body, from: string) => Promise<unknown>
}

export function actionRoute<Body>(
  app: FastifyInstance,
  internalClient: InternalClient,
  action: Action<Body>,
): void {
  const { name, summary, body = {}, words, send } = action
  app.post(
    `/actions/${name}`,
    {
      schema: {
        summary,
        tags: ['actions'],
        security: [{ token: [] }],
        body: { type: 'object', additionalProperties: false, ...body },
        response: { 202: { type: 'object', properties: { answer: { type: 'string' } } } },
      },
      config: { rateLimit: { max: ACTIONS_PER_MINUTE, timeWindow: 60_000 } },
      // A request without a body is treated as one with an empty object.
      preValidation: async request => {
        request.body ??= {}
      },
    },
    async (request, reply) => {
      const given = request.body as Body
      const from = formatAddress(request.socket.remoteAddress, request.socket.remotePort)
      const answer = await (send?.(words(given), given, from) ??
        runCommand(transport => internalClient(transport, from), ...words(given)))
      return reply.code(202).send({ answer: String(answer) })
    },
  )
}
