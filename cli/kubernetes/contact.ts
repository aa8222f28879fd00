/**
 * How a pod asks another process. The tools' survey would do, but a pod becomes its server or sentinel, and
 * would keep all that code in memory for life.
 */
import { type Answer, Conversation, type Peer } from '../../shared/io/net/conversation.ts'
import { type Info, readInfo } from '../core/connect/info.ts'
import { Mistake } from '../core/errors/mistake.ts'
import type { Credentials } from './pod.ts'

export const ANSWER_MS = { quick: 1000, patient: 5000 } as const

/** Silence and an error reply are Mistakes that name the peer. */
export interface Contact extends Peer, Disposable {
  ask(...words: string[]): Promise<Answer>
  info(...sections: string[]): Promise<Info>
}

export async function contact(
  { serverUser = '', password, secure }: Credentials,
  kind: 'server' | 'sentinel',
  { host, port }: Peer,
  withinMs: number = ANSWER_MS.quick,
): Promise<Contact> {
  const fail = (error: Error): never => {
    throw new Mistake(`${host}:${port}: ${error.message}`)
  }
  const login = [kind === 'server' ? serverUser : '', password] as const
  const talk = await Conversation.open({ host, port }, withinMs, login, secure).catch(fail)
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
