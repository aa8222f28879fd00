/**
 * Reads the keys that documents come from. It has flyweights of its own, and leaves no trace: a read is no
 * use of the key, and what has expired is passed over, not deleted.
 */

import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Keyspace } from '../../keyspace/keyspace.ts'
import { Records } from '../../keyspace/records.ts'
import { hasPassed } from '../../values/has-passed.ts'
import { jsonType } from '../../values/json/json-type.ts'
import { DOCUMENT_BYTES_MAX, JsonError, tooLarge, workAllowed } from '../../values/json/limits.ts'
import { type Path, parsePath } from '../../values/json/path.ts'
import type { Patterns } from '../../values/json/pattern.ts'
import { select } from '../../values/json/select.ts'
import type { JsonText } from '../../values/json/text.ts'
import { NO_OWNER } from '../../values/no-owner.ts'
import { openPaged } from '../../values/paged/paged-types.ts'
import { type, typeOf } from '../../values/type-numbers.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import { Values } from '../../values/values.ts'
import { SearchError } from '../error.ts'
import type { Condition } from '../schema/condition.ts'
import { type Definition, fieldNamed, type Place } from '../schema/definition.ts'
import { numberOf } from '../words.ts'

/** Of the fields that are read from one document at once, with what each takes on the heap. */
const CONTENT_BYTES_MAX = 256 * 2 ** 20
export const BYTES_PER_FIELD = 64

/** @throws SearchError */
export function checkContent(bytes: number): void {
  if (bytes > CONTENT_BYTES_MAX)
    throw new SearchError(
      `ERR A result would have more than ${CONTENT_BYTES_MAX} bytes: ask for fewer fields`,
    )
}

export class Source {
  /** When the key expires, or a field that has been read; Infinity for never. */
  due = Number.POSITIVE_INFINITY
  /** The latest expiry for which that key or a field has been passed over; 0 for none. */
  lapsed = 0
  /** Of the open JSON document. */
  json!: JsonText
  private definition!: Definition
  private readonly keyspace: Keyspace
  private readonly records: Records
  private readonly owner: ValueOwner
  private readonly values: Values

  constructor(keyspace: Keyspace, patterns: Patterns) {
    this.keyspace = keyspace
    this.records = new Records(keyspace.arena)
    this.owner = { ...NO_OWNER, records: this.records }
    this.values = new Values(keyspace.arena, keyspace.limits)
    this.values.documents.text.patterns = patterns
  }

  /** The key of a record whose type an index could take; else null. Its value need not be complete. */
  candidateKey(ref: number): string | null {
    const { records } = this
    const found = records.type(ref)
    if (found !== type.hash && found !== jsonType.number) return null
    records.load(ref)
    return latin1(records.bytes, records.keyAt, records.keyLength)
  }

  /** False unless the key is a document by this definition. It is open until the data changes. */
  open(key: string, definition: Definition): boolean {
    return this.openKey(key, definition) && this.meets(definition.filter, key)
  }

  /** False unless the key is alive, and of the definition's type. */
  openKey(key: string, definition: Definition): boolean {
    const { keyspace, owner, records, values } = this
    const ref = keyspace.databases[0]!.table.peek(latin1Bytes(key))
    this.lapsed = 0
    if (ref === 0) return false
    records.load(ref)
    this.definition = definition
    this.due = records.expireAt < 0 ? Number.POSITIVE_INFINITY : records.expireAt
    if (this.lapses(this.due)) return false
    if (definition.on === 'HASH') {
      if (typeOf(records.meta) !== type.hash) return false
      values.hashes.open(owner)
      return true
    }
    if (typeOf(records.meta) !== jsonType.number || openPaged(values, owner) !== jsonType) return false
    this.json = values.documents.open(owner)
    return true
  }

  /** Whether a condition, if there is one, holds for the open key. */
  meets(condition: Condition | null, key: string): boolean {
    if (condition === null) return true
    let bytes = 0
    return condition.holds(name => {
      const value = name === '__key' ? key : this.property(name)
      // Many names may stand for one large value.
      if (typeof value === 'string') checkContent((bytes += value.length))
      return value
    })
  }

  private property(name: string): string | number | undefined {
    const { definition } = this
    const field = fieldNamed(definition, name) ?? definition.fields.find(({ path }) => path === name)
    const text = field === undefined ? this.field(name) : this.valueAt(field)
    return text === null ? undefined : field?.type === 'NUMERIC' ? numberOf(text) : text
  }

  /** As in Redis, only hashes have one. */
  payload(): string | null {
    const { on, payloadField } = this.definition
    return on === 'HASH' && payloadField !== null ? this.valueAt(payloadField) : null
  }

  /** The value of a field of the open hash. */
  hashField(name: string): string | null {
    const { hashes } = this.values
    if (!hashes.find(latin1Bytes(name), 0, name.length) || this.hasFieldExpired) return null
    if (hashes.expiry !== 0) this.due = Math.min(this.due, hashes.expiry)
    return latin1(hashes.value.bytes, hashes.value.off, hashes.value.len)
  }

  /**
   * The positions in `json` of the values at a path.
   * @throws SearchError
   */
  select({ steps }: Path): number[] {
    const { json } = this
    json.work = workAllowed(json.length)
    try {
      return select(json, steps).map(({ at }) => at)
    } catch (error) {
      throw error instanceof JsonError ? new SearchError(error.message) : error
    } finally {
      json.work = Number.POSITIVE_INFINITY
    }
  }

  /** A value as replies show it. Of several values at a path, that is the first. */
  valueAt({ path, jsonPath }: Place): string | null {
    if (jsonPath === null) return this.hashField(path)
    const { json } = this
    const [at] = this.select(jsonPath)
    if (at === undefined) return null
    const kind = json.kind(at)
    if (kind === 'boolean') return json.source(at) === 'true' ? '1' : '0'
    return kind === 'null' ? null : kind === 'string' ? json.string(at) : json.source(at)
  }

  /**
   * `valueAt` for a name in the schema, any field of a hash, or any path that begins with `$`. `asArray`: all
   * values at a path as a JSON array.
   */
  field(name: string, asArray = false): string | null {
    const { definition } = this
    const field = fieldNamed(definition, name)
    if (definition.on === 'HASH') return this.hashField(field?.path ?? name)
    const jsonPath = field?.jsonPath ?? pathIn(name)
    if (jsonPath === null) return null
    return asArray ? this.arrayAt(jsonPath) : this.valueAt({ path: name, jsonPath })
  }

  /** The fields of a hash, without its score, language and payload; a JSON document as the one field `$`. */
  all(asArray = false): [name: string, value: string][] {
    if (this.definition.on === 'JSON')
      return [['$', asArray ? `[${this.json.source(0)}]` : this.json.source(0)]]
    const { hashes } = this.values
    const { element, value } = hashes
    const { scoreField, languageField, payloadField } = this.definition
    const fields: [string, string][] = []
    let bytes = 0
    for (let next = hashes.walk(0); next >= 0; next = hashes.walk(next)) {
      if (this.hasFieldExpired) continue
      checkContent((bytes += element.len + value.len + BYTES_PER_FIELD))
      const name = latin1(element.bytes, element.off, element.len)
      if (name === scoreField?.path || name === languageField?.path || name === payloadField?.path) continue
      fields.push([name, latin1(value.bytes, value.off, value.len)])
    }
    return fields
  }

  private arrayAt(path: Path): string | null {
    const { json } = this
    const found = this.select(path)
    let bytes = 0
    for (const at of found)
      if ((bytes += json.end(at) - at + 1) > DOCUMENT_BYTES_MAX + 1) throw new SearchError(tooLarge().message)
    return found.length === 0 ? null : `[${found.map(at => json.source(at)).join(',')}]`
  }

  private get hasFieldExpired(): boolean {
    const { expiry } = this.values.hashes
    return expiry !== 0 && this.lapses(expiry)
  }

  private lapses(expiry: number): boolean {
    if (!hasPassed(expiry, this.keyspace.state.now)) return false
    this.lapsed = Math.max(this.lapsed, expiry)
    return true
  }
}

function pathIn(name: string): Path | null {
  try {
    return name.startsWith('$') ? parsePath(name) : null
  } catch (error) {
    if (error instanceof JsonError) return null
    throw error
  }
}
