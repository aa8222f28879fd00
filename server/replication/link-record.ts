/** How the link has fared since this server became a replica, for INFO. Times are by `Wiring.now`. */
export class LinkRecord {
  /** Attempts to connect: all of them, and those since the link was last lost. */
  attempts = 0
  recentAttempts = 0
  /** Meaningful while the link is up. */
  upSince = 0
  /** 0 while the link is up, and before it has first been. */
  private lostAt = 0
  private earlierDownMs = 0

  attempted(): void {
    this.attempts++
    this.recentAttempts++
  }

  established(now: number): void {
    this.earlierDownMs = this.downMs(now)
    this.lostAt = 0
    this.upSince = now
  }

  lost(now: number): void {
    this.lostAt = now
    this.recentAttempts = 0
  }

  /** All the time that the link has been down since it was first up. */
  downMs(now: number): number {
    return this.earlierDownMs + (this.lostAt === 0 ? 0 : now - this.lostAt)
  }
}
