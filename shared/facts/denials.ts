/** The fields of INFO stats that count refused logins and requests, in both processes. */
import type { AclLog } from '../acl/acl-log.ts'
import { type Fact, fact } from './fact.ts'

const FIELDS = [
  ['acl_access_denied_auth', 'auth'],
  ['acl_access_denied_cmd', 'command'],
  ['acl_access_denied_key', 'key'],
  ['acl_access_denied_channel', 'channel'],
  ['acl_access_denied_tls_cert', 'tls-cert'],
  ['acl_access_denied_db', 'database'],
] as const

export function denialFacts<Subject>(logOf: (subject: Subject) => AclLog): Fact<Subject>[] {
  return FIELDS.map(([field, reason]) => fact(field, (subject: Subject) => logOf(subject).counts[reason]))
}
