/**
 * The dialects of RDB. Redis and Valkey share the format up to version 11. After it they give the same
 * numbers to different things, and each refuses the other's versions. A `Target` is who will read; a
 * `Dialect` is what writers get: the oldest version for that target that holds the data
 * (docs/internals/rdb.md).
 */
import {
  TYPE_STREAM_LISTPACKS_2,
  TYPE_STREAM_LISTPACKS_3,
  TYPE_STREAM_LISTPACKS_4,
  TYPE_STREAM_LISTPACKS_5,
  VERSION_ACTIVE_TIME,
  VERSION_FIELD_EXPIRY,
  VERSION_IDEMPOTENCY,
  VERSION_MEMBER_EXPIRY,
  VERSION_NACK,
  VERSION_VALKEY,
  VERSION_WRITTEN,
} from './rdb-format.ts'

/** Plain data, because it is also sent to the worker thread. */
export interface Dialect {
  /** In the header of a file, and the footer of a payload. */
  readonly version: number
  /** The type byte of streams. */
  readonly streamType: number
  /**
   * The form of a hash that has room for the times of its fields. `none`, a plain hash, is only for data in
   * which no field expires.
   */
  readonly fieldTimes: 'redis' | 'valkey' | 'none'
  /** The form of the edges in streams (`packed/edges.ts`); false for data without any. */
  readonly isNarrow: boolean
  /**
   * Whether it has the forms of Redis 8.12. Without them a set with room for times is a plain one, which is
   * only for data in which no member expires, and no key is blessed.
   */
  readonly hasLaterForms: boolean
}

/** Which of the features that came after Redis 7.0 some data uses. */
export interface Features {
  /** Hash fields that expire. */
  readonly fieldExpiry: boolean
  /** Streams with the state of XADD IDMP or XCFGSET. */
  readonly idempotency: boolean
  /** Pending entries that XNACK has released. */
  readonly nack: boolean
  readonly arrays: boolean
  /** Streams with a field or value that is an edge (`packed/edges.ts`). */
  readonly edges?: boolean
  /** Set members that expire. */
  readonly memberExpiry?: boolean
  /** Keys that are never evicted. No payload has that mark. */
  readonly blessing?: boolean
}

export const NO_FEATURES: Features = {
  fieldExpiry: false,
  idempotency: false,
  nack: false,
  arrays: false,
  edges: false,
  memberExpiry: false,
  blessing: false,
}

/** The versions to write for a reader. */
export interface Target {
  /** For the log. */
  readonly name: string
  /** The version for data without later features. */
  readonly oldest: number
  /** The newest version that it reads. */
  readonly newest: number
  /**
   * If it reads narrow edges: the version for data that has any. It is the latest that all such readers take,
   * so that as many others as possible refuse the data instead of crashing at it.
   */
  readonly narrowIn?: number
}

/** By the values of the directives `rdb-dialect` and `repl-dialect`. */
export const TARGETS = {
  auto: {
    name: 'Redis',
    oldest: VERSION_WRITTEN,
    newest: VERSION_MEMBER_EXPIRY,
    narrowIn: VERSION_ACTIVE_TIME,
  },
  'redis-7.0': { name: 'Redis 7.0', oldest: VERSION_WRITTEN, newest: VERSION_WRITTEN },
  'redis-7.2': { name: 'Redis 7.2', oldest: VERSION_ACTIVE_TIME, newest: VERSION_ACTIVE_TIME },
  'redis-7.4': { name: 'Redis 7.4 to 8.4', oldest: VERSION_ACTIVE_TIME, newest: VERSION_FIELD_EXPIRY },
  'redis-8.6': { name: 'Redis 8.6', oldest: VERSION_ACTIVE_TIME, newest: VERSION_IDEMPOTENCY },
  'redis-8.8': {
    name: 'Redis 8.8',
    oldest: VERSION_ACTIVE_TIME,
    newest: VERSION_NACK,
    narrowIn: VERSION_NACK,
  },
  'redis-8.12': {
    name: 'Redis 8.12',
    oldest: VERSION_ACTIVE_TIME,
    newest: VERSION_MEMBER_EXPIRY,
    narrowIn: VERSION_NACK,
  },
  'valkey-8': { name: 'Valkey 8', oldest: VERSION_ACTIVE_TIME, newest: VERSION_ACTIVE_TIME },
  'valkey-9': {
    name: 'Valkey 9',
    oldest: VERSION_ACTIVE_TIME,
    newest: VERSION_VALKEY,
    narrowIn: VERSION_VALKEY,
  },
  'valkey-9.0': { name: 'Valkey 9', oldest: VERSION_ACTIVE_TIME, newest: VERSION_VALKEY },
} as const satisfies Record<string, Target>

export type TargetName = keyof typeof TARGETS

export const HOLDFAST: Target = { name: 'Holdfast', oldest: VERSION_WRITTEN, newest: VERSION_MEMBER_EXPIRY }

/** Whether a peer reads wide edges, by its versions as in INFO; Redis has no second one. */
export function isWideRelease(redisVersion: string | undefined, valkeyVersion?: string): boolean {
  // From 9.1.3 on, Valkey reads the data of 9.0 again.
  if (valkeyVersion !== undefined) return !/^9\.1\.[0-2]$/.test(valkeyVersion)
  const [major, minor] = (redisVersion ?? '').split('.').map(Number)
  return 1000 * major! + minor! < 8008
}

/** The same reader, in a release with wide edges. */
export function wide({ name, oldest, newest }: Target): Target {
  return { name, oldest, newest }
}

interface Feature {
  readonly name: keyof Features
  /** The version of Redis's format that introduced it. */
  readonly since: number
  /** For the log. */
  readonly words: string
  /** No older version has a place for it, so a reader without it cannot load the data at all. */
  readonly isEssential: boolean
}

const FEATURES: readonly Feature[] = [
  { name: 'fieldExpiry', since: VERSION_FIELD_EXPIRY, words: 'hash fields that expire', isEssential: true },
  {
    name: 'idempotency',
    since: VERSION_IDEMPOTENCY,
    words: 'idempotent streams (XADD IDMP, XCFGSET)',
    isEssential: false,
  },
  { name: 'nack', since: VERSION_NACK, words: 'pending entries released by XNACK', isEssential: false },
  { name: 'arrays', since: VERSION_NACK, words: 'arrays', isEssential: true },
  { name: 'memberExpiry', since: VERSION_MEMBER_EXPIRY, words: 'set members that expire', isEssential: true },
  { name: 'blessing', since: VERSION_MEMBER_EXPIRY, words: 'blessed keys (BLESS)', isEssential: true },
]

function holds({ newest }: Target, { name, since }: Feature): boolean {
  return newest === VERSION_VALKEY ? name === 'fieldExpiry' : newest >= since
}

/** The features in use that the target does not have. */
export function lacking(target: Target, used: Features): Feature[] {
  return FEATURES.filter(feature => used[feature.name] && !holds(target, feature))
}

/**
 * The dialect in which to write data for a target. State of streams that the target lacks goes into auxiliary
 * fields, which it ignores. The essential features have no such form: a target without them cannot read the
 * result.
 */
export function dialectFor(target: Target, used: Features): Dialect {
  const version = versionFor(target, used)
  const { streamType, fieldTimes, hasLaterForms } = dialectOf(version)
  // No peer that reads version 14 has wide edges.
  const readsNarrow =
    target.narrowIn !== undefined || ((version === VERSION_NACK || hasLaterForms) && target !== HOLDFAST)
  const isNarrow = used.edges === true && readsNarrow
  return {
    version,
    streamType,
    fieldTimes: version < VERSION_FIELD_EXPIRY ? 'none' : fieldTimes,
    isNarrow,
    hasLaterForms,
  }
}

/** For two results of `dialectFor`. */
export function isSameDialect(a: Dialect, b: Dialect): boolean {
  return a.version === b.version && a.isNarrow === b.isNarrow
}

function versionFor(target: Target, used: Features): number {
  if (used === NO_FEATURES) return target.oldest
  if (used.memberExpiry || used.blessing) return VERSION_MEMBER_EXPIRY
  if (used.arrays) return VERSION_NACK
  let version = used.edges ? (target.narrowIn ?? target.oldest) : target.oldest
  if (target.newest === VERSION_VALKEY) return used.fieldExpiry ? VERSION_VALKEY : version
  for (const feature of FEATURES) {
    if (used[feature.name] && (feature.isEssential || holds(target, feature)))
      version = Math.max(version, feature.since)
  }
  return version
}

export function dialectOf(version: number): Dialect {
  return {
    version,
    streamType: streamTypeOf(version),
    fieldTimes: version === VERSION_VALKEY ? 'valkey' : 'redis',
    isNarrow: false,
    hasLaterForms: version === VERSION_MEMBER_EXPIRY,
  }
}

function streamTypeOf(version: number): number {
  if (version === VERSION_NACK || version === VERSION_MEMBER_EXPIRY) return TYPE_STREAM_LISTPACKS_5
  if (version === VERSION_IDEMPOTENCY) return TYPE_STREAM_LISTPACKS_4
  return version >= VERSION_ACTIVE_TIME ? TYPE_STREAM_LISTPACKS_3 : TYPE_STREAM_LISTPACKS_2
}

/** What Redis 7.0 and every later server reads. */
export const OLDEST_DIALECT = dialectOf(VERSION_WRITTEN)
