/** The handshake of an encrypted link, at the side that accepts. */
import type { Socket } from 'node:net'
import { Connection } from '../net/connection.ts'
import { failureOf } from '../net/dial.ts'
import { failureAt, type Outcomes, REASONS, shakeHands } from './handshake.ts'
import { linkContext } from './link-key.ts'
import { ownCipher } from './own-cipher.ts'

export { shakeHands }

/** Like `shakeHands`. */
export function shakeByKey(
  raw: Socket,
  findKey: (identity: string) => Buffer | null,
  seconds: number,
  { failed, secured }: Outcomes<Connection>,
): () => void {
  const Cipher = ownCipher()
  if (Cipher === null) {
    const terms = { authentication: 'no', seconds, pskCallback: (_: Socket, name: string) => findKey(name) }
    return shakeHands(raw, linkContext(), terms, {
      failed,
      secured: socket => secured(new Connection(socket)),
    })
  }
  const connection = new Connection(raw)
  const { addr, laddr, socket } = connection
  let isPending = true
  const fail = (reason: string, isUsual: boolean): void => {
    if (!isPending) return
    isPending = false
    clearTimeout(timer)
    failed(failureAt(addr, laddr, reason, isUsual))
    socket.destroy()
  }
  const timer = setTimeout(fail, seconds * 1000, REASONS.late(seconds), false).unref()
  // While a process stalls, its peers give up one after the other.
  socket.on('error', error => fail(failureOf(error), !('library' in error)))
  socket.once('close', () => fail(REASONS.closed, true))
  connection.encrypt(
    new Cipher(socket, findKey, () => {
      isPending = false
      clearTimeout(timer)
      connection.pause(true)
      secured(connection)
    }),
  )
  return () => fail(REASONS.crowded, true)
}
