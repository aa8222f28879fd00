/**
 * Identifies the history of our data: its replication ID and, after a promotion or a change of the primary's
 * ID, the previous ID with the offset up to which both histories are the same (PSYNC2). Offsets in the
 * protocol start at one: the byte at log position `p` is requested as `p + 1`.
 */
import { lowerCase } from '../../shared/bytes/ascii.ts'
import type { Random } from '../../shared/ports/random.ts'
import { Ancestry } from '../log/ancestry.ts'

export const NO_ID = '0'.repeat(40)

export class History {
  id: string
  /** The previous ID, or forty zeros. */
  secondId: string
  /** The first byte that the second ID does not cover, starting at one; -1 without a second ID. */
  secondOffset: number
  /** The previous ID if its primary has handed over to this server, with all that it had; otherwise ''. */
  inheritedId = ''
  /** Whether our data matches `id` and the log's end, so that a primary may continue from there. */
  known: boolean
  private readonly random: Random
  private readonly ancestry: Ancestry

  constructor(random: Random, ancestry: Ancestry = new Ancestry()) {
    this.ancestry = ancestry
    this.random = random
    this.id = random.hex(40)
    this.secondId = NO_ID
    this.secondOffset = -1
    this.known = true
    ancestry.begin(this.id)
  }

  /** Begins a new history, which no other server shares. */
  renew(): void {
    this.adopt(this.random.hex(40))
  }

  /** Takes over the history of a primary after a full sync. */
  adopt(id: string): void {
    this.id = id
    this.inheritedId = ''
    this.secondId = NO_ID
    this.secondOffset = -1
    this.known = true
    this.ancestry.begin(id)
  }

  /** Our history is a new one that branched off from history `id` at `offset`. */
  continueFrom(id: string, offset: number): void {
    this.inheritedId = ''
    this.secondId = id
    this.secondOffset = offset + 1
  }

  /** Begins a new history at `offset` (the log's end), with a new ID unless one is given. */
  branch(offset: number, id = this.random.hex(40)): void {
    this.continueFrom(this.id, offset)
    this.id = id
    this.known = true
    this.ancestry.branch(id, offset)
  }

  /** The offset at which we left history `id`: beyond the log if we have not, -1 if it is unknown. */
  sharedEnd(id: string): number {
    const named = this.ancestry.branches.find(branch => branch.id === id)
    return named?.end ?? (id === this.secondId ? this.secondOffset - 1 : -1)
  }

  /**
   * Whether a server that wants byte `wanted` (starting at one) of history `id` next shares everything before
   * it with us.
   */
  shares(id: string, wanted: number): boolean {
    const asked = lowerCase(id)
    return asked === this.id || (asked === this.secondId && wanted <= this.secondOffset)
  }
}
