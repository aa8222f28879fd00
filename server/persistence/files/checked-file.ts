/**
 * A `SavedFile` with a checksum and a twin (`shared/disk/checked-text.ts`). At a start either copy repairs
 * the other, and later the scrub has both repaired from memory.
 */
import { crc32 } from '../../../shared/bytes/crc32.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { AtomicFile, type Replacement } from '../../../shared/disk/atomic-file.ts'
import { attempt, orNull } from '../../../shared/disk/attempt.ts'
import {
  type Around,
  BeyondRepair,
  choose,
  EVIDENCE,
  MISSING,
  readCopy,
  stamped,
  TWIN,
} from '../../../shared/disk/checked-text.ts'
import { type Part, replaceTogether } from '../../../shared/disk/replace-together.ts'
import { type Draft, SavedFile } from '../../../shared/disk/saved-file.ts'
import type { Done, Files } from '../../../shared/ports/files.ts'
import type { KeptFile } from '../../engine/damage.ts'
import type { Server } from '../../engine/server.ts'

interface Content {
  /** Absolute. */
  path(): string
  around(): Around
}

const DATA_FILES = ['dbfilename', 'appenddirname', 'quorum-state-file']

export class CheckedFile extends SavedFile {
  /** See `noteSave`. */
  hasFailed = false
  protected readonly server: Server
  private readonly content: Content
  private serial = 0
  /** The file and its twin, where their bytes are known. */
  private readonly kept: (KeptFile | null)[] = [null, null]
  /** The paths that the next save repairs, each with whether it still has the evidence. */
  private readonly damaged = new Map<string, boolean>()

  constructor(server: Server, files: Files, content: Content) {
    super(files, () => {
      const path = content.path()
      return { path, temporary: `${path}.tmp`, bytes: latin1Bytes(stamped(content.around(), ++this.serial)) }
    })
    this.server = server
    this.content = content
    server.damage.keepers.push(() => this.kept.filter(file => file !== null))
  }

  /**
   * The text that was saved last; null without the file. The caller saves soon afterwards, which repairs any
   * damage.
   * @throws FileError
   */
  read(): string | null | BeyondRepair {
    const path = this.content.path()
    const [file, twin] = [readCopy(this.files, path), readCopy(this.files, path + TWIN)]
    this.serial = Math.max(file.serial, twin.serial)
    // Removing the file together with the data is how a server is reset.
    if (file === MISSING && (twin === MISSING || !this.hasData())) return null
    const choice = choose(path, file, twin)
    if (choice instanceof BeyondRepair) return choice
    const { sound, damaged } = choice
    if (damaged !== null) this.found(damaged.path, damaged.what, damaged.next)
    return sound.text
  }

  /** The owner goes on although neither copy is sound. `next` is a sentence that says how. */
  giveUp(next: string): void {
    this.found(this.content.path(), 'neither it nor its twin is sound', next)
  }

  /** Takes the outcome of a save for an owner that repeats it. `complaint` is logged at the first failure. */
  noteSave(failure: string | null, complaint: string): void {
    if (failure !== null && !this.hasFailed)
      this.server.logger.warning(`${complaint}: ${failure}. Trying again.`)
    this.hasFailed = failure !== null
  }

  /** The next save sets the file aside, and counts as its repair. */
  found(path: string, what: string, next: string): void {
    this.damaged.set(path, true)
    this.server.damage.found(path, what, next)
  }

  hasData(): boolean {
    return DATA_FILES.some(name => orNull(() => this.files.existsNow(this.server.store.path(name))))
  }

  protected override replaceNow(draft: Draft): string | null {
    const { files } = this
    for (const [at, place] of placesOf(draft).entries()) {
      const file = new AtomicFile(files, place)
      file.write(draft.bytes, draft.bytes.length)
      file.syncNow()
      if (file.error === null) {
        this.kept[at] = null
        if (this.takesEvidence(place.name)) attempt(() => files.renameNow(place.name, place.name + EVIDENCE))
      }
      file.publish()
      if (file.error !== null) return file.error
      this.keep(at, place.name, draft.bytes)
    }
    this.mended()
    return null
  }

  protected override replace(draft: Draft, done: Done, goesOn: () => boolean): void {
    const { files } = this
    const partOf = (place: Replacement, at: number): Part => ({
      ...place,
      bytes: () => draft.bytes,
      publish: (rename, then) => {
        const { name } = place
        const renamed: Done = error => {
          if (!goesOn()) this.kept[at] = null
          else if (error === null) this.keep(at, name, draft.bytes)
          then(error)
        }
        if (this.takesEvidence(name)) files.rename(name, name + EVIDENCE, () => rename(renamed))
        else rename(renamed)
      },
    })
    const end: Done = error => {
      if (error === null && goesOn()) this.mended()
      done(error)
    }
    replaceTogether(files, placesOf(draft).map(partOf), end, goesOn)
  }

  private takesEvidence(path: string): boolean {
    if (!this.damaged.get(path)) return false
    this.damaged.set(path, false)
    return true
  }

  private keep(at: number, path: string, bytes: Uint8Array): void {
    const file: KeptFile = {
      path,
      size: bytes.length,
      sum: crc32(bytes),
      isCurrent: () => this.kept[at] === file && !this.isSaving,
      mend: () => {
        this.damaged.set(path, true)
        this.repair()
      },
    }
    this.kept[at] = file
  }

  private repair(): void {
    this.save(failure => {
      if (failure !== null) this.server.logger.warning(`Can't repair ${this.content.path()}: ${failure}.`)
    })
  }

  private mended(): void {
    for (const path of this.damaged.keys()) this.server.damage.mended(path)
    this.damaged.clear()
  }
}

function placesOf({ path, temporary }: Draft): Replacement[] {
  return ['', TWIN].map(end => ({
    name: path + end,
    temporary: temporary + end,
    permissions: { like: path },
  }))
}
