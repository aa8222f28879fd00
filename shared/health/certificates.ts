/** When certificates become a condition. */
import type { Certificate } from '../ports/process.ts'
import type { Finding } from './checkup.ts'
import { count } from './words.ts'

const DAY_MS = 86_400_000
const WARNING_MS = 30 * DAY_MS
/** Of its life. cert-manager and others renew a certificate when a third is left. */
const WARNING_SHARE = 1 / 4

/** In OpenSSL's reason for a failed handshake, on either side. */
export const EXPIRED: RegExp = /certificate (has )?expired/

const NAMES = {
  server: 'its certificate (tls-cert-file)',
  client: 'its client certificate (tls-client-cert-file)',
  issuer: 'the certificate of its CA',
} as const

type Expiries = { readonly [Role in keyof typeof NAMES]?: Omit<Certificate, 'serial'> | null }

/** Those that a handshake depends on, in the order in which they expire; wall-clock ms. */
export function expiriesOf(
  certificates: Expiries | null | undefined,
): { name: string; at: number; warnsAt: number }[] {
  const all = (['server', 'client', 'issuer'] as const).flatMap(role => {
    const { expiresAt: at, lifeMs = Number.POSITIVE_INFINITY } = certificates?.[role] ?? {}
    if (at === undefined) return []
    return [{ name: NAMES[role], at, warnsAt: at - Math.min(WARNING_MS, lifeMs * WARNING_SHARE) }]
  })
  return all.sort((a, b) => a.at - b.at)
}

export function certificateFindings(certificates: Expiries | null | undefined, wallMs: number): Finding[] {
  const first = expiriesOf(certificates).find(({ warnsAt }) => warnsAt <= wallMs)
  if (first === undefined) return []
  const { name, at } = first
  const day = new Date(at).toISOString().slice(0, 10)
  if (at <= wallMs)
    return [{ code: 'certificate-expired', detail: `${name} has expired and new connections fail` }]
  const left = count(Math.ceil((at - wallMs) / DAY_MS), 'day')
  return [{ code: 'certificate-expiring', detail: `${name} expires on ${day} (within ${left})` }]
}
