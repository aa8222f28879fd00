// Whole deployments behind one address: `holdfast up`, and Valkey with its sentinels behind HAProxy.
import { spawn } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '../../support/appliance.ts'
import { Certificates } from '../../support/certificates.ts'
import { freePort, freePorts } from '../../support/free-port.ts'
import { startHaproxy } from '../../support/haproxy.ts'
import { node } from '../../support/programs.ts'
import { build, portForPeers } from '../failover.ts'

export const kinds = ['proxy', 'primary', 'replicas', 'the rest'] as const
type Kind = (typeof kinds)[number]

export interface Deployment extends AsyncDisposable {
  port: number
  primaryPort: number
  pids: Record<Kind, number[]>
  /** A reply says that a replica has the write, without WAIT. */
  confirmsWrites: boolean
}

function kill(pidFile: string): void {
  try {
    process.kill(Number(readFileSync(pidFile, 'latin1')), 'SIGKILL')
  } catch {
    // It has ended.
  }
}

/** @param cli the file of the `holdfast` command */
export async function startUp(cli: string, ...flags: string[]): Promise<Deployment> {
  const data = mkdtempSync(join(tmpdir(), 'holdfast-bench-up-'))
  const shards = flags.includes('--shards') ? Number(flags[flags.indexOf('--shards') + 1]) : 0
  const nodes = 3 * shards || 6
  const first = await freePorts(nodes + 1)
  const sentinels = shards > 0 ? [] : ['--sentinel-port', first + 3]
  const ports = ['--port', first, ...sentinels, '--proxy-port', first + nodes].map(String)
  // Unlike --no-password, this works with every commit.
  const env = { ...process.env, HOLDFAST_PASSWORD: '' }
  const child = spawn(node, [cli, 'up', '--data', data, ...ports, ...flags], { env })
  let said = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', chunk => (said += chunk))
  const destroy = () => {
    process.off('exit', destroy)
    child.kill('SIGKILL')
    for (const name of readdirSync(data)) kill(join(data, name, 'pid'))
    rmSync(data, { recursive: true, force: true, maxRetries: 5 })
  }
  process.on('exit', destroy)
  try {
    await until('holdfast up', async () => said.includes('stops everything') || child.exitCode !== null)
    if (!said.includes('Applications connect')) throw new Error(`holdfast up has no URL:\n${said}`)
  } catch (error) {
    destroy()
    throw error
  }
  const listed = (role: string) => [
    ...said.matchAll(new RegExp(`^(?:\\w+ +)?${role} +\\S+:(\\d+) +(\\d+)`, 'gm')),
  ]
  const pids = (role: string) => listed(role).map(row => Number(row[2]))
  return {
    port: first + nodes,
    primaryPort: Number(listed('primary')[0]![1]),
    pids: {
      proxy: pids('proxy'),
      primary: pids('primary'),
      replicas: pids('replica'),
      'the rest': [...pids('sentinel'), child.pid!],
    },
    confirmsWrites: true,
    [Symbol.asyncDispose]: async () => destroy(),
  }
}

/** The mode of quorum writes that is like Valkey's `appendfsync everysec`. */
export const ON_RECEIPT = ['--quorum-writes', 'receipt']

export async function startValkey(
  clients?: number,
  tls?: Certificates,
  appendfsync = 'everysec',
): Promise<Deployment> {
  const directives = ['--appendonly', 'yes', '--appendfsync', appendfsync]
  const { primary, replicas, sentinels } = await build('valkey-9.1', directives, tls)
  const port = await freePort()
  const config = [
    'listen bench',
    `bind 127.0.0.1:${port}`,
    'option tcp-check',
    'tcp-check send "INFO replication\\r\\n"',
    'tcp-check expect string role:master',
    `server primary 127.0.0.1:${portForPeers(primary)} check port ${primary.port} inter 1s`,
    ...replicas.map(
      (replica, at) =>
        `server replica-${at} 127.0.0.1:${portForPeers(replica)} check port ${replica.port} inter 1s backup`,
    ),
  ]
  const haproxy = await startHaproxy(port, config.join('\n  '), clients)
  return {
    port,
    primaryPort: portForPeers(primary),
    pids: {
      proxy: [haproxy.pid],
      primary: [primary.pid],
      replicas: replicas.map(({ pid }) => pid),
      'the rest': sentinels.map(({ pid }) => pid),
    },
    confirmsWrites: false,
    async [Symbol.asyncDispose]() {
      haproxy[Symbol.dispose]()
      await Promise.all([...sentinels, ...replicas, primary].map(each => each.stop()))
    },
  }
}

/** The load speaks no TLS, so its ports are those of a tunnel, whose CPU time does not count. */
export async function startWithTls(cli?: string): Promise<Deployment> {
  await using started = new AsyncDisposableStack()
  const tls = started.adopt(new Certificates(), each => each.remove())
  const deployment = started.use(
    await (cli === undefined ? startValkey(undefined, tls) : startUp(cli, '--tls', ...ON_RECEIPT)),
  )
  const [port, primaryPort] = [await freePort(), await freePort()]
  const tunnel = (from: number, to: number) =>
    `listen to-${to}\n  bind 127.0.0.1:${from}\n  server it 127.0.0.1:${to} ssl verify none\n`
  started.use(
    await startHaproxy(port, tunnel(port, deployment.port) + tunnel(primaryPort, deployment.primaryPort)),
  )
  const kept = started.move()
  return { ...deployment, port, primaryPort, [Symbol.asyncDispose]: () => kept.disposeAsync() }
}
