/** The routes of a server below /api/v1. */
import { setImmediate as nextRound } from 'node:timers/promises'
import type { ConnectionOptions } from 'node:tls'
import type { FastifyContextConfig, FastifyInstance } from 'fastify'
import type { Access } from '../../shared/control/access.ts'
import { actionRoute } from '../../shared/control/action-route.ts'
import {
  byName,
  flag,
  integer,
  list,
  number,
  object,
  orNull,
  shape,
  text,
  time,
} from '../../shared/control/answers.ts'
import { STATE } from '../../shared/control/api.ts'
import { configView } from '../../shared/control/config-view.ts'
import { dataRefusal } from '../../shared/control/data-access.ts'
import type { EventLog } from '../../shared/control/event-log.ts'
import { eventRoutes } from '../../shared/control/event-routes.ts'
import type { InternalClient } from '../../shared/control/internal-client.ts'
import { journalRoute } from '../../shared/control/journal-route.ts'
import { ProblemError } from '../../shared/control/problem.ts'
import { VERDICT, verdictAnswer } from '../../shared/control/verdict-answer.ts'
import { ownVerdict } from '../../shared/health/verdict.ts'
import { type BigKey, BigKeysWalk } from '../info/big-keys.ts'
import { PERSISTENCE } from '../info/persistence.ts'
import { QUORUM } from '../info/quorum.ts'
import { REPLICATION } from '../info/replication.ts'
import type { Subject } from '../info/subject.ts'
import { serverTopology } from '../info/topology.ts'
import { clientViews, hotKeysView, infoValues, latencyView, slowLogView, utf8 } from '../info/views.ts'
import type { KnownSentinel } from '../replication/known-sentinels.ts'
import type { ClusterEvents } from './cluster-events.ts'
import { peerRoutes } from './cluster-peers.ts'
import { clusterEventsRoute, clusterRoute } from './cluster-route.ts'

export interface ServerApi {
  access: Access
  /** Returns the current state of the server. */
  look: () => Subject
  /** Through which the control plane sends commands. */
  internalClient: InternalClient
  events: EventLog
  /** Returns the sentinels that watch this server. */
  sentinels: () => KnownSentinel[]
  /** Null outside a cluster. */
  clusterEvents: ClusterEvents | null
  /** Returns the current options for TLS with other servers; null: without TLS. */
  peerTls: () => ConnectionOptions | null
}

const TOPOLOGY = shape({
  role: { type: 'string', enum: ['master', 'slave'] },
  run_id: text,
  replid: text,
  offset: integer,
  master: orNull(
    shape({
      host: text,
      port: integer,
      link_up: flag,
      sync_in_progress: flag,
      last_io_seconds_ago: number,
      offset: integer,
    }),
  ),
  replicas: list(
    shape({
      ip: text,
      port: integer,
      state: text,
      offset: integer,
      lag_seconds: number,
      lag_bytes: integer,
    }),
  ),
})

const SLOW_CALL = shape({
  id: integer,
  at: time,
  microseconds: integer,
  command: list(text),
  client: text,
  client_name: text,
})

const LATENCY = shape({
  threshold_milliseconds: number,
  spikes: list(
    shape({
      event: text,
      max_milliseconds: number,
      samples: list(shape({ at: time, milliseconds: number })),
    }),
  ),
  commands: list(shape({ command: text, calls: integer, percentiles_microseconds: byName(number) })),
})

const BIG_KEYS = shape({
  complete: { ...flag, description: 'Whether the walk met all keys in time.' },
  scanned: integer,
  keys: list(shape({ db: integer, key: text, type: text, bytes: integer })),
})

/** The `config` of a route that shows what these commands show. */
const like = (...commands: string[]): FastifyContextConfig => ({ shows: { commands } })

export function serverRoutes(app: FastifyInstance, api: ServerApi): void {
  const { look, access, internalClient, events, sentinels } = api
  const view = (
    url: string,
    config: FastifyContextConfig,
    summary: string,
    answer: object,
    read: (subject: Subject) => unknown,
  ): void => {
    app.get(url, { config, schema: { summary, tags: ['state'], response: { 200: answer } } }, async () =>
      read(look()),
    )
  }
  view('/topology', STATE, 'The role, the primary, the replicas and their lag.', TOPOLOGY, serverTopology)
  view('/health', STATE, 'The conditions of this server.', VERDICT, s => verdictAnswer(ownVerdict(s.checkup)))
  view('/replication', STATE, 'The fields of INFO replication.', object, s => infoValues(REPLICATION, s))
  view('/quorum', STATE, 'The fields of INFO quorum.', object, s => infoValues(QUORUM, s))
  view('/persistence', STATE, 'The fields of INFO persistence.', object, s => infoValues(PERSISTENCE, s))
  view('/latency', STATE, 'Spikes of the latency monitor; percentiles of commands.', LATENCY, latencyView)
  view(
    '/hot-keys',
    like('hotkeys|get'),
    'What HOTKEYS START has counted; null while it has not been asked to.',
    orNull(object),
    hotKeysView,
  )
  view('/config', like('config|get'), 'The configuration, its secrets hidden.', byName(text), s =>
    configView(s.server.store),
  )
  const first = (
    url: string,
    config: FastifyContextConfig,
    summary: string,
    answer: object,
    read: typeof clientViews | typeof slowLogView,
  ) => {
    const querystring = { type: 'object', properties: { limit: count(1000, 10_000) } }
    app.get<{ Querystring: { limit: number } }>(
      url,
      { config, schema: { summary, tags: ['state'], querystring, response: { 200: list(answer) } } },
      async request => read(look(), request.query.limit),
    )
  }
  first('/clients', like('client|list'), 'Connections, with the fields of CLIENT LIST.', object, clientViews)
  first('/slowlog', like('slowlog|get'), 'The slow log, the newest first.', SLOW_CALL, slowLogView)
  bigKeysRoute(app, look)
  const { cluster, proxyViews } = look().context.node
  if (cluster !== null) {
    clusterRoute(app, cluster, look)
    clusterEventsRoute(app, api.clusterEvents!)
    const { journal, store } = look().server
    const proxies = proxyViews!.roll
    peerRoutes(app, { access, cluster, proxies, store, journal, internalClient, secure: api.peerTls })
  }
  journalRoute(app, ({ raw }) => ({
    kept: look().server.journal?.kept,
    showsData: dataRefusal(access, raw, { commands: ['deployment|events'] }) === null,
  }))
  // The log can quote any request, and whatever a script writes to it.
  eventRoutes(app, { events, access, config: like('monitor') })
  actionRoutes(app, internalClient, sentinels)
}

const count = (usual: number, maximum: number) => ({ type: 'integer', minimum: 1, maximum, default: usual })

/** The serving thread works on a walk for this many ms before it returns to its clients. */
const SLICE_MS = 0.3

function bigKeysRoute(app: FastifyInstance, look: () => Subject): void {
  let walking = false
  app.get<{ Querystring: { count: number; seconds: number } }>(
    '/big-keys',
    {
      config: { shows: { commands: ['scan', 'memory|usage'], allKeys: true } },
      schema: {
        summary: 'The keys that take the most memory, of those that a walk over all keys meets in time.',
        tags: ['state'],
        querystring: { type: 'object', properties: { count: count(20, 1000), seconds: count(5, 60) } },
        response: { 200: BIG_KEYS },
      },
    },
    async request => {
      if (walking) throw new ProblemError(409, 'another walk over all keys is under way')
      walking = true
      try {
        const { server } = look()
        const walk = new BigKeysWalk(server, request.query.count)
        const until = performance.now() + request.query.seconds * 1000
        while (!walk.done && performance.now() < until && !request.socket.destroyed) {
          for (const pause = performance.now() + SLICE_MS; !walk.done && performance.now() < pause;)
            walk.step()
          await nextRound()
        }
        const keys = walk.found.map((each: BigKey) => ({ ...each, key: utf8(each.key) }))
        return { complete: walk.done, scanned: walk.scanned, keys }
      } finally {
        walking = false
      }
    },
  )
}

function actionRoutes(
  app: FastifyInstance,
  internalClient: InternalClient,
  sentinels: ServerApi['sentinels'],
): void {
  actionRoute(app, internalClient, {
    name: 'save',
    summary: 'Saves the data set in the background (BGSAVE).',
    words: () => ['BGSAVE'],
  })
  actionRoute(app, internalClient, {
    name: 'rewrite',
    summary: 'Rewrites the append only file (BGREWRITEAOF).',
    words: () => ['BGREWRITEAOF'],
  })
  actionRoute(app, internalClient, {
    name: 'failover',
    summary: 'Without sentinels: hands the role of primary to the named or the furthest replica (FAILOVER).',
    body: {
      properties: {
        to: {
          type: 'object',
          additionalProperties: false,
          required: ['host', 'port'],
          properties: { host: text, port: { type: 'integer', minimum: 1, maximum: 65535 } },
        },
        timeout_milliseconds: { type: 'integer', minimum: 1 },
      },
    },
    words: ({ to, timeout_milliseconds: timeout }: FailoverBody) => {
      refuseIfWatched(sentinels())
      return [
        'FAILOVER',
        ...(to === undefined ? [] : ['TO', to.host, String(to.port)]),
        ...(timeout === undefined ? [] : ['TIMEOUT', String(timeout)]),
      ]
    },
  })
}

/** After a FAILOVER that they did not order, sentinels would go on sending clients to the old primary. */
function refuseIfWatched([sentinel]: KnownSentinel[]): void {
  if (sentinel === undefined) return
  const body = JSON.stringify({ master: sentinel.masterName })
  throw new ProblemError(
    409,
    `sentinels watch this server: POST /api/v1/actions/failover with ${body} to the control port of a ` +
      `sentinel, such as the one on ${sentinel.host}`,
  )
}

interface FailoverBody {
  to?: { host: string; port: number }
  timeout_milliseconds?: number
}
