// Three servers whose files can be damaged: those of a deployment of the lab, or of a plain `holdfast up`.

import { execFile, execFileSync, spawn } from 'node:child_process'
import { existsSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { host, layout, type Node } from '../../../cli/appliance/layout.ts'
import type { Medium } from '../../support/harms.ts'
import { Appliance } from '../appliance/appliance.ts'
import { Connection } from '../appliance/connection.ts'
import { until } from '../clock.ts'
import { LabCluster } from '../cluster.ts'
import type { DeploymentName, Settings } from '../deployment.ts'
import type { Network } from '../network.ts'
import { systems } from '../systems.ts'
import { RealMedium } from './medium.ts'

export interface Member {
  readonly host: { readonly address: string }
  readonly port: number
  readonly connection: Connection
  readonly medium: Medium
  readonly logPath: string
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void
  kill(): Promise<void>
  start(): void
}

export interface Site {
  readonly members: readonly Member[]
  /** Why it is not healthy, or undefined. */
  defect(): Promise<string | undefined>
  /** Asks for a planned failover. */
  promote(member: Member): Promise<unknown>
  /** Runs a tool of `holdfast` on it. @returns its output if it fails */
  objection(tool: string): Promise<string | undefined>
}

const cli = join(import.meta.dirname, '../../../dist/cli/main.js')

/** A gigabyte under writes outgrows the default backup-max-size, with or without damage. */
const onlyShortBackups = /^mymaster: 1 problem$.*^warning: Backups do not go back far enough/ms

function objectionOf(...args: string[]): Promise<string | undefined> {
  return new Promise(resolve =>
    execFile(process.execPath, [cli, ...args], (error, out, err) =>
      resolve(error === null ? undefined : `holdfast ${args[0]} exits with ${error.code}:\n${out}${err}`),
    ),
  )
}

function failOver(sentinel: Connection, { host, port }: Member): Promise<unknown> {
  return sentinel.ask('SENTINEL', 'FAILOVER', 'mymaster', 'TO', host.address, port)
}

export async function startLabSite(network: Network, name: DeploymentName, given: Settings): Promise<Site> {
  // With so short a backlog, a replica that was away is fed from the primary's files.
  const settings = {
    ...given,
    directives: [...given.directives, 'repl-backlog-size 16kb', 'scrub-interval 1'],
  }
  const deployment = await (name === 'cluster'
    ? LabCluster.start(systems.quorum, network, settings, 9)
    : Appliance.start(systems.quorum, network, settings))
  const [sentinel] = deployment.sentinels
  const entry = sentinel ?? deployment.primary
  return {
    members: deployment.servers.map(server =>
      Object.assign(server, { medium: new RealMedium(server.path, server.disk) }),
    ),
    defect: () => deployment.defect(),
    promote: member =>
      sentinel ? failOver(sentinel.connection, member) : member.connection.ask('CLUSTER', 'FAILOVER'),
    objection: tool => objectionOf(tool, `${entry.host.address}:${entry.port}`),
  }
}

/** Only in a sandbox, where its default ports are free, and whose end is also that of its processes. */
export async function startUpSite(directory: string): Promise<Site> {
  const data = join(directory, 'data')
  const { nodes } = layout({ port: 6379, sentinelPort: 26379, shards: 0, busPort: 0 }, data)
  const log = openSync(join(directory, 'up.log'), 'a')
  execFileSync('ip', ['link', 'set', 'lo', 'up'])
  spawn(process.execPath, [cli, 'up', '--data', data], { stdio: ['ignore', log, log] })
  const sentinel = new Connection(host, nodes.at(-1)!.port)
  const objection = async (tool: string) => {
    const text = await objectionOf(tool, '--data', data)
    if (text === undefined || onlyShortBackups.test(text)) return undefined
    // Each start of the tool takes the processor from the servers.
    await sleep(1500)
    return text
  }
  await until(() => objection('status'))
  return {
    members: nodes.filter(({ kind }) => kind === 'server').map(supervised),
    defect: () => objection('status'),
    promote: member => failOver(sentinel, member),
    objection,
  }
}

function supervised({ directory, logPath, pidPath, port }: Node): Member {
  const pid = () => Number.parseInt(readFileSync(pidPath, 'latin1'), 10)
  return {
    host: { address: host },
    port,
    connection: new Connection(host, port),
    medium: new RealMedium(directory),
    logPath,
    signal: signal => process.kill(pid(), signal),
    kill() {
      const killed = pid()
      process.kill(killed, 'SIGKILL')
      return until(() => (existsSync(`/proc/${killed}`) ? 'a killed server is still there' : undefined))
    },
    // The supervisor does that.
    start() {},
  }
}
