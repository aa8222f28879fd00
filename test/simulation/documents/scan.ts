/* Reads one server's shelves without a command, and compares its indexes with them. */
import type { Database } from '../../../server/keyspace/database.ts'
import { valueDigest } from '../../../server/keyspace/digest.ts'
import type { Node } from '../../../server/node/create-node.ts'
import type { Index } from '../../../server/search/index/index.ts'
import { parseSearch } from '../../../server/search/request.ts'
import { searchLocally } from '../../../server/search/results.ts'
import { fieldNamed } from '../../../server/search/schema/definition.ts'
import { Visibility } from '../../../server/search/visibility.ts'
import { hasPassed } from '../../../server/values/has-passed.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { Args } from '../../../shared/resp/args.ts'
import { demand } from '../checkers/violation.ts'
import type { Machine } from '../world/machine.ts'
import { INDEXES, QUERIES, type Query, queryLine, TEXT_QUERY } from './queries.ts'
import { type Fields, kindOf, PREFIX, shelfOf } from './shelf.ts'

/** `read` finds the key's record in `db.records`. */
function shelved<Value>({ server }: Node, read: (key: string, db: Database) => Value): Map<string, Value> {
  const db = server.keyspace.databases[0]!
  const values = new Map<string, Value>()
  db.table.each(ref => {
    db.records.load(ref)
    const key = latin1(db.records.bytes, db.records.keyAt, db.records.keyLength)
    if (shelfOf(key) !== undefined) values.set(key, read(key, db))
  })
  return values
}

export function shelvedKeys(node: Node): string[] {
  return [...shelved(node, () => null).keys()]
}

export function digestsAt(node: Node): Map<string, string> {
  return shelved(node, (_, db) => valueDigest(node.server.keyspace, db))
}

/** Null for a key that no index may have. */
function documentsAt(node: Node): Map<string, Fields | null> {
  const { others, state } = node.server.keyspace
  const textOf = ({ bytes, off, len }): string => latin1(bytes, off, len)
  const hashAt = (db: Database): Fields => {
    const { hashes } = others
    const texts: Record<string, string> = {}
    hashes.open(db)
    for (let at = hashes.walk(0); at >= 0; at = hashes.walk(at))
      if (hashes.expiry === 0 || !hasPassed(hashes.expiry, state.now))
        texts[textOf(hashes.element)] = textOf(hashes.value)
    return { ...texts, text: texts.text!, n: Number(texts.n), v: [...Buffer.from(texts.v!)] }
  }
  return shelved(node, (key, db) => {
    const { expireAt } = db.records
    if (!key.startsWith(PREFIX) || (expireAt >= 0 && hasPassed(expireAt, state.now))) return null
    const fields = kindOf(key) === 'JSON' ? JSON.parse(others.documents.open(db).source(0)) : hashAt(db)
    return Number.isFinite(fields.n) ? fields : null
  })
}

/** The keys, and the total of a query that reads none of them. */
function resultOf(index: Index, query: Query, visibility: Visibility): string {
  const request = parseSearch(Args.ofList(queryLine(index.name, query).split(' ')), index.definition, 2)
  const search = (count: number) => {
    const steps = searchLocally(index, request, visibility, { offset: 0, count })
    for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value
  }
  const keys = search(request.count).hits.map(({ key }) => key)
  return `${search(0).total}: ${keys.sort()}`
}

/** `isLast`: also those that are being built, which this completes. */
export function checkIndexes({ host, node }: Machine, isLast: boolean): void {
  const indexes = node.search.list().filter(({ isBuilding }) => isLast || !isBuilding)
  const visibility = new Visibility(node.server.keyspace, null)
  const documents = [...documentsAt(node)].filter(
    ([key, fields]) => fields !== null && visibility.includes(key),
  )
  for (const index of indexes) {
    const own = documents.filter(([key]) => kindOf(key) === INDEXES[index.name])
    for (const query of fieldNamed(index.definition, 'text') ? [...QUERIES, TEXT_QUERY] : QUERIES) {
      const keys = own.filter(([, fields]) => query.matches(fields!)).map(([key]) => key)
      const wanted = `${keys.length}: ${keys.sort()}`
      const found = resultOf(index, query, visibility)
      const text = () => `${query.text} in ${index.name} at ${host} finds ${found}, and a scan ${wanted}`
      demand(found === wanted, 'index', text)
    }
  }
}
