/** The fields of INFO stats that count refused logins and requests, in both processes. */
import type { AclLog } from '../acl/acl-log.ts'
import { field, type InfoField } from './field.ts'

const FIELDS = [
  ['acl_access_denied_auth', 'auth'],
  ['acl_access_denied_cmd', 'command'],
  ['acl_access_denied_key', 'key'],
  ['acl_access_denied_channel', 'channel'],
  ['acl_access_denied_tls_cert', 'tls-cert'],
  ['acl_access_denied_db', 'database'],
] as const

export function denialFields<Subject>(logOf: (subject: Subject) => AclLog): InfoField<Subject>[] {
  return FIELDS.map(([fieldName, reason]) =>
    field(fieldName, (subject: Subject) => logOf(subject).counts[reason]),
  )
}
