/** Chooses among the histories of a store. Where there is doubt, the operator does. */
import { factName, valuesOf } from '../../../server/backup/facts.ts'
import {
  flushesIn,
  HOUR_MS,
  restoresIn,
  shardOf,
  suffixOf,
  UNSHARDED,
} from '../../../server/backup/layout.ts'
import {
  abandonedFor,
  type Deployment,
  type Folder,
  lineageOf,
  ownerOf,
  readDeployments,
  SILENCE_MS,
  succeeds,
} from '../../../server/backup/ownership.ts'
import { StoreError } from '../../../server/backup/store.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { LATEST, timeText } from '../../core/flags/times.ts'
import type { StoreReader } from './joined-folders.ts'

/** For this long, servers that have begun empty count as a replacement that waits for its data. */
export const REPLACEMENT_MS: number = 24 * HOUR_MS

/** A deployment with its predecessors. */
export interface History {
  /** What `--history` takes. */
  readonly id: string
  readonly head: Deployment
  readonly folders: readonly Folder[]
  readonly hasHadKeys: boolean
  /** That of a detached replica which is attached again. It is taken only by its name. */
  readonly isAbandoned: boolean
}

function idOf({ name }: Folder): string {
  return shardOf(name).slice(0, 10) + suffixOf(name)
}

/** Releases up to 0.3.0 record nothing. */
function mayHaveKeys({ name, facts }: Folder): boolean {
  return name === UNSHARDED || facts.length === 0 || valuesOf(facts, 'data').length > 0
}

export class Undecided extends Mistake {
  readonly choices: readonly string[]

  constructor(choices: readonly string[]) {
    super(`Several deployments have archived there; choose one with --history: ${choices.join(' or ')}.`)
    this.choices = choices
  }
}

export class Owners {
  /** Those that no other continues, the oldest first. */
  readonly histories: readonly History[]
  private readonly store: StoreReader
  private readonly all: readonly Deployment[]

  private constructor(store: StoreReader, all: readonly Deployment[]) {
    this.store = store
    this.all = all
    this.histories = all
      .filter(each => !all.some(heir => succeeds(heir, each, all)))
      .map(each => this.upTo(each))
  }

  static async of(store: StoreReader): Promise<Owners> {
    const listing = readDeployments()
    let step = listing.next()
    while (!step.done) step = listing.next(await store.list(step.value))
    return new Owners(
      store,
      step.value.filter(({ endMs }) => endMs > 0),
    )
  }

  withFolder(name: string): History | undefined {
    const owner = ownerOf(name, this.all)
    return owner && this.upTo(owner)
  }

  /** @throws Mistake */
  async named(id: string): Promise<History> {
    const folders = this.all.flatMap(each => each.folders)
    const found = folders.find(each => [id, `${UNSHARDED}.${id}`].includes(each.name) || idOf(each) === id)
    if (found !== undefined) return this.withFolder(found.name)!
    throw new Mistake(`There is no history ${id}; there is ${await this.choices(this.histories)}.`)
  }

  /**
   * Where neither the operator nor a deployment names one. None in an empty store.
   * @param folder one of the target of a restore
   * @throws Undecided
   */
  async only(atMs: number, folder?: string): Promise<History | undefined> {
    const found = await this.candidates(atMs)
    if (found.length < 2) return found[0]
    const own = found.find(({ folders }) => folders.some(({ name }) => name === folder))
    const [other, ...more] = found.filter(each => each !== own)
    if (own && atMs === LATEST && more.length === 0 && (await this.replaces(own, other!))) return other
    const texts = found.map(
      async each => `${each === own ? "the target's own " : ''}${await this.describe(each)}`,
    )
    throw new Undecided(await Promise.all(texts))
  }

  /**
   * It has lately begun, after the other had ended, and has only what its clients have written. So its own
   * history has nothing to give back to it.
   */
  private async replaces({ head, folders }: History, other: History): Promise<boolean> {
    const { beganMs } = lineageOf(head, this.all).at(-1)!
    if (beganMs < other.head.endMs || head.endMs - beganMs > REPLACEMENT_MS) return false
    for (const { name, facts } of folders) {
      const flushes = flushesIn(await this.store.list(`${name}/flushes/`))
      const restores = restoresIn(await this.store.list(`${name}/restores/`))
      if (flushes.some(({ keys }) => keys > 0) || restores.some(({ endMs }) => endMs !== null)) return false
      // It has begun with the files of another.
      if (valuesOf(facts, 'from').length > 0) return false
    }
    return true
  }

  private async candidates(atMs: number): Promise<readonly History[]> {
    const narrow = (all: readonly History[], fits: (each: History, at: number) => boolean) =>
      all.some(fits) ? all.filter(fits) : all
    const covers = ({ head }: History): boolean =>
      lineageOf(head, this.all).some(each => hasBegun(each, atMs)) && atMs <= head.endMs + SILENCE_MS
    const used = narrow(this.histories, each => !each.isAbandoned)
    const withKeys = narrow(used, each => each.hasHadKeys)
    if (withKeys.length < 2) return withKeys
    if (atMs !== LATEST) return narrow(withKeys, covers)
    const isCopy = await Promise.all(withKeys.map(each => this.isHalfRestored(each)))
    return narrow(withKeys, (_, at) => !isCopy[at])
  }

  /** Such as `main.1f2e3d4c (db-1:6379 in /var/lib/holdfast, until 2026-03-01T14:30:00.000Z)`. */
  async describe({ id, head, hasHadKeys, isAbandoned }: History): Promise<string> {
    const facts = [
      await this.placeOf(head),
      `until ${timeText(head.endMs)}`,
      hasHadKeys ? '' : 'never had keys',
      isAbandoned ? 'abandoned' : '',
    ]
    return `${id} (${facts.filter(Boolean).join(', ')})`
  }

  async choices(histories: readonly History[]): Promise<string> {
    return (await Promise.all(histories.map(each => this.describe(each)))).join(' and ') || 'none'
  }

  private upTo(head: Deployment): History {
    const folders = lineageOf(head, this.all).flatMap(each => each.folders)
    const isAbandoned = abandonedFor(head, this.all) !== undefined
    return { id: idOf(folders[0]!), head, folders, hasHadKeys: folders.some(mayHaveKeys), isAbandoned }
  }

  /** '' if it is not known, or encrypted with another key. */
  private async placeOf({ folders, facts }: Deployment): Promise<string> {
    const place = facts.find(({ kind }) => kind === 'place')
    if (place === undefined) return ''
    const { name } = folders.find(each => each.facts.includes(place))!
    try {
      return Buffer.from(await this.store.get(`${name}/${factName(place)}`)).toString()
    } catch (error) {
      if (error instanceof StoreError && error.isUnreadable) return ''
      throw error
    }
  }

  /** Its first keys have come from a restore, which was interrupted. */
  private async isHalfRestored({ folders }: History): Promise<boolean> {
    for (const { name, facts } of folders.filter(mayHaveKeys)) {
      const restores = restoresIn(await this.store.list(`${name}/restores/`))
      const keysMs = facts.find(({ kind }) => kind === 'data')?.timeMs ?? 0
      if (!((restores[0]?.timeMs ?? Infinity) <= keysMs) || restores.some(each => each.endMs !== null))
        return false
    }
    return true
  }
}

/** A folder of 0.3.0 is older than its facts. */
function hasBegun({ beganMs, facts, folders }: Deployment, atMs: number): boolean {
  return beganMs <= atMs || folders[0]!.name === UNSHARDED || valuesOf(facts, 'from').length > 0
}
