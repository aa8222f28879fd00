/**
 * The Secrets that belong to the release. One that was deleted is made again, and then filled like one that
 * was wiped. The binding Secret is in no manifest, and exists only whole: so Kubernetes holds back a pod that
 * uses it in any way, and no sync takes the URL away.
 */
import { type Api, nullIfMissing } from '../api.ts'
import { type Secret, Secrets } from '../secrets.ts'
import type { State } from '../state/state.ts'
import { bindingOf } from './binding.ts'
import { Lasting } from './lasting.ts'
import type { Wish } from './wish.ts'

/** An uninstallation deletes the manager's rights within this time. */
const MISSING_MS = 2000

export class OwnSecrets extends Secrets {
  private readonly env: NodeJS.ProcessEnv
  private readonly reader: Pick<Api, 'ask'>
  private readonly tell: (text: string) => Promise<void>
  private readonly missing = new Lasting()
  private own: readonly string[] = []

  constructor(env: NodeJS.ProcessEnv, api: Api, tell: (text: string) => Promise<void>) {
    super(api, env.POD_NAMESPACE!)
    this.env = env
    this.reader = api
    this.tell = tell
  }

  follows({ auth, bus, tls }: Wish): void {
    const sources = [auth, bus, tls.isOn ? tls : null]
    this.own = [this.env.HOLDFAST_STATE!, ...sources.flatMap(each => (each?.isOwn ? each.secret : []))]
  }

  override async read(name: string): Promise<Secret | null> {
    const secret = await super.read(name)
    if (!this.own.includes(name)) return secret
    if (!this.missing.has(name, secret === null, MISSING_MS)) return secret && this.disown(secret)
    const made = await this.create(name, { metadata: await this.metadata() }, {})
    await this.tell(`The Secret ${name} was missing, and is made again with what the release has.`)
    return made
  }

  /** Returns whether the release has its binding Secret, or needs none. */
  async bind(wish: Wish, state: State, isComplete: boolean): Promise<boolean> {
    const { binding: name } = wish
    if (name === '') return true
    const [secret, given] = await Promise.all([super.read(name), wish.objects ? this.configMap(name) : null])
    const texts = bindingOf(wish, state, given?.data)
    if (secret !== null) await this.patch(await this.disown(secret), texts)
    if (secret !== null || given === null || !isComplete) return secret !== null
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid: given.metadata.uid }]
    // An upgrade must not delete it, if an earlier manifest had it.
    const metadata = { ...(await this.metadata({ 'helm.sh/resource-policy': 'keep' })), ownerReferences }
    const data = Object.fromEntries(
      Object.entries(texts).flatMap(([key, text]) => (text ? [[key, text]] : [])),
    )
    await this.create(name, { metadata, type: 'servicebinding.io/redis' }, data)
    await this.tell(`The Secret ${name} is made, so applications can start.`)
    return true
  }

  /** By which helm and selectors know it. It never changes, so it conflicts with no later manifest. */
  private async metadata(more: Readonly<Record<string, string>> = {}): Promise<object> {
    const { labels, annotations } = (await this.configMap(this.env.HOLDFAST_ROSTER!))!.metadata
    const pick = (all: object | undefined, keys: RegExp): object =>
      Object.fromEntries(Object.entries(all ?? {}).filter(([key]) => keys.test(key)))
    const notes = { ...pick(annotations, /^meta\.helm\.sh\//), ...more }
    return {
      labels: pick(labels, /^app\.kubernetes\.io\/(name|instance|managed-by)$/),
      // Who applies an empty map owns it, and helm could then add nothing to it.
      ...(Object.keys(notes).length > 0 && { annotations: notes }),
    }
  }

  private async configMap(name: string): Promise<ConfigMap | null> {
    const path = `/api/v1/namespaces/${this.env.POD_NAMESPACE}/configmaps/${name}`
    return this.reader.ask('GET', path).then(JSON.parse, nullIfMissing)
  }
}

interface ConfigMap {
  readonly metadata: { uid: string; labels?: object; annotations?: object }
  readonly data: Readonly<Record<string, string>>
}
