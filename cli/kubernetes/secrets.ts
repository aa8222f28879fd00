/** A release's Secrets in the Kubernetes API. Roles name those that a pod may use. */
import { type Api, nullIfMissing } from './api.ts'
import { mirror } from './mirror.ts'

/** Under this name the API notes which fields the pods have written. */
const FIELD_MANAGER = 'holdfast'
const RETRY_MAX_MS = 5000
/** These put the manifests in place, and need their records. */
const INSTALLERS = /^(helm|argocd|kubectl-client-side-apply|kubectl-last-applied)/

interface FieldOwner {
  readonly manager: string
  readonly operation: string
}

export interface Secret {
  readonly name: string
  readonly version: string
  /** As text. */
  readonly data: Readonly<Record<string, string>>
  readonly owners?: readonly FieldOwner[] | undefined
}

interface SecretObject {
  readonly metadata: { name: string; resourceVersion: string; managedFields?: FieldOwner[] }
  readonly data?: Record<string, string>
}

function secretOf({ metadata, data = {} }: SecretObject): Secret {
  const texts = Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()])
  const { name, resourceVersion: version, managedFields: owners } = metadata
  return { name, version, data: Object.fromEntries(texts), owners }
}

function encoded(texts: readonly (readonly [string, string | null])[]): Record<string, string | null> {
  return Object.fromEntries(texts.map(([key, text]) => [key, text && Buffer.from(text).toString('base64')]))
}

export class Secrets {
  private readonly api: Pick<Api, 'ask' | 'watch'>
  private readonly path: string

  constructor(api: Pick<Api, 'ask' | 'watch'>, namespace: string) {
    this.api = api
    this.path = `/api/v1/namespaces/${namespace}/secrets`
  }

  /** Null if it does not exist. */
  async read(name: string): Promise<Secret | null> {
    const text = await this.api.ask('GET', `${this.path}/${name}`).catch(nullIfMissing)
    return text === null ? null : secretOf(JSON.parse(text))
  }

  /** Tells what it is now and after each change, for the life of the process. */
  follow(
    name: string,
    hear: (secret: Secret | null) => void,
    failed: (error: Error, isFirst: boolean) => void,
  ): void {
    const heard = ([object]: readonly SecretObject[]): void => hear(object ? secretOf(object) : null)
    void mirror(this.api, `${this.path}?fieldSelector=metadata.name%3D${name}`, RETRY_MAX_MS, {
      heard,
      failed,
    })
  }

  /** Sets these keys, or with null removes them. It fails with 409 if the Secret has changed since. */
  async patch(secret: Secret, changes: Readonly<Record<string, string | null>>): Promise<void> {
    const changed = Object.entries(changes).filter(([key, text]) => (secret.data[key] ?? null) !== text)
    if (changed.length === 0) return
    const patch = { metadata: { resourceVersion: secret.version }, data: encoded(changed) }
    await this.disown(await this.write('PATCH', secret.name, patch))
  }

  /** By a server-side apply, because a Role cannot limit a POST by name. */
  create(name: string, fields: { metadata: object; type?: string }, texts: Secret['data']): Promise<Secret> {
    const [metadata, data] = [{ ...fields.metadata, name }, encoded(Object.entries(texts))]
    return this.write('APPLY', name, { apiVersion: 'v1', kind: 'Secret', ...fields, metadata, data })
  }

  /**
   * Leaves the keys that a pod or a person has written without an owner. Otherwise a server-side apply of
   * other values, as by Helm 4, would fail with a conflict. Returns the Secret as it is then.
   */
  async disown(secret: Secret): Promise<Secret> {
    const { name, version: resourceVersion, owners = [] } = secret
    const managedFields = owners.filter(each => each.operation === 'Apply' || INSTALLERS.test(each.manager))
    if (managedFields.length === owners.length || managedFields.length === 0) return secret
    // If somebody has changed the Secret meanwhile, their list stays.
    return this.write('PATCH', name, { metadata: { resourceVersion, managedFields } }).catch(() => secret)
  }

  private async write(verb: string, name: string, body: object): Promise<Secret> {
    const path = `${this.path}/${name}?fieldManager=${FIELD_MANAGER}`
    return secretOf(JSON.parse(await this.api.ask(verb, path, body)))
  }
}
