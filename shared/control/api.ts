/**
 * The API of a process: Fastify with its own plugins. The JSON schemas of a route validate requests and
 * produce the OpenAPI document. It never listens itself: control.ts passes requests to it.
 */

import helmet from '@fastify/helmet'
import rateLimit from '@fastify/rate-limit'
import swagger from '@fastify/swagger'
import Fastify, { type FastifyInstance, type FastifyRequest, type RouteOptions } from 'fastify'
import { upperCase } from '../bytes/ascii.ts'
import { assert } from '../bytes/assert.ts'
import type { Log } from '../ports/log.ts'
import { type Access, type Refusal, refusal } from './access.ts'
import { dataRefusal, type Permissions } from './data-access.ts'
import { answerProblems, PROBLEM_TYPE, ProblemError, problemSchema, sendProblem } from './problem.ts'

declare module 'fastify' {
  interface FastifyContextConfig {
    /** What a route that reads shows: the state of the process, or data, for which users need permissions. */
    shows?: 'state' | Permissions
  }
}

/** The `config` of a route that shows no keys, arguments, clients or settings. */
export const STATE = { shows: 'state' } as const

/** Requests per minute from one address: a page sends up to four per second. */
const REQUESTS_PER_MINUTE = 1200
/** Actions per minute from one address. */
export const ACTIONS_PER_MINUTE = 30
/** The largest body that is accepted; all of ours are smaller. */
const BODY_BYTES = 16 * 1024

interface ApiOptions {
  log: Log
  access: Access
  title: string
  /** Holdfast's version. */
  version: string
  /** Adds the routes below /api/v1. */
  routes: (app: FastifyInstance) => void
  /** Adds everything else. */
  more?: (app: FastifyInstance) => Promise<void>
}

export async function createApi(options: ApiOptions): Promise<FastifyInstance> {
  const { log, access, title, version, routes, more } = options
  const app = Fastify({
    logger: false,
    bodyLimit: BODY_BYTES,
    ajv: { customOptions: { coerceTypes: true, removeAdditional: false } },
    schemaErrorFormatter: ([fault], part) => {
      const { instancePath, message, params } = fault!
      const surplus = params.additionalProperty === undefined ? '' : `: ${params.additionalProperty}`
      return new Error(`${part}${instancePath} ${message}${surplus}`)
    },
    frameworkErrors: (error, _request, reply) => {
      sendProblem(reply, error.statusCode ?? 400, error.message)
    },
  })
  app.addSchema(problemSchema)
  answerProblems(app, log)
  await app.register(helmet, {
    // After a restart the port may speak HTTP again, and browsers that had been told to use HTTPS would be
    // locked out.
    strictTransportSecurity: false,
    contentSecurityPolicy: {
      useDefaults: false,
      directives: {
        defaultSrc: ["'self'"],
        imgSrc: ["'self'", 'data:'],
        objectSrc: ["'none'"],
        baseUri: ["'none'"],
        formAction: ["'none'"],
        frameAncestors: ["'none'"],
      },
    },
  })
  await app.register(rateLimit, { max: REQUESTS_PER_MINUTE, timeWindow: 60_000 })
  // Here the router has decoded the path, and the rate limit has counted the request.
  app.addHook('preParsing', async (request, reply) => {
    const refused = refusalOf(access, request)
    if (typeof request.routeOptions.config.shows === 'object') reply.header('cache-control', 'no-store')
    if (refused === null) return
    if (refused.challenge !== undefined) reply.header('www-authenticate', refused.challenge)
    throw new ProblemError(refused.status, refused.detail)
  })
  await app.register(swagger, {
    openapi: {
      openapi: '3.1.0',
      info: { title, version },
      components: {
        securitySchemes: {
          token: { type: 'http', scheme: 'bearer' },
          user: { type: 'http', scheme: 'basic' },
        },
      },
      security: [{}, { token: [] }],
    },
    refResolver: {
      buildLocalReference: (schema, _uri, _fragment, at) => String(schema.$id ?? `schema-${at}`),
    },
  })
  await app.register(
    async api => {
      api.addHook('onRoute', describeAccess)
      api.addHook('onRoute', describeAnswers)
      api.get('/', { schema: { hide: true }, config: STATE }, async () => ({
        endpoints: summaries(app.swagger()),
      }))
      api.get('/openapi.json', { schema: { hide: true }, config: STATE }, async () => app.swagger())
      routes(api)
    },
    { prefix: '/api/v1' },
  )
  await more?.(app)
  await app.ready()
  return app
}

/** Null: the request is allowed. A response that goes on for long asks again. */
export function refusalOf(
  access: Access,
  { raw, method, url, routeOptions }: FastifyRequest,
): Refusal | null {
  const { shows } = routeOptions.config
  if (typeof shows === 'object') return dataRefusal(access, raw, shows)
  return refusal(access, method, url.split('?', 1)[0]!, raw.headers.authorization)
}

/** A route that reads must say what it shows, so that none is open by mistake. */
function describeAccess({ method, url, config, schema }: RouteOptions): void {
  if (method !== 'GET') return
  assert(config?.shows !== undefined, `GET ${url} does not say what it shows`)
  if (schema !== undefined && config?.shows !== 'state') schema.security = [{}, { token: [] }, { user: [] }]
}

/** Every route may answer with a problem, too. */
function describeAnswers({ schema }: RouteOptions): void {
  if (schema === undefined || schema.hide === true) return
  const good = Object.entries((schema.response ?? { 200: {} }) as Record<string, object>)
  schema.response = {
    ...Object.fromEntries(
      good.map(([status, answer]) => [
        status,
        { ...answer, 'x-response-description': 'What was asked for.' },
      ]),
    ),
    '4xx': {
      description: 'What is wrong with the request.',
      content: { [PROBLEM_TYPE]: { schema: { $ref: 'Problem#' } } },
    },
  }
}

/** What GET /api/v1/ answers: each route with its summary. */
function summaries({ paths = {} }: { paths?: object }): Record<string, string> {
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods as Record<string, { summary: string }>).map(([method, { summary }]) => [
      `${upperCase(method)} ${path}`,
      summary,
    ]),
  )
  return Object.fromEntries(routes)
}
