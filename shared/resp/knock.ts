/**
 * How Holdfast's own connections ask for a place beyond `maxclients` (shared/net/reserve.ts): they spell the
 * name of their first command like `pING`. Every server ignores the case of a name, so unlike a request of
 * its own, this needs no permission, has no reply, and works before AUTH and with Redis and Valkey.
 * Any request that is spelled so also stays out of the slow log.
 */
import { lowerCase, upperCase } from '../bytes/ascii.ts'

export function knock(name: string): string {
  return lowerCase(name.slice(0, 1)) + upperCase(name.slice(1))
}

export function isKnock(name: string): boolean {
  return /^[a-z][A-Z]+$/.test(name)
}
