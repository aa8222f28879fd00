/* What a server has under a key, wherever its slot belongs. It is read without a command, so nothing changes. */

import type { Node } from '../../../server/node/create-node.ts'
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import { unpadded } from '../scenarios/strains.ts'

function lookUp({ server }: Node, key: string) {
  const db = server.keyspace.databases[0]!
  const bytes = latin1Bytes(key)
  return db.peekKey(bytes, 0, bytes.length) === 0 ? null : db
}

/** '' if there is no such key. */
export function stringAt(node: Node, key: string): string {
  const records = lookUp(node, key)?.records
  return records === undefined ? '' : latin1(records.valueBytes, records.valueAt, records.valueLength)
}

export function listAt(node: Node, key: string): string[] {
  const db = lookUp(node, key)
  if (db === null) return []
  const { lists } = node.server.keyspace.others
  const elements: string[] = []
  lists.open(db)
  lists.seekEnd(true)
  do {
    lists.read()
    elements.push(unpadded(latin1(lists.element.bytes, lists.element.off, lists.element.len)))
  } while (lists.next())
  return elements
}
