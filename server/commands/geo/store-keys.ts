/**
 * Key specs of GEORADIUS and GEORADIUSBYMEMBER, where options may name a key to store under: the last one
 * counts.
 */

import type { KeySpec } from '../../../shared/command/command.ts'
import { type FoundKeys, keyBit } from '../../../shared/command/found-keys.ts'
import type { Args } from '../../../shared/resp/args.ts'

export function storeKeys(optionsFrom: number): KeySpec[] {
  const find = { last: 0, step: 1, limit: 0 }
  return [
    { flags: ['RO', 'access'], begin: { index: 1 }, find },
    { flags: ['OW', 'update'], begin: { keyword: 'STORE', startFrom: optionsFrom }, find },
    { flags: ['OW', 'update'], begin: { keyword: 'STOREDIST', startFrom: optionsFrom }, find },
  ]
}

export function findStoreKeys(args: Args, optionsFrom: number, found: FoundKeys): boolean {
  found.add(1, keyBit.RO | keyBit.access)
  let stored = 0
  for (let i = optionsFrom - 1; i + 1 < args.argc; i++) {
    if (args.is(i, 'STORE') || args.is(i, 'STOREDIST')) stored = ++i
  }
  if (stored > 0) found.add(stored, keyBit.OW | keyBit.update)
  return true
}
