/*
 * Runs in new namespaces: a connection for each request, while the kernel has 250 ports for outgoing
 * connections. The clients bring ports of their own, as if they were on other hosts. Prints the figures.
 */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { RawClient } from '../../support/raw-client.ts'
import { startUp } from './deployments.ts'

const CONNECTIONS = 50_000
const AT_ONCE = 20
const PATIENCE_MS = 5000

if (process.pid !== 1) throw new Error('this program changes the network, so it needs its own namespaces')
execFileSync('ip', ['link', 'set', 'lo', 'up'])
writeFileSync('/proc/sys/net/ipv4/ip_local_port_range', '62000 65001')
await using appliance = await startUp(process.argv[2]!, '--set', 'protected-mode=no')
writeFileSync('/proc/sys/net/ipv4/ip_local_port_range', '61000 61249')
// By default the kernel reuses a port in TIME_WAIT on loopback, though not between hosts.
writeFileSync('/proc/sys/net/ipv4/tcp_tw_reuse', '0')

let [opened, served] = [0, 0]

/** Gives up at its first failure. */
async function visit(): Promise<void> {
  while (opened < CONNECTIONS) {
    const at = opened++
    // At another address, so that no port of the appliance is in the way.
    const from = { localAddress: '127.0.0.2', localPort: 2000 + at }
    const client = new RawClient(connect({ host: '127.0.0.1', port: appliance.port, ...from }), PATIENCE_MS)
    const reply = await client.send('SET', 'visitor', at).catch(() => undefined)
    client.close()
    if (reply?.kind !== 'simple') return
    served++
  }
}

const start = performance.now()
await Promise.all(Array.from({ length: AT_ONCE }, visit))
const rate = (served * 1000) / (performance.now() - start)
console.log(JSON.stringify({ 'served of 50,000': served, 'connections/s': rate }))
