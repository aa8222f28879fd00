/** INFO tls, with Valkey's fields: the certificates in use, and when they expire. */
import { type Fact, fact } from '../../shared/facts/fact.ts'
import type { Subject } from './subject.ts'

export const CERTIFICATES: readonly Fact<Subject>[] = (['server', 'client', 'ca'] as const).flatMap(role => [
  fact(`tls_${role}_cert_serial`, (s: Subject) => s.process.certificates?.[role]?.serial ?? 'none'),
  fact(`tls_${role}_cert_expires_in_seconds`, (s: Subject) => {
    const expiresAt = s.process.certificates?.[role]?.expiresAt ?? 0
    return Math.max(0, Math.floor((expiresAt - s.wallMs) / 1000))
  }),
])
