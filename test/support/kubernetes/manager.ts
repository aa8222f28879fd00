/*
 * The manager's decisions, applied to the objects of a release named `holdfast` whose pods are always ready.
 * Nothing is started, so a rotation of the password and a move to shards are left out.
 */
import { bindingOf } from '../../../cli/kubernetes/manager/binding.ts'
import { firstState, pastOf } from '../../../cli/kubernetes/manager/first-state.ts'
import { nextState, refusalsOf } from '../../../cli/kubernetes/manager/next-state.ts'
import { Sources } from '../../../cli/kubernetes/manager/sources.ts'
import type { Wish } from '../../../cli/kubernetes/manager/wish.ts'
import type { ReleasePod } from '../../../cli/kubernetes/manager/workloads.ts'
import type { Secret } from '../../../cli/kubernetes/secrets.ts'
import { type Found, readState, type State } from '../../../cli/kubernetes/state/state.ts'
import { find, type Manifest } from './manifest.ts'

const ROUNDS_MAX = 8

const named = (objects: Manifest, kind: string, name: string) =>
  objects.find(each => each.kind === kind && each.metadata.name === name)

/** Null if there is no such Secret. */
export function textsOf(objects: Manifest, name: string): Record<string, string> | null {
  const secret = named(objects, 'Secret', name)
  const data = Object.entries(secret?.data ?? {})
  return secret
    ? Object.fromEntries(data.map(([key, text]) => [key, `${Buffer.from(text, 'base64')}`]))
    : null
}

/** Stands in for `Secrets`, and changes the objects. */
export function secretsIn(objects: Manifest) {
  return {
    async read(name: string): Promise<Secret | null> {
      const data = textsOf(objects, name)
      return data && { name, version: '', data }
    },
    async patch({ name }: Pick<Secret, 'name'>, changes: Record<string, string | null>): Promise<void> {
      const texts = Object.entries({ ...textsOf(objects, name), ...changes })
      const data = texts.flatMap(([key, text]) => (text ? [[key, Buffer.from(text).toString('base64')]] : []))
      find(objects, 'Secret', name).data = Object.fromEntries(data)
    },
  }
}

/** Null after an uninstallation. */
export function wishIn(objects: Manifest): Wish | null {
  return JSON.parse(named(objects, 'ConfigMap', 'holdfast-members')?.data?.wish ?? 'null')
}

export function stateIn(objects: Manifest): State | null {
  const text = textsOf(objects, 'holdfast-state')?.state
  return text ? readState(text, 'The Secret') : null
}

function podsOf(objects: Manifest): ReleasePod[] {
  return objects.flatMap(({ metadata: { name: group }, spec }) => {
    const component = spec?.template?.metadata.labels['app.kubernetes.io/component']
    return Array.from({ length: component ? spec.replicas : 0 }, (_, at) => {
      const name = `${group}-${at}`
      return {
        name,
        uid: crypto.randomUUID(),
        component,
        group,
        node: '',
        zone: '',
        isReady: true,
        isManaged: true,
      }
    })
  })
}

/** It outlives upgrades and uninstallations, as the volumes do. */
export class Manager {
  /** What the servers' volumes have; null while they are empty. */
  volume: Found | null = null
  /** What the last call has done, and what it has warned of. */
  said: string[] = []

  /** Fills the Secrets among the objects, and takes the state as far as it goes. */
  async settle(objects: Manifest): Promise<Manifest> {
    const wish = wishIn(objects)
    this.said = []
    if (wish === null) return objects
    await this.follow(wish.former ?? wish, objects)
    this.volume = stateIn(objects)
    return objects
  }

  private async follow(wish: Wish, objects: Manifest): Promise<void> {
    const secrets = secretsIn(objects)
    const sources = new Sources(secrets, 'holdfast', 'default')
    let state = stateIn(objects) ?? (await this.begin(wish, sources, objects))
    // Until a server has served, the state follows the values.
    if (state?.stage === 'new') state = firstState(wish, await sources.read(wish, state), null)
    if (state === null) return
    this.said.push(...refusalsOf(state, wish))
    for (let round = 0; round < ROUNDS_MAX && !this.said[0]?.includes('cannot change'); round++) {
      const workloads = { pods: podsOf(objects), rollout: null }
      const next = nextState(
        { ...state, stage: 'serving', awaitsRestore: undefined },
        wish,
        await sources.read(wish, state),
        workloads,
      )
      this.said.push(...next.steps)
      state = next.state
    }
    await secrets.patch({ name: 'holdfast-state' }, { state: JSON.stringify(state) })
    if (!wish.binding) return
    const metadata = { name: wish.binding, ownerReferences: [{}] }
    if (!textsOf(objects, wish.binding)) objects.push({ apiVersion: 'v1', kind: 'Secret', metadata })
    await secrets.patch(metadata, bindingOf(wish, state, named(objects, 'ConfigMap', wish.binding)?.data))
  }

  private async begin(wish: Wish, sources: Sources, objects: Manifest): Promise<State | null> {
    const servers = podsOf(objects).filter(({ component }) => component === 'server')
    const past = pastOf(wish, new Map(servers.map(({ name }) => [name, this.volume])), [], 0)
    if (typeof past === 'string') throw new Error(past)
    const wanted = await sources.read(wish, past.found)
    this.said.push(...wanted.problems)
    return firstState(wish, wanted, past.found)
  }
}

/** The objects of a new release once its manager has run. */
export function managed(objects: Manifest): Promise<Manifest> {
  return new Manager().settle(structuredClone(objects))
}
