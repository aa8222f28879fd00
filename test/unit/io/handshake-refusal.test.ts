/*
 * A refused client gets a TLS alert before the connection closes. Without one it cannot name the cause, and
 * redis-cli may die of SIGPIPE without a word.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import type { AddressInfo, Socket } from 'node:net'
import { createSecureContext } from 'node:tls'
import { afterAll, expect, test } from 'vitest'
import { listen } from '../../../shared/io/net/listener.ts'
import { shakeHands } from '../../../shared/io/tls/handshake.ts'
import { Certificates } from '../../support/certificates.ts'

const certificates = new Certificates()
afterAll(() => certificates.remove())

const STRANGER = ['-cert', certificates.path('stranger.crt'), '-key', certificates.path('stranger.key')]

/** Keeps this thread busy, so that the client's last message is there before the round ends. */
function blockUntilClientHasFinished(): void {
  const never = new Int32Array(new SharedArrayBuffer(4))
  for (let i = 0; i < 6000 && !certificates.read('states').includes('write finished'); i++)
    Atomics.wait(never, 0, 0, 10)
}

test.each([
  ['-tls1_2', 'no certificate', [], 'fatal', 'peer did not return a certificate'],
  ['-tls1_3', 'no certificate', [], 'fatal', 'peer did not return a certificate'],
  ['-tls1_2', "a stranger's certificate", STRANGER, 'warning:close notify', 'certificate verify failed'],
  ['-tls1_3', "a stranger's certificate", STRANGER, 'warning:close notify', 'certificate verify failed'],
])('a busy server sends an alert to a client with %s and %s', async (version, _, shown, alert, reason) => {
  const context = createSecureContext({ ...certificates.shown('server'), ca: certificates.read('ca.crt') })
  const failures: string[] = []
  const outcomes = {
    secured: (socket: Socket) => socket.destroy(),
    failed: ({ text }: { text: string }) => failures.push(text),
  }
  const listener = await listen({ host: '127.0.0.1', port: 0 }, 1, raw => {
    shakeHands(raw, context, { authentication: 'yes', seconds: 600 }, outcomes)
    raw.once('readable', () => setImmediate(blockUntilClientHasFinished))
  })
  const address = `127.0.0.1:${(listener.address() as AddressInfo).port}`
  const states = openSync(certificates.path('states'), 'w')
  const args = ['s_client', '-connect', address, '-state', '-ign_eof', version, ...shown]
  await once(spawn('openssl', args, { stdio: ['ignore', 'ignore', states] }), 'exit')
  closeSync(states)
  // The listener closes only after its connections.
  await once(listener.close(), 'close')
  expect(failures).toEqual([expect.stringContaining(reason)])
  expect(certificates.read('states')).toContain(`alert read:${alert}`)
})
