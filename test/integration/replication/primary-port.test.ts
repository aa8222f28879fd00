/* `primary-port` leads to the primary, whichever server accepts the connection. */
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setImmediate as nextRound, setTimeout as sleep } from 'node:timers/promises'
import { afterAll, expect, test } from 'vitest'
import { Conversation } from '../../../shared/io/net/conversation.ts'
import { freePort } from '../../support/free-port.ts'
import { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { startHoldfast, stopAll } from '../../support/server-process.ts'

const host = '127.0.0.1'
const directory = join(import.meta.dirname, '../../support/kubernetes')
const [cert, key] = [join(directory, 'api-cert.pem'), join(directory, 'api-key.pem')]
const PATIENCE_MS = 30_000

afterAll(stopAll)

test.concurrent.each(['TCP', 'TLS'])('%s: a demoted server closes its clients, then relays', async kind => {
  const tls = ['--tls-cert-file', cert, '--tls-key-file', key, '--tls-ca-cert-file', cert]
  const args = kind === 'TLS' ? [...tls, '--tls-replication', 'yes', '--tls-auth-clients', 'no'] : []
  const secure = kind === 'TLS' ? { ca: readFileSync(cert) } : null
  const open = (port: number) => Conversation.open({ host, port }, PATIENCE_MS, undefined, secure)
  const [oldPort, newPort] = [await freePort(), await freePort()]
  for (const port of [oldPort, newPort]) await startHoldfast({ args: [...args, '--primary-port', `${port}`] })
  const early = await open(oldPort)
  expect(await early.ask('SET', 'k', 'v')).toBe('OK')
  await early.ask('REPLICAOF', host, String(newPort))
  await expect(early.ask('SET', 'k', 'w')).rejects.toThrow('the connection was closed')
  const late = await open(oldPort)
  let acknowledged = 0
  const write = async () => {
    for (let left = 1000; left > 0; left--) {
      expect(await late.ask('INCR', 'count')).toBe(++acknowledged)
      await late.ask('BLPOP', 'nothing', '0.02')
    }
  }
  await expect(write()).rejects.toThrow('the connection was closed')
  const direct = await open(newPort)
  expect(await direct.ask('GET', 'count')).toBe(String(acknowledged))
  direct.close()
})

/** A primary, and a replica whose `primary-port` is `port`. */
async function startRelay(...args: string[]) {
  const primary = await startHoldfast()
  const port = await freePort()
  const follow = ['--replicaof', `${host} ${primary.port}`]
  const replica = await startHoldfast({ args: [...follow, '--primary-port', `${port}`, ...args] })
  return { primary, replica, port }
}

test.concurrent('a blocked client of the port gets no error from a plain FAILOVER', async ({ expect }) => {
  const port = await freePort()
  const primary = await startHoldfast({
    args: ['--primary-port', `${port}`, '--repl-diskless-sync-delay', '0'],
  })
  await startHoldfast({ args: ['--replicaof', `${host} ${primary.port}`] })
  const [admin, blocked] = [await primary.connect(), await RawClient.connect({ port })]
  const popped = blocked.send('BRPOP', 'jobs', 0).catch((error: Error) => error.message)
  await expect.poll(async () => plain(await admin.send('INFO'))).toMatch(/blocked_clients:1\r.*state=online/s)
  expect(plain(await admin.send('FAILOVER'))).toBe('OK')
  expect(await popped).toBe('the server closed the connection')
})

test.concurrent('relays count against maxclients, and end although neither peer does anything', async ({
  expect,
}) => {
  // The watchdog's thread would open descriptors at a time of its own.
  const { primary, replica, port } = await startRelay('--maxclients', '5', '--busy-limit', '0')
  const admin = await replica.connect()
  const info = async () => plain(await admin.send('INFO'))
  await expect.poll(info).toMatch(/connected_clients:2\r.*master_link_status:up/s)
  const descriptors = () => readdirSync(`/proc/${replica.pid}/fd`).length
  const before = descriptors()
  primary.pause()
  // It accepts all of them at once, before a relay can have ended.
  replica.pause()
  const mute = Array.from({ length: 20 }, () => connect({ host, port, allowHalfOpen: true }))
  const heard = mute.map(socket => {
    const { promise, resolve } = Promise.withResolvers<string>()
    socket.once('data', chunk => resolve(String(chunk))).once('end', () => resolve(''))
    return promise
  })
  await Promise.all(mute.map(socket => once(socket, 'connect')))
  replica.resume()
  const full = '-ERR max number of clients reached\r\n'
  expect((await Promise.all(heard)).toSorted()).toEqual([...Array(3).fill(''), ...Array(17).fill(full)])
  await expect.poll(descriptors).toBeLessThanOrEqual(before)
  primary.resume()
  for (const socket of mute) socket.destroy()
})

test.concurrent('a relay ends together with a reply, so that no request is lost', async () => {
  const { port } = await startRelay()
  const socket = connect({ host, port }).setEncoding('latin1')
  let last = 'request'
  let closed = false
  socket.on('end', () => {
    closed = true
  })
  // Like redis-py, it looks whether the connection is closed before it sends a request.
  socket.on('data', async () => {
    last = 'reply'
    await sleep(5)
    await nextRound()
    if (closed) return
    last = 'request'
    socket.write('BLPOP nothing 0.05\r\n')
  })
  socket.write('PING\r\n')
  await once(socket, 'close')
  expect(last).toBe('reply')
})
