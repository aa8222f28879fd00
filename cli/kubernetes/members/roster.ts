/**
 * The ConfigMap that lists the pods of a release, and has the mark that it was founded. The mark outlasts all
 * volumes and goes with the release, so it tells a new release from one that has lost its data.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { Mistake } from '../../core/errors/mistake.ts'
import { Api } from '../api.ts'
import { required } from '../pod.ts'

const FOUNDED = 'holdfast.io/founded'
/** Between two readings, where no watch tells of a change. */
const POLL_MS = 5000

export interface Reading {
  /** `unknown`: Compose has no mark. `needless`: without volumes, a release may always begin anew. */
  readonly mark: 'set' | 'unset' | 'unknown' | 'needless'
  /** Null without a ConfigMap. */
  readonly data: Readonly<Record<string, string>> | null
  /** Resolves when it is worth reading again. */
  outdated(): Promise<unknown>
}

export class Roster {
  private readonly api: Api | null
  private readonly name: string
  private readonly namespace: string
  private readonly path: string
  private readonly isEphemeral: boolean

  constructor(env: NodeJS.ProcessEnv) {
    this.name = env.HOLDFAST_ROSTER ?? ''
    this.api = this.name === '' ? null : new Api(env)
    this.namespace = required(env, 'POD_NAMESPACE')
    this.path = `/api/v1/namespaces/${this.namespace}/configmaps`
    this.isEphemeral = env.HOLDFAST_EPHEMERAL === 'yes'
  }

  /** The command that removes the mark. */
  get unmarking(): string {
    return `kubectl annotate --namespace ${this.namespace} configmap ${this.name} ${FOUNDED}-`
  }

  /** Follows a sentence that says which volumes are empty. */
  get remedy(): string {
    return `If the data is lost for good, begin empty with: ${this.unmarking}`
  }

  /** Rejects if the API fails: that must not pass for a new release. */
  async read(): Promise<Reading> {
    const { api, name, isEphemeral } = this
    const path = `${this.path}?fieldSelector=metadata.name%3D${name}`
    const text = await api?.ask('GET', path).catch((error: Error) => {
      throw new Mistake(`${name} cannot be read: ${error.message}`)
    })
    if (text === undefined) {
      const outdated = (): Promise<void> => sleep(POLL_MS, undefined, { ref: false })
      return { mark: isEphemeral ? 'needless' : 'unknown', data: null, outdated }
    }
    const { items, metadata } = JSON.parse(text)
    if (items.length === 0) throw new Mistake(`There is no ConfigMap ${name}.`)
    return {
      mark: isEphemeral ? 'needless' : items[0].metadata.annotations?.[FOUNDED] ? 'set' : 'unset',
      data: items[0].data ?? {},
      outdated: () => new Promise(end => void api!.watch(path, metadata.resourceVersion, end).then(end, end)),
    }
  }

  async setMark(): Promise<void> {
    const annotations = { [FOUNDED]: new Date().toISOString() }
    await this.api!.ask('PATCH', `${this.path}/${this.name}`, { metadata: { annotations } }).catch(
      (error: Error) => {
        throw new Mistake(`${this.name} cannot be marked: ${error.message}`)
      },
    )
  }
}
