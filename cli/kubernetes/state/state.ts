/**
 * What is in force in a release: its modes, its logins and its transport. The values and the user's Secrets
 * say what is wanted, the manager moves the state there step by step, and all pods run by the state. So pods
 * that start at different times of a change can always reach each other.
 *
 * It is the key `state` of a Secret that the chart renders without data. The chart reads some of its fields.
 */
import {
  anyString,
  assumed,
  flag,
  type Infer,
  listOf,
  oneOf,
  optional,
  orNull,
  parsed,
  port,
  record,
  type Schema,
} from '../../../shared/replication/schema.ts'

export const STATE_KEY = 'state'
/** Before the name of a server's pod: the key under which that pod says what its volume has. */
export const VOLUME_KEY = 'volume.'
/**
 * It rises only with a change that a reader of this format must not overlook: a new field is `optional`, and
 * the manager keeps the fields that it does not know. The chart's `holdfast.guardState` has the number too.
 */
export const FORMAT = 1

const SHARDED = 'cluster.enabled'

const amount: Schema<number> = assumed(Number.isFinite)
const strings = listOf(anyString)
const byName = <Value>(schema: Schema<Value>): Schema<Readonly<Record<string, Value>>> =>
  assumed(value => record({})(value) && Object.values(value).every(schema))

/** With `prepare` the servers share their settings, but the pods log in as `default`. Only 0.7.0 chose it. */
const sharing = oneOf(['yes', 'prepare', 'no'])

const modes = record({
  /** As the directive takes it. */
  quorumWrites: oneOf<string>(['no', 'optional', 'receipt', 'durable', 'fsync']),
  /** In a state, `sharing` is what counts. */
  sharedConfig: sharing,
  proxy: flag,
})

/** In PEM format. */
const certificate = record({ ca: anyString, cert: anyString, key: anyString })

const found = record({
  /** The proxies leave no trace in the configuration of a server. */
  modes: record({ ...modes.fields, proxy: optional(flag) }),
  /** Bytes; 0 for no bound. */
  maxmemory: amount,
  /** These three are '' if there is none. */
  password: anyString,
  controlToken: anyString,
  busSecret: anyString,
  /** See `nodeSecretOf`. A release that began with 0.7.0 has none. */
  nodeSeed: optional(anyString),
  /** Whether the pods open their links with `encrypt-links`. Those of 0.7.0 accept none. */
  encryptsLinks: optional(flag),
  hasTls: flag,
  /** It is there before TLS is switched on, and until it is off. */
  certificate: orNull(certificate),
})

const growth = record({
  /** The applications are judged, so the pods of the shards may start. */
  isAdmitted: flag,
  /** It cannot be dropped any more. */
  isSwitched: optional(flag),
  /** A digest of the wish for which it is refused. */
  refused: optional(anyString),
  /** Once it is dropped: the volume claims that were made for it. */
  claims: optional(strings),
})

/** The Service of the cluster, and the directives with which a proxy finds it. */
const grown = record({ service: anyString, proxy: byName(anyString) })

const state = record({
  ...found.fields,
  /** A state without it has format 1. */
  format: optional(oneOf([FORMAT])),
  /** Wall-clock ms. It orders the copies while the API does not answer. */
  writtenAt: amount,
  /**
   * `new`: no server has served, and the volumes were empty, so the whole state follows the values at once.
   * `idle`: the same with volumes that have data, whose modes stay. `serving`: a change takes steps.
   */
  stage: oneOf(['new', 'idle', 'serving']),
  /** Values that a release cannot change, by their paths. */
  fixed: byName(assumed<unknown>()),
  /** What the release is to have, and so what `auto` stands for. */
  modes,
  /** The modes of helm's last revisions, to which a rollback returns. */
  revisions: byName(modes),
  /** Whether the manifests were only rendered, so that helm does not know the release. */
  isRendered: optional(flag),
  /** Whether the servers share their settings. It stays as it is once the release serves. */
  sharing,
  /** Whether the URL leads to the proxies. */
  usesProxy: flag,
  /** Their Service, if the release is to have them. */
  proxyService: orNull(record({ host: anyString, port })),
  /** The least `maxmemory` and memory limit that the data needs, in bytes. */
  needs: record({ maxmemory: amount, limit: amount }),
  /** Whether the values give less than that, so that servers run with a higher `maxmemory` than theirs. */
  lacksMemory: optional(flag),
  /**
   * Null except during a rotation. The pods log in with `password`, and take all of these, the oldest first.
   * `since` is when the last became the one in use, in wall-clock ms.
   */
  rotation: orNull(record({ passwords: strings, since: orNull(amount) })),
  /** A digest of the Secrets that pods read only at their start. */
  inputs: anyString,
  /** Whether the manager has scaled the servers above the values, to keep a majority. */
  isScaledUp: flag,
  /** For the control ports while the Secret has no usable certificate, so that no pod has to wait for it. */
  standIn: optional(certificate),
  /** The release is to be filled from a backup, and no pod is ready until that has ended. */
  awaitsRestore: optional(flag),
  /** The values that rendered manifests may not leave out, because the release has them. */
  guarded: optional(strings),
  /** A move to shards that has not ended (manager/growth.ts). */
  growth: optional(growth),
  /** After the move, for the pods that still have the values of the mode with sentinels. */
  grown: optional(grown),
  /** The UIDs of pods that must be replaced. */
  outdated: strings,
  /** The nodes and zones in which pods of the release have run, the latest last. */
  places: record({ node: strings, zone: strings }),
})

export type Modes = Infer<typeof modes>
export type Certificate = Infer<typeof certificate>
export type State = Infer<typeof state>
export type Fixed = State['fixed']
/** What a volume tells of a release that has no state: a copy of one, or the gist of a configuration. */
export type Found = Infer<typeof found>

/** A later release has written the state. Nothing may take its place. */
export class NewerState extends Error {}

/**
 * @param where begins the sentence of an error, such as `The Secret holdfast-state`
 * @throws if the text is damaged or of a later format; the message shows no value, which may be a password
 */
export function readState(text: string, where: string): State {
  const value: Readonly<Record<string, unknown>> | null = parsed(text, record({}))
  if (state(value)) return value
  if (amount(value?.format) && value.format > FORMAT) {
    throw new NewerState(
      `${where} has a state of format ${value.format}, and this release of Holdfast reads only format ` +
        `${FORMAT}. Use the later release that has written it.`,
    )
  }
  const wrong = value && Object.entries(state.fields).find(([name, fits]) => !fits(value[name]))
  const fault = wrong ? `its field ${wrong[0]} is missing or wrong` : 'it is not a JSON object'
  throw new Error(`${where} has a damaged state: ${fault}.`)
}

/** What a server has said under its `VOLUME_KEY`. It throws like `readState`. */
export function readFound(text: string, where: string): Found | null {
  if (text === 'null') return null
  const gist = parsed(text, found)
  return gist !== null && !isState(gist) ? gist : readState(text, where)
}

export function isState(told: Found): told is State {
  return 'stage' in told
}

/** The one that the pods have in their files. */
export function certificateOf({ certificate, standIn }: State): Certificate | null {
  return certificate ?? standIn ?? null
}

/** Why the values cannot be those of this release, or null. */
export function changeOfFixed({ fixed }: Pick<State, 'fixed'>, wanted: Fixed): string | null {
  const name = Object.keys(wanted).find(each => each in fixed && fixed[each] !== wanted[each])
  if (name === undefined) return null
  if (name === SHARDED && wanted[name]) return 'cluster.growth.enabled: a move to shards needs true here'
  return `${name}: a running release cannot change this. Set it to ${JSON.stringify(fixed[name])} again`
}

/** Takes a state, a wish, or the values of a pod. */
export function hasShards({ fixed }: Pick<State, 'fixed'>): boolean {
  return fixed[SHARDED] === true
}
