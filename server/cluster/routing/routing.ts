/** The data side of a cluster node. It exists before the engine, which is handed its router. */
import type { Engine } from '../../engine/engine.ts'
import type { Server } from '../../engine/server.ts'
import { ClusterNode, NodeFlag } from '../cluster-node.ts'
import { Topology } from '../topology.ts'
import { dropSlot } from './drop-slot.ts'
import { redirectMisplaced } from './misplaced-clients.ts'
import { SlotRouter } from './router.ts'

export class Routing {
  readonly router: SlotRouter
  private engine!: Engine

  constructor(server: Server) {
    const myself = new ClusterNode(server.random.hex(40), NodeFlag.primary | NodeFlag.myself)
    this.router = new SlotRouter(server, new Topology(myself))
  }

  attach(engine: Engine): void {
    const { router } = this
    this.engine = engine
    router.topology.onChange.push(() => redirectMisplaced(engine, router))
  }

  /** CLUSTER FLUSHSLOT: returns the number of deleted keys. */
  flush(slot: number): number {
    return dropSlot(this.engine, slot, { notifies: true })
  }
}
