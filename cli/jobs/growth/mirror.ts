/**
 * Gives the shards what the old deployment has beside its keys: users, settings, libraries, scripts and
 * search indexes. Each shard gets them directly, because it must have them at the switch.
 */
import { SHARED_DIRECTIVES } from '../../../server/config/shared-directives.ts'
import type { Change, Entry } from '../../../server/engine/metadata/format.ts'
import { parseEntry } from '../../../server/shared-config/entry.ts'
import { NODE_USER } from '../../../shared/acl/node-user.ts'
import { headOf, isRoleKey, keyOfLine, requestToSet } from '../../../shared/acl/roles.ts'
import { readable } from '../../../shared/bytes/text.ts'
import type { Session } from '../../core/connect/session.ts'
import { errorIn, listIn, Pipeline, pairsIn, type Value } from '../../core/connect/values.ts'
import { sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { Fatal } from '../../core/operation/refusal.ts'
import type { Destination } from '../restore/destination.ts'
import {
  dropIndexes,
  indexesBeyond,
  indexesIn,
  restoreIndexes,
  type StoredIndex,
} from '../restore/indexes.ts'

const OF_SEARCH = /^(index(-alias|-synonym)?|dictionary-word)$/
/** These were chosen for the machines of a deployment, or for its number of servers. */
const SETTINGS = [...SHARED_DIRECTIVES].filter(
  name => !/^(maxmemory$|(repl|min-replicas|cluster|site)-)/.test(name),
)

/** Texts hold bytes, as Latin-1. */
interface Belongings {
  /** The rules of users and roles. */
  readonly users: Map<string, string>
  readonly settings: Record<string, Value | undefined>
}

export class Mirror {
  /** The source's entries about search, and the indexes that the shards have got. */
  private readonly search = new Map<string, Entry>()
  private indexes: StoredIndex[] = []
  private hasSearchChanged = false
  private readonly scripts = new Set<string>()
  private libraries: Value | undefined
  private readonly source: Session
  private readonly sessions: readonly Session[]

  constructor(source: Session, shards: readonly Destination[]) {
    this.source = source
    this.sessions = shards.map(({ session }) => session)
  }

  /** A change of the source's metadata. */
  note(change: Change): void {
    if (change.does === 'CLEAR') this.search.clear()
    else if (!OF_SEARCH.test(change.kind)) return this.noteScript(change)
    else if (change.does === 'SET') this.search.set(`${change.kind} ${change.name}`, change)
    else this.search.delete(`${change.kind} ${change.name}`)
    this.hasSearchChanged = true
  }

  private noteScript(change: Change): void {
    if (change.does !== 'SET') return
    const { kind, name, value } = change
    const source =
      kind === 'script' ? parseEntry({ kind, name }, value)?.value : kind === 'script-copy' && value
    if (source) this.scripts.add(source)
  }

  /** The shards have got a flush, which has deleted their indexes. */
  flushed(): void {
    this.indexes = []
    this.hasSearchChanged = true
  }

  /** The caller gives them to the shards. */
  takeIndexes(): StoredIndex[] {
    this.hasSearchChanged = false
    return (this.indexes = indexesIn([...this.search.values()]))
  }

  /** These come before the keys, whose encodings and limits depend on them. */
  async carrySettings(): Promise<void> {
    const wanted = await belongingsAt(this.source)
    await Promise.all(
      this.sessions.map(async session => send(session, changes(await belongingsAt(session), wanted))),
    )
  }

  /** It takes three round trips if nothing has changed since the last call. */
  async carry(): Promise<void> {
    await this.carrySettings()
    const [libraries] = await send(this.source, [['FUNCTION', 'DUMP']])
    const code = [...this.scripts].map(source => ['SCRIPT', 'LOAD', source])
    if (libraries !== this.libraries) code.push(['FUNCTION', 'RESTORE', String(libraries), 'FLUSH'])
    this.scripts.clear()
    this.libraries = libraries
    await Promise.all(this.sessions.map(session => send(session, code)))
    if (this.hasSearchChanged) await this.carryIndexes()
  }

  private async carryIndexes(): Promise<void> {
    const before = this.indexes
    const wanted = this.takeIndexes()
    // Made now, it would lack the documents that the shards have got already.
    const late = indexesBeyond(wanted, before).find(({ requests }) =>
      /SKIPINITIALSCAN/i.test(`${requests[0]}`),
    )
    if (late !== undefined) throw new Mistake(`The index ${readable(late.name)} has changed during the copy.`)
    const dictionaries = before.flatMap(({ requests }) => requests).filter(([name]) => name === 'FT.DICTADD')
    const refusals = new Set<string>()
    await send(
      this.sessions[0]!,
      dictionaries.map(words => words.with(0, 'FT.DICTDEL')),
    )
    await dropIndexes(this.sessions[0]!, indexesBeyond(before, wanted))
    await restoreIndexes(this.sessions.slice(0, 1), wanted, refusals)
    if (refusals.size > 0) throw new Fatal([...refusals].join(' '))
  }
}

async function send(session: Session, requests: readonly (readonly string[])[]): Promise<Value[]> {
  if (requests.length === 0) return []
  const replies = await session.exchange(requests.reduce((all, words) => all.add(words), new Pipeline()))
  const at = replies.findIndex(errorIn)
  if (at < 0) return replies
  throw new Mistake(
    sentence(`${session.where} refused ${requests[at]!.slice(0, 2).join(' ')}: ${errorIn(replies[at])}`),
  )
}

async function belongingsAt(session: Session): Promise<Belongings> {
  const [lines, settings] = await send(session, [
    ['ACL', 'LIST'],
    ['CONFIG', 'GET', ...SETTINGS],
  ])
  const users = new Map(
    listIn(lines).map(line => [keyOfLine(line.split(' ')), line.split(' ').slice(2).join(' ')]),
  )
  users.delete(NODE_USER)
  return { users, settings: pairsIn(settings) }
}

/** Roles are made before their users, and deleted after them. */
function changes(present: Belongings, wanted: Belongings): string[][] {
  const rolesFirst = (a: string, b: string): number => Number(isRoleKey(b)) - Number(isRoleKey(a))
  const differing = [...wanted.users.keys()].filter(key => present.users.get(key) !== wanted.users.get(key))
  const gone = [...present.users.keys()].filter(key => !wanted.users.has(key))
  const settings = Object.entries(wanted.settings).filter(([name, value]) => present.settings[name] !== value)
  return [
    ...differing.sort(rolesFirst).map(key => requestToSet(key, wanted.users.get(key)!.split(' '))),
    ...gone
      .sort(rolesFirst)
      .reverse()
      .map(key => ['ACL', isRoleKey(key) ? 'DELROLE' : 'DELUSER', headOf(key)[1]]),
    ...settings.map(([name, value]) => ['CONFIG', 'SET', name, String(value)]),
  ]
}
