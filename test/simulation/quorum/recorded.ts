/* Real servers with a `deployment-id`, for scenarios that found the deployment themselves. */
import { ID } from './record.ts'
import { Trio } from './trio.ts'

export class Recorded extends Trio {
  constructor(mode = 'receipt', count = 3) {
    super(`deployment-id ${ID}\nquorum-writes ${mode}`, count)
    this.world.run(1250)
  }

  static founded(mode = 'receipt', count = 3, voters = 3): Recorded {
    const it = new Recorded(mode, count)
    it.demand(it.servers[0], it.founding(it.servers.slice(0, voters)))
    it.world.run(1000)
    return it
  }
}
