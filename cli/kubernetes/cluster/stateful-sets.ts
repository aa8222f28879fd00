/** The StatefulSets of a cluster's shards, in the Kubernetes API. */
import { Mistake } from '../../core/errors/mistake.ts'
import type { Api } from '../api.ts'

/** On the first shard: how many the release wants. */
const SHARDS = 'holdfast.io/shards'

export interface ShardSet {
  readonly name: string
  readonly uid: string
  readonly number: number
  readonly size: number
  /** How many of its pods are to vote, if the others are only there until the sync set has shrunk. */
  readonly voters?: number | undefined
}

export interface Release {
  /** The number of shards that are to have slots; null until the first shard exists. */
  readonly shards: number | null
  /** By number. */
  readonly sets: readonly ShardSet[]
}

interface Listed {
  readonly metadata: { name: string; uid: string; annotations?: Record<string, string> }
  readonly spec: { replicas: number }
}

export class StatefulSets {
  private readonly api: Api
  private readonly path: string
  private readonly fullname: string

  constructor(api: Api, namespace: string, fullname: string) {
    this.api = api
    this.path = `/apis/apps/v1/namespaces/${namespace}/statefulsets`
    this.fullname = fullname
  }

  async read(): Promise<Release> {
    const text = await this.ask('GET', '?labelSelector=app.kubernetes.io%2Fcomponent%3Dserver')
    const { items } = JSON.parse(text) as { items: Listed[] }
    const prefix = `${this.fullname}-shard-`
    const sets = items.flatMap(({ metadata: { name, uid }, spec }): ShardSet[] => {
      const number = name.slice(prefix.length)
      if (!name.startsWith(prefix) || !/^\d+$/.test(number)) return []
      return [{ name, uid, number: Number(number), size: spec.replicas }]
    })
    const first = items.find(({ metadata }) => metadata.name === `${prefix}0`)
    return {
      shards: Number(first?.metadata.annotations?.[SHARDS]) || null,
      sets: sets.sort((a, b) => a.number - b.number),
    }
  }

  /** Fails if the shard has been made anew since it was read. */
  async delete({ name, uid }: Pick<ShardSet, 'name' | 'uid'>): Promise<void> {
    await this.ask('DELETE', `/${name}`, { preconditions: { uid } })
  }

  private ask(method: string, rest: string, body?: object): Promise<string> {
    return this.api.ask(method, this.path + rest, body).catch((error: Error) => {
      throw new Mistake(`The Kubernetes API has failed ${method} ${this.path}${rest}: ${error.message}`)
    })
  }
}
