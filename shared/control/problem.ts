/** The form of all errors of the control plane: problem+json (RFC 9457). */
import { STATUS_CODES } from 'node:http'
import type { FastifyError, FastifyInstance, FastifyReply } from 'fastify'
import type { Log } from '../ports/log.ts'

export const PROBLEM_TYPE = 'application/problem+json'

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']

export interface Problem {
  type: 'about:blank'
  /** The status as text. */
  title: string
  status: number
  /** What is wrong with this request, and where. */
  detail: string
}

export const problemSchema = {
  $id: 'Problem',
  type: 'object',
  required: ['type', 'title', 'status', 'detail'],
  properties: {
    type: { type: 'string' },
    title: { type: 'string' },
    status: { type: 'integer' },
    detail: { type: 'string' },
  },
}

/** Thrown by a handler for a request that cannot be fulfilled. */
export class ProblemError extends Error {
  readonly statusCode: number

  constructor(statusCode: number, detail: string) {
    super(detail)
    this.statusCode = statusCode
  }
}

export function problem(status: number, detail: string): Problem {
  return { type: 'about:blank', title: STATUS_CODES[status] ?? 'Error', status, detail }
}

export function sendProblem(reply: FastifyReply, status: number, detail: string): FastifyReply {
  return reply.code(status).type(PROBLEM_TYPE).serializer(JSON.stringify).send(problem(status, detail))
}

/**
 * Replies to unknown paths, wrong methods and errors thrown by handlers; details of our own bugs go only to
 * the log.
 */
export function answerProblems(app: FastifyInstance, log: Log): void {
  app.setNotFoundHandler((request, reply) => {
    const { method, url } = request
    const path = url.split('?', 1)[0]!
    const allowed = METHODS.filter(each => app.hasRoute({ url: path, method: each }))
    if (allowed.length === 0) return sendProblem(reply, 404, `no ${method} ${url}`)
    reply.header('allow', allowed.join(', '))
    return sendProblem(reply, 405, `${method} is not for ${path}: use ${allowed[0]}`)
  })
  app.setErrorHandler((error: FastifyError, request, reply) => {
    const status = error.statusCode ?? 500
    if (status === 415) {
      const type = request.headers['content-type']
      return sendProblem(reply, status, `a body must be application/json, not ${type}`)
    }
    if (status < 500 || error instanceof ProblemError) return sendProblem(reply, status, error.message)
    log.warning(`Control plane: ${request.method} ${request.url} failed: ${error.message}`, { err: error })
    return sendProblem(reply, 500, 'internal error, see the log')
  })
}
