// One host with three servers, three sentinels and a proxy. The servers have the directives of `holdfast up`,
// without backups.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Daemon } from '../appliance/daemon.ts'
import { objectionOf } from '../appliance/up.ts'
import { until } from '../clock.ts'
import type { Host } from '../network.ts'
import { directivesOfUp } from '../recovery/up-settings.ts'
import { systems } from '../systems.ts'

const { quorum } = systems
const proxyProgram = join(import.meta.dirname, '../../../dist/proxy/main.js')
/** As after `holdfast init`. */
const downAfterMs = 5000

export class Site {
  readonly servers: Daemon[]
  readonly sentinels: Daemon[]
  readonly proxy: Daemon
  readonly all: Daemon[]
  /** How tools name it. */
  readonly target: string

  constructor(id: string, host: Host, parent: string) {
    const directory = join(parent, id)
    mkdirSync(directory)
    const first = `${host.address} 6379`
    const usual = directivesOfUp(quorum, directory).filter(
      line => !/^(control-|backup-|deployment-id)/.test(line),
    )
    const daemon = (port: number, command: readonly string[], lines: string[]) =>
      new Daemon(host, port, command, join(directory, `${port}`), lines)
    const config = [...usual, ...quorum.directives, `deployment-id ${id}`]
    this.servers = [0, 1, 2].map(n =>
      daemon(6379 + n, quorum.server, [...config, n ? `replicaof ${first}` : '']),
    )
    this.sentinels = [0, 1, 2].map(n =>
      daemon(26379 + n, quorum.sentinel, [
        `sentinel monitor mymaster ${first} 2`,
        `sentinel deployment-id mymaster ${id}`,
        `sentinel down-after-milliseconds mymaster ${downAfterMs}`,
      ]),
    )
    const sentinels = this.sentinels.map(({ port }) => `${host.address}:${port}`)
    this.target = sentinels.join()
    this.proxy = daemon(16379, [process.execPath, proxyProgram], [])
    // It takes none of a server's directives.
    writeFileSync(`${this.proxy.path}.conf`, `port 16379\nsentinels ${sentinels.join(' ')}\n`)
    this.all = [...this.servers, ...this.sentinels, this.proxy]
  }

  async found(): Promise<void> {
    for (const each of this.all) each.start()
    const named = (kind: string, all: Daemon[]) =>
      all.map(({ host, port }) => `${kind}=${host.address}:${port}`)
    const members = [...this.servers, ...this.sentinels]
    for (const { connection } of members) await connection.demand('INFO')
    await this.tool(
      'members',
      'found',
      ...named('server', this.servers),
      ...named('sentinel', this.sentinels),
    )
  }

  /** Runs `holdfast`, aimed at this site. */
  async tool(...args: string[]): Promise<void> {
    const objection = await objectionOf(...args, '-u', this.target)
    if (objection !== undefined) throw new Error(objection)
  }

  /** A field of each server's INFO. */
  async numbers(section: string, field: string): Promise<number[]> {
    const infos = await Promise.all(this.servers.map(({ connection }) => connection.info(section)))
    return infos.map(info => Number(info[field]))
  }

  /** Until no server syncs or writes a snapshot. */
  untilSettled(patienceMs: number): Promise<void> {
    return until(async () => {
      const infos = await Promise.all(this.servers.map(({ connection }) => connection.info()))
      const isBusy = info =>
        info.master_link_status === 'down' ||
        info.aof_rewrite_in_progress !== '0' ||
        info.site_lag_seconds > 1
      return infos.some(isBusy) ? 'a server still syncs, or rewrites its file' : undefined
    }, patienceMs)
  }
}
