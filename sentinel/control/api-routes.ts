/** The routes of a sentinel below /api/v1. */
import type { FastifyInstance } from 'fastify'
import { type Access, hasToken } from '../../shared/control/access.ts'
import { actionRoute } from '../../shared/control/action-route.ts'
import { byName, flag, integer, list, number, orNull, shape, text } from '../../shared/control/answers.ts'
import { STATE } from '../../shared/control/api.ts'
import { configView } from '../../shared/control/config-view.ts'
import { dataRefusal } from '../../shared/control/data-access.ts'
import { diagnosisRoute } from '../../shared/control/diagnosis-route.ts'
import type { EventLog, LoggedEvent } from '../../shared/control/event-log.ts'
import { eventRoutes } from '../../shared/control/event-routes.ts'
import type { InternalClient } from '../../shared/control/internal-client.ts'
import { journalRoute } from '../../shared/control/journal-route.ts'
import { ProblemError } from '../../shared/control/problem.ts'
import { seriesRoute } from '../../shared/control/series-route.ts'
import { verdictAnswer, WHOLE_VERDICT } from '../../shared/control/verdict-answer.ts'
import type { Master } from '../core/types.ts'
import type { Subject } from '../info/subject.ts'
import { sentinelTopology } from '../info/topology.ts'
import type { SentinelSampler } from './sampler.ts'

export interface SentinelApi {
  access: Access
  /** Returns the current state of the sentinel. */
  look: () => Subject
  /** Through which the control plane sends commands. */
  internalClient: InternalClient
  events: EventLog
  sampler: SentinelSampler
}

const NODE = { address: text, run_id: text, flags: list(text) }
const TOPOLOGY = shape({
  role: text,
  my_id: text,
  my_host: { ...text, description: 'announce-ip; empty: the address that it calls from.' },
  my_port: integer,
  current_epoch: integer,
  tilt: flag,
  masters: list(
    shape({
      name: text,
      ...NODE,
      status: { type: 'string', enum: ['ok', 'sdown', 'odown'] },
      quorum: integer,
      ckquorum: shape({ ok: flag, message: text }),
      config_epoch: integer,
      failover_state: text,
      silent_milliseconds: number,
      replicas: list(shape({ ...NODE, offset: integer, priority: integer, link_up: flag })),
      sentinels: list(shape(NODE)),
    }),
  ),
})

const SYNC_SET = shape({
  mode: text,
  state: { type: 'string', enum: ['serving', 'leaderless', 'halted', 'pending', 'forming'] },
  trouble: orNull(text),
  generation: integer,
  epoch: integer,
  members: list(shape({ address: text, state: text })),
  needed: integer,
  leader: orNull(text),
  confirmed_in: orNull(text),
  commit_offset: orNull(integer),
  lease_milliseconds: orNull(number),
  wait_milliseconds: orNull(number),
})

/** What a user needs for the configuration, and for the log, which shows settings and clients. */
const SETTINGS = { commands: ['sentinel|config'] }

/** The events that the page shows to everybody who sees the topology. */
function isAboutTopology({ text }: LoggedEvent): boolean {
  return /^[+-](?!set |script-)[a-z-]+ /.test(text)
}

/** The only master needs no name. */
function masterNamed({ sentinel }: Subject, name = ''): Master {
  const { masters } = sentinel.state
  const master = name === '' && masters.size === 1 ? [...masters.values()][0] : masters.get(name)
  if (master !== undefined) return master
  throw new ProblemError(
    404,
    `master must be one of those that are monitored: ${[...masters.keys()].join(', ')}`,
  )
}

export function sentinelRoutes(app: FastifyInstance, api: SentinelApi): void {
  const { look, access, internalClient, events, sampler } = api
  app.get(
    '/topology',
    {
      config: STATE,
      schema: {
        summary: 'The masters that are watched, with their replicas and sentinels.',
        tags: ['state'],
        response: { 200: TOPOLOGY },
      },
    },
    async () => sentinelTopology(look()),
  )
  seriesRoute(app, sampler)
  diagnosisRoute(
    app,
    access,
    name => sampler.examinees(masterNamed(look(), name)),
    async name => new Map(await sampler.verdicts(look)).get(masterNamed(look(), name).name)!,
    name => look().sentinel.journals.get(masterNamed(look(), name).name),
  )
  app.get(
    '/health',
    {
      config: STATE,
      schema: {
        summary: 'The verdict on each master and its servers, by name, with the problems of holdfast status.',
        tags: ['state'],
        response: { 200: byName(WHOLE_VERDICT) },
      },
    },
    async () =>
      Object.fromEntries((await sampler.verdicts(look)).map(([name, each]) => [name, verdictAnswer(each)])),
  )
  app.get(
    '/sync-sets',
    {
      config: STATE,
      schema: {
        summary: 'The masters that have quorum writes, by name, as their servers last reported.',
        tags: ['state'],
        response: { 200: byName(SYNC_SET) },
      },
    },
    async () =>
      Object.fromEntries(
        sampler
          .syncSets()
          .map(([name, { commitOffset, confirmedIn, leaseMs, waitMs, lostSince: _, ...set }]) => [
            name,
            {
              ...set,
              confirmed_in: confirmedIn,
              commit_offset: commitOffset,
              lease_milliseconds: leaseMs,
              wait_milliseconds: waitMs,
            },
          ]),
      ),
  )
  app.get(
    '/config',
    {
      config: { shows: SETTINGS },
      schema: {
        summary: 'The configuration, its secrets hidden.',
        tags: ['state'],
        response: { 200: byName(text) },
      },
    },
    async () => configView(look().sentinel.store),
  )
  journalRoute(app, ({ raw }, name) => {
    const master = masterNamed(look(), name)
    // An open sentinel must not show what its servers keep behind a password.
    const isGuarded =
      !master.authPass || access.users.passwordNeeded || hasToken(access, raw.headers.authorization)
    const showsData = isGuarded && dataRefusal(access, raw, { commands: ['sentinel|events'] }) === null
    return { kept: look().sentinel.journals.get(master.name), showsData }
  })
  eventRoutes(app, {
    events,
    access,
    config: STATE,
    visibleTo: ({ raw }) => (dataRefusal(access, raw, SETTINGS) === null ? () => true : isAboutTopology),
  })
  actionRoute(app, internalClient, {
    name: 'failover',
    summary: 'Has the primary hand over to the best replica, without loss (SENTINEL FAILOVER).',
    body: { required: ['master'], properties: { master: { type: 'string' } } },
    words: ({ master }: { master: string }) => ['SENTINEL', 'FAILOVER', master],
  })
}
