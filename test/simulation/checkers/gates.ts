/* The gates keep one word of flags, which is stale if the owner of a fact has not told the authority of it. */
import type { Node } from '../../../server/node/create-node.ts'
import { demand } from './violation.ts'

export function watchGates({ engine, gates, server }: Node): void {
  const endTurn = engine.endTurn.bind(engine)
  engine.endTurn = () => {
    endTurn()
    if (gates.closed === -1) return
    const { state } = server.authority
    demand(
      state === 'primary' || state === 'unconfirmed',
      'gates',
      () => `they are open in the state ${state}`,
    )
  }
}
