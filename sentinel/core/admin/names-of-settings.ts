/*
 * Aliases for settings of a master, in the file and in SENTINEL SET: Redis's older names, and Valkey's with
 * primary and replica. Files are written with Redis's names, which both programs read.
 */
import { lowerCase } from '../../../shared/bytes/ascii.ts'

const ALIASES: Readonly<Record<string, string>> = {
  'known-slave': 'known-replica',
  'primary-reboot-down-after-period': 'master-reboot-down-after-period',
}

/** The lower-case name under which the setting is stored. */
export function canonicalName(given: string): string {
  const name = lowerCase(given)
  return Object.hasOwn(ALIASES, name) ? ALIASES[name]! : name
}
