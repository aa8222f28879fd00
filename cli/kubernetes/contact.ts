/**
 * How a pod asks another process. The tools' survey would do, but a pod becomes its server or sentinel, and
 * would keep all that code in memory for life.
 */

import { fromUtf8 } from '../../shared/config/split-args.ts'
import { type Answer, Conversation, type Peer } from '../../shared/io/net/conversation.ts'
import { keyedBy } from '../../shared/io/tls/link-key.ts'
import { type Info, readInfo } from '../core/connect/info.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { type Credentials, nodeSecretOf } from './pod.ts'

export const ANSWER_MS = { quick: 1000, patient: 5000 } as const

/** Silence and an error reply are Mistakes that name the peer. */
export interface Contact extends Peer, Disposable {
  ask(...words: string[]): Promise<Answer>
  info(...sections: string[]): Promise<Info>
}

export async function contact(
  credentials: Credentials,
  kind: 'server' | 'sentinel',
  { host, port }: Peer,
  withinMs: number = ANSWER_MS.quick,
): Promise<Contact> {
  const fail = (error: Error): never => {
    throw new Mistake(`${host}:${port}: ${error.message}`)
  }
  const { serverUser = '', password, secure, encryptsLinks } = credentials
  const login: [string, string] = kind === 'server' ? [serverUser, nodeSecretOf(credentials)] : ['', password]
  const options = secure ?? (encryptsLinks ? keyedBy([login[0], fromUtf8(login[1])]) : null)
  const talk = await Conversation.open({ host, port }, withinMs, login, options).catch(fail)
  const ask: Contact['ask'] = (...words) =>
    talk.ask(...words).then(answer => (answer instanceof Error ? fail(answer) : answer), fail)
  const info: Contact['info'] = async (...sections) => readInfo(String(await ask('INFO', ...sections)))
  return { host, port, ask, info, [Symbol.dispose]: () => talk.close() }
}

/** The sections `replication` and `keyspace`. */
export async function infoOf(credentials: Credentials, peer: Peer): Promise<Info> {
  using server = await contact(credentials, 'server', peer, ANSWER_MS.patient)
  return await server.info('replication', 'keyspace')
}
