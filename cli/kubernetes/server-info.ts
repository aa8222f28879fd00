/** Asks a server for INFO without the tools' code, which a running pod should not have to load. */
import { type Fields, parseInfo } from '../../shared/health/fields.ts'
import { Conversation, type Peer } from '../../shared/io/net/conversation.ts'
import type { OwnPod } from './pod.ts'

const ANSWER_WITHIN_MS = 5000

/** The sections `replication` and `keyspace`. */
export async function infoOf(
  { serverUser = '', password, secure }: Pick<OwnPod, 'serverUser' | 'password' | 'secure'>,
  server: Peer,
): Promise<Fields> {
  const conversation = await Conversation.open(server, ANSWER_WITHIN_MS, [serverUser, password], secure)
  const answer = await conversation.ask('INFO', 'replication', 'keyspace').finally(() => conversation.close())
  if (answer instanceof Error) throw answer
  return parseInfo(String(answer))
}
