/** The ID before a module's value: nine letters of six bits each, and a version of ten bits. */
import type { PagedType } from '../../values/paged/paged-type.ts'
import { pagedTypes } from '../../values/paged/paged-types.ts'

export const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789'
const ALPHABET = `${LETTERS}-_`

const idsByKind: bigint[] = []

export function moduleName(id: bigint): string {
  let name = ''
  for (let shift = 58n; shift >= 10n; shift -= 6n) name += ALPHABET[Number((id >> shift) & 63n)]!
  return name
}

export function moduleVersion(id: bigint): number {
  return Number(id & 1023n)
}

/** The ID with which a type is written. */
export function moduleId({ kind, name, versions }: PagedType): bigint {
  return (idsByKind[kind] ??=
    ([...name].reduce((id, letter) => (id << 6n) | BigInt(ALPHABET.indexOf(letter)), 0n) << 10n) |
    BigInt(versions[0]))
}

/** The type that reads values with this ID, if there is one. */
export function typeOfModule(id: bigint): PagedType | undefined {
  const [letters, version] = [id >> 10n, moduleVersion(id)]
  return pagedTypes.find(
    type => type.native === undefined && type.versions.includes(version) && moduleId(type) >> 10n === letters,
  )
}
