/**
 * Keeps three things in line with the ledger: what is in force, the metadata, and the state file
 * (docs/internals/shared-config.md). Entries come from commands, the metadata, other shards and edited files.
 */

import type { User } from '../../shared/acl/user.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { Files } from '../../shared/ports/files.ts'
import { logTogether } from '../catalog/logging.ts'
import { follows, stampOf, timeOf } from '../catalog/stamp.ts'
import type { Server } from '../engine/server.ts'
import type { Local } from '../peers/local.ts'
import { shown } from '../replication/handshake.ts'
import type { Scripting } from '../scripting/scripting.ts'
import {
  type Entry,
  type Fact,
  FLUSH,
  formatEntry,
  keyOf,
  parseEntry,
  SHARED_KINDS,
  type SharedKind,
  type Topic,
} from './entry.ts'
import { enforceSetting, enforceUsers, valuesInForce, warnOf } from './in-force.ts'
import { Ledger } from './ledger.ts'
import { ReplacedSecret } from './node-login.ts'
import { OwnFiles } from './own-files.ts'
import { isPasswordEdit, withPasswords } from './password-edit.ts'
import { StateFile } from './state-file.ts'

/** The name of a setting in the metadata that is none: a primary that shares has been promoted. */
const PROMOTED = '(promoted)'

export class SharedState {
  readonly ledger = new Ledger()
  readonly file: StateFile
  readonly own: OwnFiles
  /** Each user before its last change, which shows that a command has had its effect already. */
  readonly formerUsers = new Map<string, User | undefined>()
  private readonly secret: ReplacedSecret
  private readonly server: Server
  private readonly local: Local
  private readonly scripting: Scripting
  /** Edits of this server's files. They count only here, until it is a primary. */
  private readonly edits = new Ledger()
  /** The topics on which the metadata may differ from the ledger. */
  private readonly unlogged = new Map<string, Topic>()
  /** By user, the stamp of the last entry that this server has seen. */
  private readonly seen = new Map<string, string>()
  /** With `shared-config-same-files` and no state file: the time of the start. Otherwise 0. */
  private blankSince = 0
  private isUnsaved = false
  private isLoaded = false
  /** As a primary it is a successor, and no server that has lost its disk. */
  private wouldSucceed = false
  /** The ledger may have changes that were undone, as after a full sync. */
  private isSuperseded = false
  /** `primariesFollowed` when the link was last up, and when that primary came back without our entries. */
  private linkedTo = -1
  private owedTo = -1

  constructor(local: Local, scripting: Scripting, files: Files) {
    const { server } = local
    this.server = server
    this.local = local
    this.scripting = scripting
    this.file = new StateFile(server, files, () => ({
      entries: this.ledger.all().filter(({ kind }) => kind !== 'script'),
      edits: this.edits.all().filter(edit => this.pendingEdit(edit)),
      ...this.own.saved(),
      replacedSecret: this.secret.digests,
      ...(this.isSuperseded && { superseded: true }),
    }))
    this.own = new OwnFiles(server)
    this.secret = new ReplacedSecret(server)
    for (const kind of SHARED_KINDS)
      server.metadata.listen(kind, (names, isWhole) => this.heard(kind, names, isWhole))
    server.store.onChange('dir', () => this.save())
    server.store.onChange('masterauth', () => {
      if (this.secret.changed()) this.isUnsaved = true
    })
  }

  private get isReplica(): boolean {
    return this.server.keyspace.state.isReplica
  }

  /**
   * Before the first client. Returns null, or why the server must not start.
   * @throws FileError
   */
  load(): string | null {
    const { server, edits, ledger } = this
    const saved = this.file.load()
    if (typeof saved === 'string') return saved
    if (saved === null && server.store.bool('shared-config-same-files')) this.blankSince = this.now()
    this.isSuperseded = saved?.superseded === true
    this.secret.load(saved?.replacedSecret)
    for (const entry of saved?.entries ?? []) ledger.merge(entry)
    for (const edit of saved?.edits ?? []) edits.merge(edit)
    for (const edit of this.own.read(saved)) this.noteEdit(edit, this.nextTime(edit))
    this.changed(ledger.all())
    const overruled = ledger.all().filter(entry => this.latest(entry)!.value !== this.own.value(entry))
    if (overruled.length > 0) {
      const names = shown(overruled.map(keyOf).join(', '))
      server.logger.notice(`Shared config: later changes overrule the configuration for: ${names}`)
    }
    return null
  }

  /** The data is loaded. A member of a sync set that has kept it leads again only if it is elected. */
  start(isMember: boolean): void {
    this.isLoaded = true
    this.wouldSucceed = isMember && this.server.replicationLog.end > 0
    this.noteRole()
    this.saveNow()
  }

  cron(): void {
    if (!this.isLoaded) return
    this.noteRole()
    // The entries that decide it may have come before a restart.
    if (this.isSuperseded && this.local.replication.linkUp()) this.heard('user', new Set(), false)
    if (!this.isReplica) {
      this.isUnsaved ||= this.isSuperseded
      this.isSuperseded = false
      const replacing = this.edits.all().filter(edit => this.ledger.get(edit) !== undefined)
      this.merge(replacing.map(edit => this.latest(edit)!))
    }
    if ((this.isUnsaved || this.file.hasFailed) && !this.file.isSaving) this.save()
  }

  /** A replica that has its data can be promoted without ever having had a link, as after a restart. */
  private noteRole(): void {
    const hasData = this.server.replicationLog.end > 0
    const isLinked = this.local.replication.linkUp()
    this.wouldSucceed ||= isLinked || (this.isReplica && hasData)
    if (isLinked) this.linkedTo = this.server.keyspace.state.primariesFollowed
  }

  /** Whether this replica's primary has lost its disk, and is to get the entries back. */
  get isOwed(): boolean {
    return this.isReplica && this.owedTo === this.server.keyspace.state.primariesFollowed
  }

  /** A primary that refuses them may keep none. */
  gaveBack(isTaken: boolean): void {
    this.isSuperseded ||= this.isOwed && !isTaken
    this.owedTo = -1
  }

  /**
   * A primary that has lost its disk is no successor, and may have confirmed changes in its own files. An
   * active site always is one for its standby.
   */
  private get followsSuccessor(): boolean {
    if (this.local.replication.wiring.gates.admission.isStandby?.()) return true
    if (this.server.metadata.get('setting', PROMOTED) !== undefined) return true
    return this.ledger.all().some(entry => entry.stamp === this.stored(entry)?.stamp)
  }

  /** A crash can leave a replica's state file with a change that its log has lost. */
  get mayBeAhead(): boolean {
    if (!this.isLoaded || !this.isReplica || this.isSuperseded || this.unlogged.size === 0) return false
    return this.unlogged.values().some(topic => this.isAhead(topic))
  }

  private isAhead(topic: Topic): boolean {
    return (this.ledger.get(topic)?.stamp ?? '') > (this.stored(topic)?.stamp ?? '')
  }

  private stored(topic: Topic): Entry | null {
    return parseEntry(topic, this.server.metadata.get(topic.kind, topic.name))
  }

  /**
   * Takes the versions of this replica's primary. If they lack such a change, no stream will bring it. To
   * undo it is to go back to the metadata, so that must have caught up, or an old password would come back.
   */
  compareWith(versions: ReadonlyMap<string, string>): void {
    if (!this.mayBeAhead) return
    const ahead = this.ledger.all().filter(entry => this.isAhead(entry))
    this.isSuperseded = ahead.every(
      entry => (this.stored(entry)?.stamp ?? '') >= (versions.get(keyOf(entry)) ?? ''),
    )
  }

  /** A command has changed these, on a primary. */
  record(facts: readonly Fact[]): Entry[] {
    const made = facts.map(fact => {
      const basis = this.latest(fact)?.basis ?? this.own.basis(fact)
      return { ...fact, basis, stamp: this.stamp(fact, this.nextTime(fact)) }
    })
    this.merge(made)
    return made
  }

  /** On a primary. */
  merge(entries: readonly Entry[]): void {
    this.changed(entries.flatMap(entry => this.ledger.merge(entry)))
    this.log()
  }

  /** See `OwnFiles.expect`. */
  expectFile(kinds: readonly SharedKind[]): () => void {
    const written = this.own.expect(kinds, valuesInForce(this.server))
    if (written === null) return () => {}
    this.save()
    return () => {
      written()
      this.save()
    }
  }

  /** The users in force are those of the ACL file. Returns what to call if ACL LOAD succeeds. */
  readUserFile(): () => void {
    const values = valuesInForce(this.server)
    const { allChannels } = this.server.host.users
    return () => {
      this.own.take(['user'], values, allChannels)
      this.save()
    }
  }

  /** Empties the cache of scripts, except for the shared ones. */
  resetScripts(): void {
    this.scripting.flush()
    for (const entry of this.ledger.all()) this.loadScript(entry)
  }

  private now(): number {
    return this.server.parts.clock.wallMs()
  }

  private stamp(topic: Topic, ms: number): string {
    return stampOf(ms, this.server.random, this.ledger.floor(topic))
  }

  /** Later than everything that the change replaces, whatever the clocks say. */
  private nextTime(topic: Topic): number {
    const { ledger, edits } = this
    const replaced = keyOf(topic) === keyOf(FLUSH) ? ledger.all().filter(each => each.kind === 'script') : []
    const stamps = [ledger.floor(topic), edits.floor(topic), ...replaced.map(({ stamp }) => stamp)]
    return stamps.reduce((ms, stamp) => Math.max(ms, timeOf(stamp) + 1), this.now())
  }

  /** Unless a later entry has replaced it. */
  private pendingEdit(topic: Topic): Entry | undefined {
    return this.edits.floor(topic) > this.ledger.floor(topic) ? this.edits.get(topic) : undefined
  }

  private latest(topic: Topic): Entry | undefined {
    const entry = this.ledger.get(topic)
    const edit = this.pendingEdit(topic)
    if (edit === undefined || !isPasswordEdit(edit.value)) return edit ?? entry
    const rest = entry?.value || this.own.value(topic)
    return { ...edit, value: withPasswords(this.server.host.users, topic.name, rest, edit.value) }
  }

  private noteEdit(edit: Fact, ms: number): void {
    const { own } = this
    const pending = this.pendingEdit(edit)
    // New passwords do not withdraw an earlier edit of the other rules.
    const value = pending === undefined || isPasswordEdit(pending.value) ? edit.value : own.value(edit)
    this.edits.merge({ ...edit, value, basis: own.basis(edit), stamp: this.stamp(edit, ms) })
  }

  private heard(kind: SharedKind, names: ReadonlySet<string>, isWhole: boolean): void {
    const { ledger } = this
    const { metadata } = this.server
    const stored = (topic: Topic): Entry | null => this.stored(topic)
    const topics = [...names].filter(name => name !== PROMOTED).map(name => ({ kind, name }))
    const supersedes = isWhole && this.isReplica && this.isLoaded && ledger.all().length > 0
    const { primariesFollowed } = this.server.keyspace.state
    if (supersedes && !this.isSuperseded && this.linkedTo === primariesFollowed && !this.followsSuccessor)
      this.owedTo = primariesFollowed
    this.isSuperseded ||= supersedes && !this.isOwed
    // A primary without any entries may be one that keeps none, and must not take the passwords away.
    const undoes =
      this.isSuperseded &&
      this.isLoaded &&
      metadata.entries('user').length + metadata.entries('setting').length > 0
    const undone = undoes ? ledger.all().filter(entry => entry.stamp !== stored(entry)?.stamp) : []
    if (undoes) {
      this.isSuperseded = false
      const isSuccessor = this.followsSuccessor
      for (const entry of undone) if (isSuccessor && stored(entry) === null) this.own.undo(entry)
      const lost = undone.filter(
        entry => entry.kind !== 'script' && entry.stamp > (stored(entry)?.stamp ?? ''),
      )
      const list = shown(lost.map(keyOf).join(', '))
      if (lost.length > 0)
        this.server.logger.warning(`Shared config: the primary lacks changes, so they are undone: ${list}`)
    }
    for (const entry of undone) ledger.put(entry, undefined)
    const found = [...topics, ...undone].flatMap(topic => stored(topic) ?? [])
    this.changed([...undone, ...found.flatMap(entry => ledger.merge(entry))], isWhole)
    for (const topic of topics) {
      if (stored(topic)?.stamp === ledger.get(topic)?.stamp) this.unlogged.delete(keyOf(topic))
      else this.unlogged.set(keyOf(topic), topic)
    }
    // Not by the cron: once the new data is on disk, a restart needs no further full sync.
    if (supersedes || undoes) this.save()
  }

  /** @param isLate the changes are older than any connection may be, whatever the clocks say */
  private changed(topics: readonly Topic[], isLate = false): void {
    const { server, ledger, own } = this
    const users: (Fact & { sinceMs: number })[] = []
    if (topics.some(topic => keyOf(topic) === keyOf(FLUSH))) this.resetScripts()
    for (const { kind, name } of topics) {
      const topic = { kind, name }
      const entry = ledger.get(topic)
      this.unlogged.set(keyOf(topic), topic)
      if (kind === 'script') {
        if (entry !== undefined) this.loadScript(entry)
        continue
      }
      this.isUnsaved = true
      const edit = entry && timeOf(entry.stamp) < this.blankSince && own.editSince(topic, entry.basis)
      if (edit) this.noteEdit(edit, this.blankSince)
      const { value = own.value(topic), stamp = '' } = this.latest(topic) ?? {}
      if (kind === 'setting') enforceSetting(server, { ...topic, value })
      else {
        // A change that this server has missed may have come at any time after the last that it has seen.
        const seen = this.seen.get(name) ?? ''
        const since = follows(stamp, seen) || stamp < seen ? stamp : seen
        users.push({ ...topic, value, sinceMs: isLate ? 0 : timeOf(since) + 1 })
        this.seen.set(name, ledger.floor(topic))
      }
    }
    if (users.length === 0) return
    const before = server.host.users.snapshot()
    enforceUsers(server, users)
    for (const { name } of users) {
      const user = server.host.users.snapshot().get(name)
      if (user === undefined) this.formerUsers.delete(name)
      else if (user !== before.get(name)) this.formerUsers.set(name, before.get(name))
    }
  }

  private loadScript(entry: Entry): void {
    if (entry.kind !== 'script' || entry.name === FLUSH.name) return
    const script = this.scripting.load(latin1Bytes(entry.value), 0, entry.value.length, true)
    if (typeof script === 'string') warnOf(this.server, entry, script)
  }

  /** Brings the metadata up to date, in one transaction, if this server may add to the log now. */
  private log(): void {
    const { server, unlogged } = this
    const { metadata } = server
    const announces = this.wouldSucceed && metadata.get('setting', PROMOTED) === undefined
    if (unlogged.size === 0 && !announces) return
    // A transaction may begin a pause itself, and its reply counts on the log.
    const { inTransaction } = this.local.replication.wiring.engine.propagation
    if (
      !server.authority.may(
        inTransaction && server.clients.current !== null ? 'append-admitted' : 'append-setting',
      )
    )
      return
    logTogether(this.local, () => {
      if (announces) metadata.set('setting', PROMOTED, '')
      for (const topic of [...unlogged.values()]) {
        const entry = this.ledger.get(topic)
        if (entry === undefined) metadata.delete(topic.kind, topic.name)
        else if (metadata.get(topic.kind, topic.name) !== formatEntry(entry)) {
          const error = metadata.set(topic.kind, topic.name, formatEntry(entry))
          if (error !== null) server.logger.warning(`Shared config: replicas miss a change: ${error}`)
        }
      }
      unlogged.clear()
    })
  }

  saveNow(): void {
    this.isUnsaved = false
    this.file.saved(this.file.saveNow())
  }

  private save(): void {
    this.isUnsaved = false
    this.file.save(this.file.saved)
  }
}
