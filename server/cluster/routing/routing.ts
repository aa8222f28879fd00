/** The data side of a cluster node, as its commands see it. */
import type { Engine } from '../../engine/engine.ts'
import { dropSlot } from './drop-slot.ts'
import { redirectMisplaced } from './misplaced-clients.ts'
import type { Router } from './router.ts'

export class Routing {
  readonly router: Router
  private readonly engine: Engine

  constructor(engine: Engine, router: Router) {
    this.engine = engine
    this.router = router
    router.topology.onChange.push(() => redirectMisplaced(engine, router))
  }

  /** CLUSTER FLUSHSLOT: returns the number of deleted keys. */
  flush(slot: number): number {
    return dropSlot(this.engine, slot, { notifies: true })
  }
}
