/* Runs in a new network namespace, and prints what a client gets there whose address is not of loopback. */
import { execFileSync } from 'node:child_process'
import { connect } from 'node:net'
import { networkInterfaces } from 'node:os'
import { fixedSentinel } from '../../support/fixed-sentinel.ts'
import { freePort } from '../../support/free-port.ts'
import { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { startHoldfast, startProxy, startRedis, stopAll } from '../../support/server-process.ts'

const [LOCAL, REMOTE] = ['127.0.0.1', '10.0.0.9']

async function ask(localAddress: string, port: number, line: string): Promise<string> {
  const client = new RawClient(connect({ host: LOCAL, port, localAddress }), 60_000)
  const reply = await client.send(...line.split(' '))
  client.close()
  return reply.kind === 'error' ? reply.text : String(plain(reply))
}

if (Object.keys(networkInterfaces()).length > 0) throw new Error('This needs a new network namespace.')
execFileSync('ip', ['link', 'set', 'lo', 'up'])
execFileSync('ip', ['address', 'add', `${REMOTE}/32`, 'dev', 'lo'])
try {
  const server = await startHoldfast({ args: ['--enable-debug-command', 'local'] })
  const relay = await freePort()
  await startHoldfast({ args: ['--replicaof', `${LOCAL} ${server.port}`, '--primary-port', `${relay}`] })
  const { port } = await startProxy([await fixedSentinel(server.port)])
  const beforeRedis = await startProxy([await fixedSentinel((await startRedis()).port)])
  const replies = {
    relay: String(await connect({ host: LOCAL, port: relay, localAddress: REMOTE }).toArray()),
    beforeRedis: await ask(REMOTE, beforeRedis.port, 'PING'),
    proxy: await ask(REMOTE, port, 'PING'),
    opened: await ask(LOCAL, port, 'CONFIG SET protected-mode no'),
    info: await ask(REMOTE, port, 'CLIENT INFO'),
    debug: await ask(REMOTE, port, 'DEBUG SLEEP 0'),
  }
  console.log(JSON.stringify(replies))
} finally {
  await stopAll()
}
