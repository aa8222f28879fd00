/**
 * The connections beyond `maxclients` that have not shown yet who they are. A newcomer always gets a place,
 * at the expense of the oldest connection of the host that has most. So nobody can keep the lobby occupied.
 */
import type { DescriptorLimit } from '../ports/network.ts'

export const LOBBY_PLACES = 128
/**
 * The descriptors that guests leave free. A file gets the lowest free one, so without a margin it would take
 * the one that was freed for the next connection.
 */
const MARGIN = 6

interface Guest {
  readonly host: string | undefined
  readonly evict: () => void
}

export class Lobby {
  private readonly descriptors: DescriptorLimit
  /** The oldest first. */
  private readonly guests = new Set<Guest>()

  constructor(descriptors: DescriptorLimit) {
    this.descriptors = descriptors
  }

  /**
   * Takes a place until the returned function is first called, or `evict` is. Null if the connection has a
   * descriptor that is kept for files.
   */
  enter(fd: number, host: string | undefined, evict: () => void): (() => void) | null {
    const { descriptors, guests } = this
    const isScarce = descriptors.scarce(fd)
    if (isScarce || guests.size >= LOBBY_PLACES || descriptors.exhausted(MARGIN)) this.makeRoom()
    if (isScarce) return null
    const guest = { host, evict }
    guests.add(guest)
    return () => void guests.delete(guest)
  }

  private makeRoom(): void {
    let most: Guest[] = []
    for (const ofHost of Map.groupBy(this.guests, ({ host }) => host).values()) {
      if (ofHost.length > most.length) most = ofHost
    }
    const [oldest] = most
    if (oldest === undefined) return
    this.guests.delete(oldest)
    oldest.evict()
  }
}
