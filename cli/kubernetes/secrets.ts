/** A release's Secrets in the Kubernetes API. Roles name them, so a pod can patch them but create none. */
import { type Api, nullIfMissing } from './api.ts'
import { mirror } from './mirror.ts'

/** Under this name the API notes which fields the pods have written. */
const FIELD_MANAGER = 'holdfast'
const RETRY_MAX_MS = 5000

export interface Secret {
  readonly name: string
  readonly version: string
  /** As text. */
  readonly data: Readonly<Record<string, string>>
}

interface SecretObject {
  readonly metadata: { name: string; resourceVersion: string; managedFields?: { manager: string }[] }
  readonly data?: Record<string, string>
}

function secretOf({ metadata, data = {} }: SecretObject): Secret {
  const texts = Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()])
  return { name: metadata.name, version: metadata.resourceVersion, data: Object.fromEntries(texts) }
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

  /**
   * Sets these keys, or with null removes them. It fails with 409 if the Secret has changed since it was
   * read. The keys are left without an owner, or a server-side apply of other values would be a conflict.
   */
  async patch(secret: Secret, changes: Readonly<Record<string, string | null>>): Promise<void> {
    const changed = Object.entries(changes).filter(([key, text]) => (secret.data[key] ?? null) !== text)
    if (changed.length === 0) return
    const path = `${this.path}/${secret.name}?fieldManager=${FIELD_MANAGER}`
    const data = changed.map(([key, text]) => [key, text && Buffer.from(text).toString('base64')])
    const patch = { metadata: { resourceVersion: secret.version }, data: Object.fromEntries(data) }
    const { metadata }: SecretObject = JSON.parse(await this.api.ask('PATCH', path, patch))
    const managedFields = metadata.managedFields?.filter(({ manager }) => manager !== FIELD_MANAGER)
    // If somebody has changed the Secret meanwhile, their list stays.
    await this.api
      .ask('PATCH', path, { metadata: { resourceVersion: metadata.resourceVersion, managedFields } })
      .catch(() => {})
  }
}
