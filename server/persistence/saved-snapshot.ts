/**
 * `dbfilename` as this process has last loaded or saved it, for the scrub. Operators move that file away and
 * put backups in its place, so it counts as ours only while it has the same size.
 */
import { orNull } from '../../shared/disk/attempt.ts'
import type { Files } from '../../shared/ports/files.ts'
import type { KeptFile, Summed } from '../engine/damage.ts'
import type { Server } from '../engine/server.ts'

export class SavedSnapshot {
  private known: (Summed & { readonly path: string }) | null = null
  private readonly server: Server
  private readonly files: Files

  constructor(server: Server, files: Files) {
    this.server = server
    this.files = files
  }

  is(name: string, { size, sum }: Summed): void {
    if (this.known !== null) this.server.damage.mended(this.known.path)
    this.known = { path: this.files.resolve(name), size, sum }
  }

  /** A save may replace it from now on, even if that is cancelled or fails. */
  mayChange(): void {
    if (!this.server.damage.unrepaired.has(this.known?.path ?? '')) this.known = null
  }

  kept(mend: () => void): KeptFile[] {
    const { files, known, server } = this
    if (known === null) return []
    const isCurrent = (): boolean =>
      this.known === known &&
      known.path === files.resolve(server.store.path('dbfilename')) &&
      orNull(() => files.infoNow(known.path))?.size === known.size
    return [{ ...known, isCurrent, mend }]
  }
}
