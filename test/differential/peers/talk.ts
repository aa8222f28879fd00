/* What the tests of this directory share: short conversations with a server. */
import { plain } from '../../support/reply.ts'

/**
 * Sends requests on a new connection; their words are separated by spaces unless they are given as a list.
 */
export async function talk(to, requests) {
  const client = await to.connect()
  const replies = await client.pipeline(requests.map(each => (Array.isArray(each) ? each : each.split(' '))))
  client.close()
  return replies
}

/** The reply to one request, as plain values. */
export async function ask(to, request) {
  return plain((await talk(to, [request]))[0])
}
