/*
 * A process whose clients all connect at once and send INFO, and all leave at once.
 * storm.ts tcp|tls <address> <port> <pid> <clients> prints what went wrong, the time until the last reply,
 * and the server's CPU time until then.
 */
import { connect } from 'node:net'
import { connect as connectTls, createSecureContext } from 'node:tls'
import { cpuUs } from '../../benchmark/process-usage.ts'
import { now } from '../clock.ts'

const patienceMs = 120_000
const [protocol, host, ...numbers] = process.argv.slice(2)
const [port, pid, clients] = numbers.map(Number) as [number, number, number]
/** The default also makes a post-quantum key, so this process would be slower than the server. */
const secureContext = createSecureContext({ ecdhCurve: 'X25519' })
const options = { host, port, secureContext, rejectUnauthorized: false }

/** @returns what went wrong. The connection stays open. */
function ask(): Promise<string | undefined> {
  return new Promise(resolve => {
    const socket = protocol === 'tls' ? connectTls(options) : connect(options)
    socket.setTimeout(patienceMs, () => resolve('no reply to INFO'))
    socket.on('error', error => resolve(error.message)).on('close', () => resolve('the connection ended'))
    socket.once('data', reply => resolve(reply[0] === 0x2d ? String(reply).slice(1).trim() : undefined))
    socket.write('*1\r\n$4\r\nINFO\r\n')
  })
}

const [began, usedBefore] = [now(), cpuUs(pid)]
const troubles = (await Promise.all(Array.from({ length: clients }, ask))).filter(Boolean)
const result = { troubles, tookMs: now() - began, cpuMs: (cpuUs(pid) - usedBefore) / 1000 }
process.stdout.write(JSON.stringify(result), () => process.exit())
