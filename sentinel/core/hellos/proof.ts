/*
 * How a sentinel that is only heard on a server's channel proves who it is. Redis's sentinels connect to
 * every address in a hello, log in and repeat their hello there, which is their proof. Two of ours would wait
 * for each other, so the one that hears a hello publishes a challenge, and its sender publishes a proof:
 *
 *     challenge,<master name>,<run ID of the sender>,<nonce>
 *     proof,<nonce>,<signatures, separated by spaces>,<the eight fields of a hello>
 *
 * There is a signature for each password of the sender: that for other sentinels, and auth-pass. One that
 * matches a password of the receiver is enough. Sentinels without any password sign with the empty one, which
 * proves nothing. Redis's sentinels ignore both messages, because they do not have eight fields.
 */
import { helloCommand, type Step } from '../context.ts'
import { strangerWith } from '../deployment/strangers.ts'
import { holdsWrites } from '../failover/planned-failover.ts'
import { randomBelow } from '../random.ts'
import { peerPassword } from '../state.ts'
import type { Instance, Master, SentinelState } from '../types.ts'
import { formatHello, type Hello, introduce, parseHello } from './hello.ts'

export const CHALLENGE = 'challenge,'
export const PROOF = 'proof,'

/** A nonce is used for challenges for this long, and accepted in proofs for twice as long, ms. */
const NONCE_MS = 5000
/** With this many pending requests neither message is sent, so that a flood cannot displace our PINGs. */
const PENDING_MAX = 16

/** Asks the sender of a hello, on the server where it was heard, for a proof. */
export function challenge(step: Step, master: Master, server: Instance, runId: string): void {
  if (!mayPublish(master, server)) return
  if (master.nonce === '' || step.now - master.nonceSince > NONCE_MS) {
    master.nonce = `${step.state.myid}-${Math.floor(step.now)}-${randomBelow(step.state, 2 ** 32)}`
    master.nonceSince = step.now
  }
  const text = `${CHALLENGE}${master.name},${runId},${master.nonce}`
  step.send(server, 'hello', [helloCommand(master, server, text)])
}

export function answerChallenge(step: Step, master: Master, server: Instance, text: string): void {
  const [, name, runId, nonce] = text.split(',', 4)
  if (name !== master.name || runId !== step.state.myid || !nonce || !mayPublish(master, server)) return
  // A nonce begins with its maker's run ID. One that knows no badges would take us for a peer.
  if (strangerWith(step, master, nonce.split('-')[0]!) !== undefined) return
  const hello = formatHello(step, master, server)
  const signed = signatures(step.state, master, nonce, hello).join(' ')
  introduce(step, master, server, `${PROOF}${nonce},${signed},${hello}`)
}

/** The hello in a proof; null unless the proof answers our own challenge and has a right signature. */
export function provenHello(step: Step, master: Master, text: string): Hello | null {
  const [, nonce, signed = '', ...fields] = text.split(',')
  if (nonce === '' || nonce !== master.nonce || step.now - master.nonceSince > 2 * NONCE_MS) return null
  const line = fields.join(',')
  const hello = parseHello(line)
  if (hello?.masterName !== master.name) return null
  const theirs = signed.split(' ')
  return signatures(step.state, master, nonce, line).some(ours => theirs.includes(ours)) ? hello : null
}

function signatures(state: SentinelState, master: Master, nonce: string, hello: string): string[] {
  const passwords = new Set([peerPassword(state) ?? '', master.authPass ?? ''])
  if (passwords.size > 1) passwords.delete('')
  return [...passwords].map(password => state.environment.sign(password, `${nonce},${hello}`))
}

function mayPublish(master: Master, server: Instance): boolean {
  return server.command.connected && server.pending < PENDING_MAX && !holdsWrites(master, server)
}
