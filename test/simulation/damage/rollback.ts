/* What the rollback of a member's directory may cost: writes that only one other has, if one has been away. */
import { LOSS } from '../checkers/alarms.ts'
import { listAt } from '../checkers/data.ts'
import type { AcceptedLoss } from '../checkers/lists.ts'
import type { Machine } from '../world/machine.ts'
import type { Group } from './groups.ts'

export class Rollback {
  /** When the first one has happened. */
  at: number | null = null
  private readonly group: Group
  private readonly others: readonly Machine[]
  private wasOneAway = false
  /** The elements that both others had at the last look, and those that they have had time to sync. */
  private common = new Set<string>()
  private safe = new Set<string>()

  constructor(group: Group, victim: Machine) {
    this.group = group
    this.others = group.members.filter(each => each !== victim)
  }

  look(): void {
    const { lists, members, world } = this.group
    const isAway = ({ host, isPaused, isReady }: Machine): boolean =>
      !isReady || isPaused || members.some(other => world.network.isCut(host, other.host))
    this.wasOneAway ||= this.at !== null && this.others.some(isAway)
    const [one, other] = this.others.map(
      ({ isReady, node }) => new Set(isReady ? lists.flatMap(list => listAt(node, list)) : []),
    )
    const common = one!.intersection(other!)
    this.safe = this.safe.union(common.intersection(this.common))
    this.common = common
  }

  /** A silent one is not accepted. */
  loss(kept: readonly string[]): AcceptedLoss | null {
    const tells = (line: string): boolean => line.includes(LOSS) || line.includes('known to be committed')
    if (!this.wasOneAway || !this.group.world.trace.some(tells)) return null
    const sent = new Set(this.group.operations.flatMap(each => (each.kind === 'append' ? each.element : [])))
    const elements = sent.difference(this.safe).difference(new Set(kept))
    return { from: this.at!, until: this.group.world.time.now, elements }
  }
}
