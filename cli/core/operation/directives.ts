/** A server's configuration, for jobs. Operators rename CONFIG and REPLICAOF away, or deny them to a user. */
import { type Fields, parsePairs } from '../../../shared/health/fields.ts'
import { Session } from '../connect/session.ts'
import { bareTarget, login } from '../connect/target.ts'
import type { Contact, Member, Place } from '../deployment/model.ts'
import { attempt } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import type { Operation } from './operation.ts'
import { nameOf, Refusal } from './refusal.ts'

/** In an error reply, or in the `Refused` that quotes one. */
const LACKS_COMMAND = /(^|: )(ERR unknown command|NOPERM)/
const HAS_NO_FILE = /without a config file/

/** Empty if the server does not tell. */
export async function directivesOf(op: Operation, server: Contact, ...names: string[]): Promise<Fields> {
  return parsePairs(await (await op.connections.session(server)).request(['CONFIG', 'GET', ...names]))
}

/** Before the first change of a job that sets this directive. */
export async function refuseWithoutConfig(op: Operation, server: Contact, line: string): Promise<void> {
  const error = await op.errorOf(server, 'CONFIG', 'GET', 'port')
  if (LACKS_COMMAND.test(error ?? ''))
    throw new Refusal(
      `${nameOf(server)} lacks CONFIG, or this user may not run it; put "${line}" into the files of the ` +
        'servers, and restart them one by one, the primary last',
    )
}

export async function askAndSave(
  op: Operation,
  server: Contact,
  ...words: (string | number)[]
): Promise<void> {
  await op.ask(server, ...words)
  const saved = await attempt(op.ask(server, 'CONFIG', 'REWRITE'))
  if (saved instanceof Mistake && !HAS_NO_FILE.test(saved.message))
    op.warnOnce(`${saved.message} It has taken "${words.join(' ')}", and may forget that at a restart.`)
}

/**
 * Saves a directive that must outlast a restart, once `setting` has set it. If either fails, it warns and
 * returns false.
 */
export async function saveOrWarn(
  op: Operation,
  server: Member,
  line: string,
  setting: Promise<unknown>,
): Promise<boolean> {
  const saved = await attempt(setting.then(() => op.ask(server, 'CONFIG', 'REWRITE')))
  if (!(saved instanceof Mistake)) return true
  op.warnOnce(`${saved.message} Put "${line}" into the configuration of ${server.where}.`)
  return false
}

/** The sentinels need SLAVEOF, so that name is left where the other is gone. */
export async function replicate(op: Operation, server: Contact, primary: Place | null): Promise<void> {
  const words = primary === null ? ['NO', 'ONE'] : [primary.host, primary.port]
  await askAndSave(op, server, 'REPLICAOF', ...words).catch((error: Error) => {
    if (!LACKS_COMMAND.test(error.message)) throw error
    return askAndSave(op, server, 'SLAVEOF', ...words)
  })
}

/** Connects with the caller's login and the target's certificates. Null if that works, or is unknown. */
export async function failureOfCall(op: Operation, caller: Contact, called: Member): Promise<Mistake | null> {
  const { masteruser, masterauth } = await directivesOf(op, caller, 'masteruser', 'masterauth')
  if (masterauth === undefined) return null
  const { isEncrypted, tls, timeoutMs } = op.target
  const logins = { url: undefined, sentinel: undefined, server: login(masteruser, masterauth) }
  const target = { ...bareTarget([]), isEncrypted, tls, timeoutMs, logins }
  return attempt(Session.with(called.address, 'server', target, async () => null))
}
