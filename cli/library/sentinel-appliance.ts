/* An appliance with sentinels. They decide everything; this only asks them, and waits. */

import { join } from 'node:path'
import { isOfJournal } from '../../shared/config/journal.ts'
import { hasOwnPrimary } from '../../shared/replication/sites.ts'
import { findGaps } from '../core/deployment/gaps.ts'
import { answers } from '../core/deployment/model.ts'
import { question } from '../core/deployment/question.ts'
import { host, masterName } from '../core/local/layout.ts'
import { membersFor } from '../core/local/members.ts'
import type { Operation } from '../core/operation/operation.ts'
import { follows } from '../core/sites/pair.ts'
import { found } from '../jobs/members/found.ts'
import { follow } from '../jobs/site/follow.ts'
import { promote, rejoin } from '../jobs/site/promote.ts'
import { switchTo } from '../jobs/site/switch.ts'
import type * as api from './api.d.ts'
import { DOWN_AFTER_MS, hasQuorumWrites, NODES_MAX, REPLICAS, serverDirectives } from './defaults.ts'
import { activeAmong, addressOf, Fleet, mostAreActive } from './fleet.ts'
import type { TestNode } from './test-node.ts'

const REFUSED_AFTER_MS = 200
const NOT_ACTIVE = 'This site is not the active one, so it has no primary.'
const FAILOVER_TIMEOUT_MS = 5000

export class SentinelAppliance extends Fleet<api.ApplianceOptions> implements api.Appliance {
  readonly name: string = this.given.name ?? masterName

  /** The options with what a standby takes from the appliance that it follows. */
  static withInherited<Options extends api.ApplianceOptions>(options: Options): Options {
    if (!(options?.standbyOf instanceof SentinelAppliance)) return options
    const model = options.standbyOf.given
    const given = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined))
    const all = { ...model, ...(given as Options) }
    if (!hasQuorumWrites(model) || !hasQuorumWrites(all))
      throw new TypeError('The option standbyOf needs quorumWrites in both appliances.')
    if ([model, all].some(({ config }) => config?.user ?? config?.aclfile))
      throw new TypeError('The option standbyOf does not go with user or aclfile in config: use ACL SETUSER.')
    for (const name of ['name', 'password', 'sentinelPassword'] as const)
      if (all[name] !== model[name])
        throw new TypeError(`A standby gets the ${name} of standbyOf: leave it out.`)
    return all
  }

  get options(): api.Appliance['options'] {
    const { password, sentinelPassword } = this.given
    return {
      name: this.name,
      sentinels: this.sentinels.map(addressOf),
      ...(password === undefined ? {} : { password }),
      ...(sentinelPassword === undefined ? {} : { sentinelPassword }),
    }
  }

  async start(): Promise<void> {
    const { replicas = REPLICAS, sentinels = 3, password, sentinelPassword } = this.given
    const config = serverDirectives(this.given, this.deploymentId)
    const primary = await this.add('server', password, config)
    await primary.restart()
    for (let i = 0; i < replicas; i++)
      await this.add('server', password, { ...config, replicaof: [host, primary.port] })
    const sentinel = this.#monitoring(primary, Math.floor(sentinels / 2) + 1)
    const journal = Object.fromEntries(
      Object.entries(this.given.config ?? {}).filter(([name]) => isOfJournal(name)),
    )
    for (let i = 0; i < sentinels; i++) await this.add('sentinel', sentinelPassword, { ...journal, sentinel })
    await this.startAll()
    await this.add('proxy', password, {
      sentinels: this.sentinels.map(({ port }) => `${host}:${port}`),
      'deployment-id': this.deploymentId,
      'primary-name': this.name,
      'logins-from': join(this.sentinels[0]!.dir, 'sentinel.conf'),
    })
    await Promise.all([this.startAll(), this.#found()])
    await this.healthy()
    const { standbyOf } = this.given
    if (!(standbyOf instanceof SentinelAppliance)) return
    await this.#changeSite(op => follow(op, standbyOf.target))
  }

  async switchSite(): Promise<TestNode> {
    await this.#changeSite(switchTo)
    return this.primary()
  }

  async promoteSite(): Promise<TestNode> {
    await this.#changeSite(op => promote(op, { force: true }))
    return this.primary()
  }

  rejoinSite(): Promise<void> {
    return this.#changeSite(rejoin)
  }

  primary(): Promise<TestNode> {
    return this.primaryAmong(this.servers)
  }

  replicas(): Promise<TestNode[]> {
    return this.replicasAmong(this.servers)
  }

  failover(): Promise<TestNode> {
    return this.failoverAmong(this.servers)
  }

  override async kill(node?: api.Server): Promise<TestNode> {
    return super.kill(node === undefined ? await this.primary() : node)
  }

  async healthy(): Promise<void> {
    await this.until('The appliance is not healthy', async op => {
      const { problems, site, servers } = await findGaps(
        op.connections,
        activeAmong([...this.servers, ...this.sentinels]),
      )
      if (site.role === 'candidate') problems.push('the site is taking over')
      const isFed = site.role === 'standby' && servers.some(({ info }) => info?.site?.primary)
      if (isFed && !servers.every(follows)) problems.push('not all servers follow')
      return problems.length === 0 || problems.join(', ')
    })
  }

  protected primaryAmong(servers: readonly TestNode[]): Promise<TestNode> {
    return this.until('The sentinels name no primary', async op => {
      const asked = await Promise.all(activeAmong(this.sentinels).map(each => question(op.connections, each)))
      if (asked.length === 0) return 'none is running'
      if (!asked.some(({ row }) => hasOwnPrimary(row?.['site-role']))) throw new Error(NOT_ACTIVE)
      if (!asked.every(answers)) return 'they do not answer'
      // The leader of a failover keeps the old primary in its row until all replicas follow the new one.
      const told = await Promise.all(
        asked.map(each => op.ask<string[] | null>(each, 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', this.name)),
      )
      const named = servers.find(({ port }) => told.every(address => Number(address?.[1]) === port))
      if (named === undefined) return 'they do not agree'
      return named.active ? named : `${named.name} is down and has not been replaced`
    })
  }

  protected async handOver(op: Operation, old: TestNode): Promise<true | string> {
    const [sentinel] = activeAmong(this.sentinels)
    const row = sentinel && (await question(op.connections, sentinel)).row
    if (!row) return 'no sentinel answers'
    if (Number(row.port) !== old.port) return true
    if (row.flags === 'master') await op.ask(sentinel!, 'SENTINEL', 'FAILOVER', this.name)
    return 'the sentinels have begun it'
  }

  protected async afterDeath({ kind }: TestNode): Promise<void> {
    if (kind === 'server' && mostAreActive(this.sentinels) && this.canLead(this.servers)) await this.healthy()
  }

  async #found(): Promise<void> {
    const members = membersFor([...this.servers, ...this.sentinels, ...this.proxies])
    await this.run('The appliance was not founded', op => found(op, { members }))
  }

  async #changeSite(job: (op: Operation) => Promise<unknown>): Promise<void> {
    await this.run('The site has not changed its role', job)
    await this.healthy()
  }

  /** The arguments of a sentinel's `sentinel` lines. */
  #monitoring(primary: TestNode, quorum: number): api.Argument[][] {
    const { name } = this
    const { password, sentinelPassword, downAfterMs = DOWN_AFTER_MS } = this.given
    return [
      ['monitor', name, host, primary.port, quorum],
      ['deployment-id', name, this.deploymentId],
      ['down-after-milliseconds', name, downAfterMs],
      ['refused-after-milliseconds', name, REFUSED_AFTER_MS],
      ['failover-timeout', name, FAILOVER_TIMEOUT_MS],
      ['parallel-syncs', name, NODES_MAX],
      ...(password === undefined ? [] : [['auth-pass', name, password]]),
      ...(sentinelPassword === undefined ? [] : [['sentinel-pass', sentinelPassword]]),
    ]
  }
}
