/* Which complaints of the applications behind a proxy have an excuse. */
import { count, type Tally } from '../checkers/excuses.ts'
import { demand } from '../checkers/violation.ts'
import type { Subject } from '../scenarios/strains.ts'
import type { ProxyMachine } from '../world/proxy-machine.ts'
import type { Complaint } from './application.ts'

const SNAPSHOT = /Starting BGSAVE|(saving|rewriting) started|Saving the final RDB|DB saved/
const LOAD = /Done loading RDB|DB loaded from/

export class Complaints {
  private readonly lives = new Set<{ readonly alive: boolean } | null>()
  /** When the latest snapshot began; and the latest before some server has loaded one. */
  private snapshotAt = -1
  private loadedSnapshotAt = -1
  private readonly appliance: Subject
  private readonly tally: Tally

  constructor(appliance: Subject, tally: Tally) {
    const { onNote, time } = appliance.world
    this.appliance = appliance
    this.tally = tally
    onNote.add((_who, text) => {
      if (SNAPSHOT.test(text)) this.snapshotAt = time.now
      if (LOAD.test(text)) this.loadedSnapshotAt = this.snapshotAt
    })
  }

  /** After each step. */
  look(): void {
    for (const { life } of this.appliance.servers) this.lives.add(life)
  }

  judge(proxy: ProxyMachine, name: string, { text, addr, sentAt }: Complaint): void {
    // The fault `reset` has struck between the application and its proxy.
    if (addr !== null && text !== 'closed') return
    const ended = [...this.lives].filter(life => life?.alive === false).length
    if (ended >= 2 && text.includes('may have hung or ended a server')) return count(this.tally, 'two deaths')
    demand(addr !== null, 'exactly once', () => `${name}: ${text}`)
    const reason = proxy.reasons.get(addr!)
    const isStated = /unknown-outcome|missed-messages/.test(`${reason}`) && sentAt <= this.loadedSnapshotAt
    demand(isStated, 'stays open', () => `${proxy.host} has closed a connection of ${name}: ${reason}`)
    count(this.tally, 'reply in a snapshot')
  }
}
