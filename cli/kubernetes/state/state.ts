/**
 * What is in force in a release: its modes, its logins and its transport. The values and the user's Secrets
 * say what is wanted, the manager moves the state there step by step, and all pods run by the state. So pods
 * that start at different times of a change can always reach each other.
 *
 * It is the key `state` of a Secret that the chart renders without data. The chart reads some of its fields.
 */
import { parseMemory } from '../../../shared/config/numbers.ts'

export const STATE_KEY = 'state'
/** Before the name of a server's pod: the key under which that pod says what its volume has. */
export const VOLUME_KEY = 'volume.'

export type Sharing = 'yes' | 'prepare' | 'no'

export interface Modes {
  /** As the directive takes it. */
  readonly quorumWrites: string
  readonly sharedConfig: Sharing
  readonly proxy: boolean
}

/** In PEM format. */
export interface Certificate {
  readonly ca: string
  readonly cert: string
  readonly key: string
}

/** Values that a release cannot change, by their paths. */
export type Fixed = Readonly<Record<string, unknown>>

/** What a volume or a running server tells of a release that has no state. */
export interface Found {
  /** The proxies leave no trace in the configuration of a server. */
  readonly modes: Omit<Modes, 'proxy'> & Partial<Modes>
  /** Bytes; 0 for no bound. */
  readonly maxmemory: number
  /** These three are '' if there is none. */
  readonly password: string
  readonly controlToken: string
  readonly busSecret: string
  readonly hasTls: boolean
  /** It is there before TLS is switched on, and until it is off. */
  readonly certificate: Certificate | null
}

/** A release of an earlier chart whose servers had no volumes, and have all been replaced at once. */
export const UNKNOWN: Found = {
  modes: { quorumWrites: 'no', sharedConfig: 'yes' },
  maxmemory: 0,
  password: '',
  controlToken: '',
  busSecret: '',
  hasTls: false,
  certificate: null,
}

export interface State extends Found {
  /** Wall-clock ms. It orders the copies while the API does not answer. */
  readonly writtenAt: number
  /**
   * `new`: no server has served, and the volumes were empty, so the whole state follows the values at once.
   * `idle`: the same with volumes that have data, whose modes stay. `serving`: a change takes steps.
   */
  readonly stage: 'new' | 'idle' | 'serving'
  readonly fixed: Fixed
  /** What the release is to have, and so what `auto` stands for. */
  readonly modes: Modes
  /** The modes of helm's last revisions, to which a rollback returns. */
  readonly revisions: Readonly<Record<number, Modes>>
  /** Whether the manifests were only rendered, so that helm does not know the release. */
  readonly isRendered?: boolean
  /** The step on the way to `modes.sharedConfig`. */
  readonly sharing: Sharing
  /** The step before, while some pods may still have it; else the same. */
  readonly sharingBefore: Sharing
  /** Whether the URL leads to the proxies. */
  readonly usesProxy: boolean
  /** Their Service, if the release is to have them. */
  readonly proxyService: { readonly host: string; readonly port: number } | null
  /** The least `maxmemory` and memory limit that the data needs, in bytes. */
  readonly needs: { readonly maxmemory: number; readonly limit: number }
  /** Whether the values give less than that, so that servers run with a higher `maxmemory` than theirs. */
  readonly lacksMemory?: boolean | undefined
  /**
   * Null except during a rotation. The pods log in with `password`, and take all of these, the oldest first.
   * `since` is when the last became the one in use, in wall-clock ms.
   */
  readonly rotation: { readonly passwords: readonly string[]; readonly since: number | null } | null
  /** A digest of the Secrets that pods read only at their start. */
  readonly inputs: string
  /** Whether the manager has scaled the servers above the values, to keep a majority. */
  readonly isScaledUp: boolean
  /** For the control ports while the Secret has no usable certificate, so that no pod has to wait for it. */
  readonly standIn?: Certificate | undefined
  /** Sentences on the changes that the manager cannot carry out. `holdfast status` repeats them. */
  readonly blocked?: readonly string[]
  /** The UIDs of pods that must be replaced. */
  readonly outdated: readonly string[]
  /** The nodes and zones in which pods of the release have run, the latest last. */
  readonly places: Readonly<Record<'node' | 'zone', readonly string[]>>
}

/** The one that the pods have in their files. */
export function certificateOf(state: State): Certificate | null {
  return state.certificate ?? state.standIn ?? null
}

/** Why the values cannot be those of this release, or null. */
export function changeOfFixed(state: Pick<State, 'fixed'>, wanted: Fixed): string | null {
  const name = Object.keys(wanted).find(each => each in state.fixed && state.fixed[each] !== wanted[each])
  if (name === undefined) return null
  return `${name}: a running release cannot change this. Set it to ${JSON.stringify(state.fixed[name])} again`
}

/** @param directive returns '' for one that is not set */
export function foundIn(directive: (name: string) => string): Found {
  const shares = directive('shared-config') === 'yes'
  const password = directive('masterauth')
  const isPrepared = password !== '' && directive('masteruser') === ''
  return {
    modes: {
      quorumWrites: directive('quorum-writes') || 'no',
      sharedConfig: !shares ? 'no' : isPrepared ? 'prepare' : 'yes',
    },
    maxmemory: Number(parseMemory(directive('maxmemory'))),
    password,
    controlToken: directive('control-token'),
    busSecret: directive('cluster-secret'),
    hasTls: Number(directive('tls-port')) > 0,
    certificate: null,
  }
}
