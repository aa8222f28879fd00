/**
 * Who has loaded a library, if that user is confined to some keys. A function runs with the rights of its
 * caller, so such a user may change only its own libraries, and nobody else calls them. The record names the
 * code as well, so it ends when a release that keeps no owners replaces the library.
 *
 * Code that leaves the server names its owner in a last line, so that a copy has the same one. To Redis that
 * line is a comment. A server takes it off when it loads the code.
 */
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Entry } from '../../engine/metadata/format.ts'
import type { Metadata } from '../../engine/metadata/metadata.ts'
import { digestOf, type Library } from './library.ts'

const KIND = 'library-owner'
const MARK = '\n-- Holdfast runs this library only for the user '

/** Null for a library of the administrators. */
export function ownerOf(metadata: Metadata, { name, digest }: Library): string | null {
  const record = metadata.get(KIND, name)
  return record?.startsWith(`${digest} `) ? record.slice(digest.length + 1) : null
}

/** On a primary. `library` is what has that name now. */
export function setOwner(
  metadata: Metadata,
  name: string,
  library: Library | undefined,
  owner: string | null,
): void {
  if (library === undefined || owner === null) metadata.delete(KIND, name)
  else if (ownerOf(metadata, library) !== owner) metadata.set(KIND, name, `${library.digest} ${owner}`)
}

export function marked(code: Uint8Array, owner: string | null): Uint8Array {
  return owner === null ? code : Buffer.concat([code, latin1Bytes(MARK + owner)])
}

/** For a tool that has read both from a file. */
export function withOwners(codes: readonly Uint8Array[], metadata: readonly Entry[]): Uint8Array[] {
  const records = metadata.filter(({ kind }) => kind === KIND).map(({ value }) => value.split(' '))
  const owners = new Map(records.map(([digest, owner]) => [digest, owner]))
  return codes.map(code => marked(code, owners.get(digestOf(code)) ?? null))
}

export interface Unmarked {
  readonly code: Uint8Array
  readonly owner: string | null
}

/** Takes all marks off, or a replica would take off the next one. The last counts. */
export function unmarked(given: Uint8Array): Unmarked {
  let code = given
  let owner: string | null = null
  for (;;) {
    const at = code.lastIndexOf(10)
    const line = at < 0 ? '' : latin1(code.subarray(at))
    if (!line.startsWith(MARK)) return { code, owner }
    owner ??= line.slice(MARK.length)
    code = code.subarray(0, at)
  }
}
