/** The names by which a client's certificate can stand for a user. */
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { fromUtf8 } from '../../config/split-args.ts'

/** The names, in latin1, in the `field` (`tls-auth-clients-user`) of a client's verified certificate. */
export function userNamesOf(socket: Socket, field: string): string[] {
  if (field === 'off' || (socket as TLSSocket).authorized !== true) return []
  const { subject, subjectaltname = '' } = (socket as TLSSocket).getPeerCertificate()
  if (field === 'CN') return [subject?.CN ?? []].flat().slice(0, 1).map(fromUtf8)
  // Node writes a value with special characters as JSON, with its commas escaped.
  const uris = subjectaltname.split(', ').flatMap(name => (name.startsWith('URI:') ? [name.slice(4)] : []))
  return uris.map(uri => (uri.startsWith('"') ? JSON.parse(uri) : uri))
}
