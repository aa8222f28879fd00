/* A run under sentinels: their votes are checked, and an init system starts each server again that exits. */
import { SentinelChecker } from '../checkers/sentinels.ts'
import type { Machine } from '../world/machine.ts'
import { SentinelMachine } from '../world/sentinel-machine.ts'
import type { Appliance } from './appliance.ts'
import { type Hooks, RESTART_MS, Run } from './run.ts'

export abstract class ApplianceRun<Plan> extends Run<Plan> {
  protected readonly appliance: Appliance
  protected readonly votes = new SentinelChecker()

  constructor(appliance: Appliance, plan: Plan, hooks: Hooks) {
    super(appliance, plan, hooks)
    const { votes } = this
    this.appliance = appliance
    for (const sentinel of appliance.sentinels) {
      sentinel.onStart = () => votes.restarted(sentinel)
      sentinel.onStep = actions => votes.stepped(sentinel, actions)
    }
    appliance.onWipe = host => host instanceof SentinelMachine && votes.replaced(host)
    appliance.onNewServer = server => this.supervise(server)
    for (const server of appliance.servers) this.supervise(server)
  }

  /** A server has loaded its data. */
  protected started(_server: Machine): void {}

  protected supervise(server: Machine): void {
    const { appliance, hooks } = this
    server.onCreate = node => hooks.created?.(node, server)
    server.onReady = () => {
      this.started(server)
      hooks.ready?.(server, appliance)
    }
    server.onExit = () => appliance.bootIn(server, RESTART_MS)
  }
}
