/* `primary-port` leads to the primary, whichever server accepts the connection. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { Conversation } from '../../shared/io/conversation.ts'
import { dial } from '../../shared/io/dial.ts'
import { freePort } from '../support/free-port.ts'
import { startHoldfast, stopAll } from '../support/server-process.ts'

const host = '127.0.0.1'
const folder = join(import.meta.dirname, '../support/kubernetes')
const [cert, key] = [join(folder, 'api-cert.pem'), join(folder, 'api-key.pem')]
const PATIENCE_MS = 30_000

afterAll(stopAll)

test.concurrent.each(['TCP', 'TLS'])('%s: a demoted server relays, then ends all its clients', async kind => {
  const tls = ['--tls-cert-file', cert, '--tls-key-file', key, '--tls-ca-cert-file', cert]
  const args = kind === 'TLS' ? [...tls, '--tls-replication', 'yes', '--tls-auth-clients', 'no'] : []
  const secure = kind === 'TLS' ? { ca: readFileSync(cert) } : null
  const open = (port: number) => Conversation.open({ host, port }, PATIENCE_MS, undefined, secure)
  const [oldPort, newPort] = [await freePort(), await freePort()]
  for (const port of [oldPort, newPort]) await startHoldfast({ args: [...args, '--primary-port', `${port}`] })
  const early = await open(oldPort)
  expect(await early.ask('SET', 'k', 'v')).toBe('OK')
  await early.ask('REPLICAOF', host, String(newPort))
  const late = await open(oldPort)
  let acknowledged = 0
  const write = async () => {
    for (let left = 1000; left > 0; left--) {
      expect(await late.ask('INCR', 'count')).toBe(++acknowledged)
      await late.ask('BLPOP', 'nothing', '0.02')
    }
  }
  await expect(write()).rejects.toThrow('the connection ended')
  await expect(early.ask('PING')).rejects.toThrow()
  const direct = await open(newPort)
  expect(await direct.ask('GET', 'count')).toBe(String(acknowledged))
  direct.close()
})

test('a relay is no way around protected mode', async () => {
  const primary = await startHoldfast()
  const port = await freePort()
  const follow = ['--replicaof', `${host} ${primary.port}`]
  await startHoldfast({ args: [...follow, '--primary-port', `${port}`, '--protected-mode', 'yes'] })
  const outsider = dial({ host, port, source: '127.0.0.2' }, null, () => {})
  expect(String(await outsider.toArray())).toMatch(/^-DENIED/)
})
