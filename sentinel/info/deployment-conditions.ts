/** The metric of the conditions that only an observer sees. A scrape asks no server anything. */
import { deploymentVerdict } from '../../shared/health/deployment.ts'
import { type Fields, parseInfo } from '../../shared/health/fields.ts'
import { OF_A_DEPLOYMENT } from '../../shared/health/observed-conditions.ts'
import { gauge, type InfoField, rows } from '../../shared/info/field.ts'
import type { Instance } from '../core/types.ts'
import { observe } from './health.ts'
import type { Subject } from './subject.ts'

/** The last INFO, while the server answers. */
export function infoOf({ command, info, sdown }: Instance): Fields | Error {
  return sdown || !command.connected || info === '' ? new Error('It does not answer.') : parseInfo(info)
}

export const DEPLOYMENT_CONDITIONS: InfoField<Subject> = rows({
  read: ({ sentinel }: Subject) =>
    [...sentinel.state.masters].flatMap(([name, master]) => {
      const sources = { where: `localhost:${sentinel.state.port}`, info: {}, now: sentinel.now(), infoOf }
      const { notes, problems } = deploymentVerdict(observe(sentinel.state, master, sources))
      const found = new Set([...problems, ...notes].map(({ code }) => code))
      return Object.keys(OF_A_DEPLOYMENT).map(code => ({ name, code, holds: found.has(code) }))
    }),
  labels: ({ name, code }) => ({ master_name: name, code }),
  metrics: [
    gauge(
      'holdfast_deployment_condition',
      '1 while this sentinel sees the condition in the deployment.',
      ({ holds }: { name: string; code: string; holds: boolean }) => Number(holds),
    ),
  ],
})
