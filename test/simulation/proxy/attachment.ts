/* PROXY ATTACH for tests that play the proxy themselves. */
import { type Attachment, PROXY_VERSION } from '../../../shared/resp/proxy-protocol.ts'

export function attachment(fields: Partial<Attachment>): string {
  const login = { secret: 'a', user: '', password: '', addr: '', names: {}, clientId: 0, tag: 0 }
  const past = { attempt: 1, ticket: '', wroteIn: '', wroteTo: 0, answered: 0, doubts: {} }
  return `PROXY ATTACH ${JSON.stringify({ version: PROXY_VERSION, ...login, ...past, ...fields })}`
}
