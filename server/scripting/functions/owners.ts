/**
 * Who has loaded a library, if that user is confined to some keys. A function runs with the rights of its
 * caller, so such a user may change only its own libraries, and nobody else calls them. The record names the
 * code as well, so it ends when a release that keeps no owners replaces the library.
 */
import type { Metadata } from '../../engine/metadata/metadata.ts'
import type { Library } from './library.ts'

const KIND = 'library-owner'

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
