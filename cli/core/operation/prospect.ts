/** Puts what a survey has found before the verdict on the state after a job (shared/health/prospect.ts). */

import type { Fields } from '../../../shared/health/fields.ts'
import type { Heard } from '../../../shared/health/observation.ts'
import type { Problem } from '../../../shared/health/verdict.ts'
import { type Info, readInfo } from '../connect/info.ts'
import { failureOf, type Member, type Server } from '../deployment/model.ts'
import { attempt } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import type { Operation } from './operation.ts'
import { until } from './patience.ts'

const MEASUREMENT = { waitMs: 1000, pollMs: 20, strict: true }

/**
 * With their present conditions. A server measures its disk every few seconds, too seldom for a step that
 * cannot be taken back, and also after INFO HEALTH. One that does not answer in time keeps what it has said.
 */
export function examined<S extends Server>(op: Operation, servers: readonly S[]): Promise<S[]> {
  const examine = async (server: S): Promise<S> => {
    if (server.info === null || server.info.diskChecks === null) return server
    let checks: number | null = null
    const measured = async (): Promise<Info | string> => {
      const health = await (await op.connections.session(server)).info('health')
      checks ??= health.diskChecks
      return health.diskChecks === checks ? 'the disk is not measured' : health
    }
    const health = await attempt(until(measured, MEASUREMENT))
    if (health instanceof Mistake) return server
    const rest = Object.entries(server.info.raw).filter(([name]) => !name.startsWith('health_'))
    const answer = { ...Object.fromEntries(rest), ...health.raw }
    return { ...server, answer, info: readInfo(answer) }
  }
  return Promise.all(servers.map(examine))
}

export function heardOf(member: Member, takesPart: boolean): Heard<Fields> {
  const { where, info, row } = member
  const absence = failureOf(member) ?? new Error(`${where} would take no part.`)
  return { where, answer: takesPart ? (row ?? info?.raw ?? {}) : absence }
}

/** As the reason of a Refusal. */
export function harmText({ message }: Problem): string {
  return `the result would be critical: ${message.replace(/\.$/, '')}`
}
