/* An operator who runs the real `holdfast members`, one command at a time, and repeats it until it is done. */
import assert from 'node:assert'
import { bareTarget } from '../../../cli/core/connect/target.ts'
import { Mistake } from '../../../cli/core/errors/mistake.ts'
import { sleep } from '../../../cli/core/io/ports.ts'
import { type Operation, operate } from '../../../cli/core/operation/operation.ts'
import { warn } from '../../../cli/core/output/output.ts'
import { changeMembers } from '../../../cli/jobs/members/change.ts'
import { found } from '../../../cli/jobs/members/found.ts'
import type { DeploymentMember, DeploymentRecord } from '../../../shared/replication/deployment.ts'
import type { Done } from '../attempts.ts'
import { count, type Tally } from '../checkers/excuses.ts'
import type { Deployment } from '../quorum/deployment.ts'
import { SERVER_PORT } from '../scenarios/appliance.ts'
import type { Host } from '../world/host.ts'
import { Machine } from '../world/machine.ts'
import type { SeededRandom } from '../world/random.ts'
import { SENTINEL_PORT, SentinelMachine } from '../world/sentinel-machine.ts'
import { ToolProcess } from '../world/tool-ports.ts'
import type { Change } from './plan.ts'

const SERVERS_MAX = 9
/** Half of the difference at which the tool waits. */
const SKEW_MS = 1000

export class Operator {
  /** What the command that is under way has last said; null if there is none. */
  work: string | null = null
  /** Whether the next attempt founds again, with --accept-loss. */
  private hasLostAll = false
  onFounding: () => void = () => {}
  private wanted: DeploymentMember[]
  private sentinelsBuilt: number
  private readonly deployment: Deployment
  private readonly tally: Tally

  constructor(deployment: Deployment, tally: Tally, voters = deployment.servers.length) {
    this.deployment = deployment
    this.tally = tally
    this.sentinelsBuilt = deployment.hosts.length - deployment.servers.length
    this.wanted = [...deployment.hosts, ...deployment.proxies].map((host, i) => entryOf(host, i < voters))
  }

  /** Whether a sentinel has the record. */
  get isKnown(): boolean {
    return this.deployment.sentinels.some(({ state }) => state.masters.get('m').record !== null)
  }

  found(): void {
    this.repeat(op => found(op, { members: this.wanted }))
  }

  /** No server has the deployment's data any more. */
  foundAnew(): void {
    const { deployment } = this
    count(this.tally, 'members found --accept-loss')
    // It has refused, because a server has the record but no sync set.
    const holder = this.hasLostAll && deployment.servers.find(({ node }) => node.deployment.record !== null)
    if (holder) this.appoint(holder)
    if (holder) deployment.world.time.after(100, () => deployment.command(holder, 'QUORUM ACCEPT-LOSS'))
    for (const primary of deployment.primaries.filter(({ node }) => node.server.damage.withholdsData)) {
      count(this.tally, 'replica-promote-diverged')
      const allow = 'CONFIG SET replica-promote-diverged'
      deployment.commands(primary, [`${allow} yes`, 'REPLICAOF NO ONE', `${allow} no`], 1000, () => {})
    }
    this.hasLostAll = true
    if (this.work === null) this.found()
  }

  /** Without quorum writes, if no sentinel or no voter has the record. */
  appointHolder(): void {
    const holders = this.deployment.servers.filter(({ node }) => node.deployment.record !== null)
    const voter = holders.find(({ node }) =>
      node.deployment.voters?.some(({ id }) => id === node.quorum.memberId),
    )
    if (!this.isKnown || voter === undefined) this.appoint(voter ?? holders[0])
  }

  /** Adds a host whose entry has moved away with its disk, and empties one that the tool has refused. */
  complete(adds: boolean): void {
    const { deployment } = this
    const confirmed = deployment.primaries.filter(({ node }) => node.deployment.state === 'confirmed')
    const isMissing = ({ host }): boolean =>
      confirmed[0]?.node.deployment.record.members.every(each => each.host !== host)
    if (adds && this.work === null && this.wanted.some(isMissing)) {
      count(this.tally, 'members add')
      this.repeat(op => changeMembers(op, this.wanted))
    }
    const refused = confirmed.find(each => this.work?.includes(`${each.host}:${SERVER_PORT} has other data`))
    if (refused === undefined || !isMissing(refused)) return
    count(this.tally, 'empty directory')
    refused.kill()
    deployment.wipe(refused)
    refused.boot()
  }

  /** Repeats the last change, if the record lacks it. A forced promotion of a site may have undone it. */
  insist({ members }: DeploymentRecord): void {
    const text = (all: readonly DeploymentMember[]) => `${all.map(({ host, role }) => host + role).sort()}`
    if (this.work === null && text(members) !== text(this.wanted))
      this.repeat(op => changeMembers(op, this.wanted))
  }

  /** The commands of `failover --accept-loss` without a sync set, and of `relocate`. */
  appoint(primary: Machine): void {
    const { deployment } = this
    count(this.tally, 'failover --accept-loss, relocate')
    const place = `${primary.host} ${SERVER_PORT}`
    for (const server of deployment.servers)
      deployment.command(server, `REPLICAOF ${server === primary ? 'NO ONE' : place}`)
    for (const sentinel of deployment.sentinels) deployment.command(sentinel, `SENTINEL RELOCATE m ${place}`)
  }

  begin(change: Change, dice: SeededRandom): Done {
    const { deployment } = this
    const voters = this.wanted.filter(({ role }) => role === 'voter').map(({ host }) => host)
    const voter = dice.pick(deployment.servers.filter(({ host }) => voters.includes(host)))
    const grows = change === 'add' || change === 'replace'
    if (this.work !== null || (grows && deployment.servers.length >= SERVERS_MAX)) return null
    if (change === 'remove' && voters.length <= 3) return null
    if (change === 'found again') {
      this.found()
      return 'the same command'
    }
    const leaves = { replace: voter, remove: voter, 'replace sentinel': dice.pick(deployment.sentinels) }[
      change
    ]
    const comes = grows
      ? deployment.scaleUp()
      : change === 'replace sentinel'
        ? this.newSentinel()
        : undefined
    this.wanted = [
      ...this.wanted.filter(({ host }) => host !== leaves?.host),
      ...(comes ? [entryOf(comes)] : []),
    ].map(each => ({ ...each, drained: (change === 'drain' && each.host === voter.host) || undefined }))
    // Half of those that are removed are left running.
    const stops = dice.chance(0.5)
    this.repeat(async op => {
      await changeMembers(op, this.wanted)
      if (leaves instanceof Machine) deployment.removeServer(leaves)
      else if (leaves) deployment.sentinels.splice(deployment.sentinels.indexOf(leaves), 1)
      if (stops) leaves?.kill()
    })
    return [leaves, comes, change === 'drain' && voter].flatMap(each => each?.host ?? []).join(' ')
  }

  private newSentinel(): SentinelMachine {
    const { deployment } = this
    const sentinel = new SentinelMachine(
      deployment.world,
      `10.0.2.${++this.sentinelsBuilt}`,
      deployment.sentinelConfig(),
    )
    sentinel.periods = deployment.sentinels[0].periods
    deployment.sentinels.push(sentinel)
    sentinel.boot()
    return sentinel
  }

  private repeat(command: (op: Operation) => Promise<unknown>): void {
    const witness = (_, words) => void (words[1] === 'FOUND' && this.onFounding())
    const { world } = this.deployment
    // The sentinels of `up` take orders only from their own machine, where its operator is.
    const host = world.written ? '127.0.0.1' : 'operator'
    void new ToolProcess(world, { witness, host }).start(() => this.untilDone(command))
  }

  private async untilDone(command: (op: Operation) => Promise<unknown>): Promise<void> {
    const target = { ...bareTarget([]), name: 'm', timeoutMs: 500 }
    const options = { seeds: this.wanted, waitMs: 2000, tell: warn }
    this.work = 'it has begun'
    for (let pauseMs = 0; this.work !== null; pauseMs = 300) {
      await sleep(pauseMs)
      try {
        if (this.hasLostAll)
          await operate(target, options, op => found(op, { members: this.wanted, acceptLoss: true }))
        this.hasLostAll = false
        await operate(target, options, command)
        this.work = null
      } catch (error) {
        if (error instanceof Mistake) warn((this.work = error.message))
        // Only an event can end the run.
        else return this.deployment.world.time.after(0, () => assert.ifError(error))
        if (this.work.includes('synchronize the clocks')) this.setClocks()
      }
    }
  }

  private setClocks(): void {
    const wrong = this.deployment.servers.filter(({ skewMs }) => Math.abs(skewMs) > SKEW_MS)
    count(this.tally, 'set-ntp', wrong.length)
    for (const server of wrong) server.skewMs = 0
  }
}

function entryOf(member: Host, votes = true): DeploymentMember {
  const { host } = member
  if (member instanceof SentinelMachine) return { kind: 'sentinel', host, port: SENTINEL_PORT }
  if (!(member instanceof Machine)) return { kind: 'proxy', host, port: SERVER_PORT }
  return { kind: 'server', host, port: SERVER_PORT, role: votes ? 'voter' : 'learner' }
}
