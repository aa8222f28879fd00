/** INFO tls, with Valkey's fields: the certificates in use, and when they expire. */
import { field, type InfoField } from '../../shared/info/field.ts'
import type { Subject } from './subject.ts'

export const CERTIFICATES: readonly InfoField<Subject>[] = (['server', 'client', 'ca'] as const).flatMap(
  role => [
    field(`tls_${role}_cert_serial`, (s: Subject) => s.process.certificates?.[role]?.serial ?? 'none'),
    field(`tls_${role}_cert_expires_in_seconds`, (s: Subject) => {
      const expiresAt = s.process.certificates?.[role]?.expiresAt ?? 0
      return Math.max(0, Math.floor((expiresAt - s.wallMs) / 1000))
    }),
  ],
)
