/**
 * The sentinel's control plane: routes from shared/control/, INFO fields from sentinel/info/, and the page.
 */
import { join } from 'node:path'
import type { TlsOptions } from 'node:tls'
import { PAGE_PATH } from '../../shared/control/access.ts'
import { type Control, createControl } from '../../shared/control/control.ts'
import type { Room } from '../../shared/control/room.ts'
import { scrape } from '../../shared/control/scrape.ts'
import type { Log } from '../../shared/ports/log.ts'
import { sentinelReadiness, sentinelServing } from '../info/readiness.ts'
import { SECTIONS } from '../info/sections.ts'
import { shortTopology } from '../info/topology.ts'
import type { SentinelApi } from './api-routes.ts'
import type { SentinelMetrics } from './metrics.ts'

interface SentinelControlOptions extends SentinelApi {
  log: Log
  metrics: SentinelMetrics
  room: Room
  secure?: TlsOptions | null
}

/** The files of the topology page. `make dist` makes them, also for a sentinel that runs from the sources. */
const DIST = import.meta.filename.endsWith('.ts') ? '../../dist' : '../..'
const PAGE_DIRECTORY = join(import.meta.dirname, DIST, 'sentinel/control/page/built')

/** Closing the control plane also stops the samplers. */
export function createSentinelControl(options: SentinelControlOptions): Control {
  const { log, look, access, metrics, sampler, room, secure = null } = options
  const control = createControl({
    log,
    access,
    page: 'The topology page: who is primary, how far replicas are behind, what happened.',
    // TILT is a precaution, not a failure: a restart would not help.
    health: () => ({ ok: true, status: look().sentinel.state.tilt ? 'tilt' : 'ok' }),
    readiness: () => sentinelReadiness(look().masters),
    serving: () => sentinelServing(look().masters),
    topology: () => shortTopology(look()),
    metrics: () => scrape(SECTIONS, look(), metrics.registry),
    api: async () => {
      const [{ createApi }, { sentinelRoutes }, { default: files }] = await Promise.all([
        import('../../shared/control/api.ts'),
        import('./api-routes.ts'),
        import('@fastify/static'),
      ])
      return createApi({
        log,
        access,
        title: 'Holdfast sentinel',
        version: look().process.version,
        routes: app => sentinelRoutes(app, options),
        more: async app => {
          await app.register(files, { root: PAGE_DIRECTORY, prefix: PAGE_PATH })
        },
      })
    },
    secure,
    room,
  })
  const close = async () => {
    metrics.close()
    sampler.close()
    await control.close()
  }
  return { ...control, close }
}
