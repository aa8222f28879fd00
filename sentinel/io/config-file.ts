/**
 * Where a sentinel saves its state: in its configuration file, like Redis's, or, if that cannot be written,
 * in a separate state file. Everything is asynchronous, while Redis's sentinel waits for the disk.
 *
 * Each save tries these places in order:
 *
 *   1. The configuration file, replaced by renaming.
 *   2. The same file in place: a file that is mounted by itself cannot be replaced (EBUSY), and in a
 *      read-only directory nothing can be renamed.
 *   3. A state file next to it: `sentinel.conf.state`.
 *   4. A state file under `dir`, whose name contains a digest of the configuration file's path, because
 *      several sentinels may share the directory.
 *
 * A file without write permission is never replaced, even if the directory would allow it. At the next start
 * a state file has precedence (config/saved-state.ts), so a save to the configuration file counts only when
 * the state files have been removed.
 *
 * Each file gets a twin beside it (config/twin.ts, shared/disk/checked-text.ts), if its directory allows.
 */
import { accessSync, constants, existsSync, fstatSync, statSync } from 'node:fs'
import { access, readFile, rm, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { sha1Into } from '../../shared/bytes/sha1.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import { ConfigError } from '../../shared/config/error.ts'
import { BeyondRepair, HOW_TO_EDIT, TWIN } from '../../shared/disk/checked-text.ts'
import {
  existsChecked,
  PRIVATE,
  repairChecked,
  replaceWithTwin,
  type Warn,
} from '../../shared/io/disk/checked-files.ts'
import { systemReason } from '../../shared/io/disk/config-files.ts'
import { writeFileLater } from '../../shared/io/disk/small-files.ts'
import {
  configuredIn,
  configuredWith,
  formatSaved,
  parseSaved,
  type SavedState,
} from '../config/saved-state.ts'
import { faultOfConfig, formatTwin } from '../config/twin.ts'
import type { StateFile } from '../node/ports.ts'
import { isDamaged } from './damage.ts'
import { formatMark, markOf, overwriteFile, repairTorn } from './durable-file.ts'

/** A state file contains passwords, which the configuration file may hide from other users. */
const STATE_MODE = 0o600
const CONFIG_MODE = 0o640
const WAY_OUT = 'Remove both while no failover is under way, and this sentinel starts from its configuration.'
const WRITE_BITS = 0o222

/**
 * Why a sentinel cannot start with this file, in Redis's words; null: its state can be saved. Departs from
 * Redis: the file need not be writable if a state file can be written.
 */
export function refuseConfigFile(path: string | null, dir = process.cwd()): string | null {
  if (path === null) return 'Sentinel needs config file on disk to save state. Exiting...'
  const reason = whyNotWritable(path)
  if (reason === null || (existsSync(path) && statePaths(path, dir).some(canBeWritten))) return null
  return `Sentinel config file ${path} is not writable: ${reason}. Exiting...`
}

/** Whether nobody has the permission to write the file, which shows that it is meant to stay as it is. */
export function isReadOnly(path: string): boolean {
  return ((statSync(path, { throwIfNoEntry: false })?.mode ?? WRITE_BITS) & WRITE_BITS) === 0
}

/**
 * The saved state for this configuration, the newest if there are several state files; null: there is none.
 */
export function findSaved(path: string, dir = process.cwd(), warn: Warn = () => {}): SavedState | null {
  let newest: SavedState | null = null
  for (const place of statePaths(path, dir)) {
    if (!existsChecked(place)) continue
    const { text } = orRefuse(`Can't read the state file ${place}`, () => repairChecked(place, warn))
    const saved = parseSaved(place, text)
    if (newest === null || saved.count > newest.count) newest = saved
  }
  return newest
}

/**
 * Repairs a configuration file that was being overwritten in place when the process ended; see repairTorn.
 * @throws ConfigError when it cannot be written
 */
export function repairConfigFile(path: string, dir = process.cwd()): boolean {
  if (!existsSync(path)) return false
  return orRefuse(`Can't repair ${path} from its copy`, () => repairTorn(path, copyPaths(path, dir)))
}

function orRefuse<T>(what: string, work: () => T): T {
  try {
    return work()
  } catch (error) {
    if (error instanceof BeyondRepair)
      throw new ConfigError(null, `${error.message} ${WAY_OUT} ${HOW_TO_EDIT}`, true)
    throw new ConfigError(null, `${what}: ${systemReason(error)}`, true)
  }
}

export interface ConfigFileOptions {
  /** Directory for state files and copies; the working directory by default. */
  readonly dir?: string
  /** The `sentinel` lines of the configuration, as this process read it. */
  readonly configured?: readonly string[]
  /** The contents of a state file at the start. */
  readonly saved?: SavedState | null
  /** Called when the state goes to another file than before, with the reason. */
  readonly moved?: (path: string, reason: string) => void
  /** Is told of damage. */
  readonly warn?: Warn
}

export class ConfigFile implements StateFile {
  readonly path: string
  private readonly dir: string
  /** The `sentinel` lines of the configuration, as this process read or wrote them. */
  private configured: readonly string[]
  /** The lines that are not in the file itself; null until known. */
  private elsewhere: readonly string[] | null
  private readonly moved: (path: string, reason: string) => void
  /**
   * The text that we know to be in the configuration file, on disk; and a mark that shows whether it is still
   * unchanged.
   */
  private durable: string | null
  private mark: string | null
  /** Whether there is no state file. */
  private alone: boolean
  /** Number of saves into state files; the next one is one higher. */
  private count: number
  /** The file that the state was last written to; null: the configuration file. */
  private place: string | null
  /** Whether the file is a mount point, which it will remain. */
  private fixed: boolean
  /** The permissions for a configuration file that has to be created. */
  private bits = CONFIG_MODE
  private readonly warn: Warn
  /** The files of the last save that nobody else may change, with their texts. */
  private kept: [path: string, text: string][] = []
  /** Whether the configuration file must be written even if its text stays. */
  private isSuspect = false
  /** It is damaged, and `durable` stands in for its text. */
  private isConfigLost = false
  private lastChange: ((old: string) => string) | null = null
  /** Saves and scrubs run one at a time. */
  private queue: Promise<void> = Promise.resolve()

  constructor(path: string, options: ConfigFileOptions = {}) {
    this.path = path
    this.dir = options.dir ?? process.cwd()
    this.configured = options.configured ?? []
    this.elsewhere = null
    this.moved = options.moved ?? (() => {})
    this.durable = null
    this.mark = null
    this.alone = false
    this.count = options.saved?.count ?? 0
    this.place = options.saved?.path ?? null
    this.fixed = false
    this.warn = options.warn ?? (() => {})
  }

  save(change: (old: string) => string, done: (problem: string | null) => void): void {
    this.queue = this.queue.then(() => this.update(change)).then(done)
  }

  /** Reads the files of the last save, and saves again if one is damaged. */
  scrub(): Promise<void> {
    this.queue = this.queue.then(async () => {
      let isDue = this.place === null && (await this.isConfigDamaged())
      for (const [path, sound] of this.kept) {
        if (await isDamaged(path, ({ text }) => (text === sound ? null : 'it has changed'), this.warn))
          isDue = this.isSuspect = true
      }
      if (isDue) await this.update(this.lastChange!)
    })
    return this.queue
  }

  private async isConfigDamaged(): Promise<boolean> {
    const { durable: text, mark, path } = this
    if (text === null) return false
    if (this.isConfigLost) return true
    const bits = await stat(path).then(
      ({ mode }) => mode & 0o770,
      () => STATE_MODE,
    )
    this.isConfigLost = await isDamaged(path, found => faultOfConfig(found, { text, mark }), this.warn)
    if (this.isConfigLost) this.bits = bits
    return this.isConfigLost
  }

  /**
   * Saves the result of `change`, which gets the file's text (latin1), or '' for a state file. Returns null
   * once it is on disk where the next start finds it; otherwise the system's reason why it could not be
   * written anywhere.
   */
  async update(change: (old: string) => string): Promise<string | null> {
    let reason: string
    this.lastChange = change
    try {
      await this.saveInConfig(change)
      this.place = null
      return null
    } catch (error) {
      reason = systemReason(error)
    }
    for (const place of statePaths(this.path, this.dir)) {
      const text = formatSaved(this.path, this.count + 1, this.configured, change(''))
      this.kept = []
      try {
        await replaceWithTwin(place, text, STATE_MODE)
      } catch {
        continue
      }
      this.kept = [place, place + TWIN].map(path => [path, text])
      this.count++
      this.alone = false
      if (this.place !== place) this.moved(place, reason)
      this.place = place
      return null
    }
    return reason
  }

  private async saveInConfig(change: (old: string) => string): Promise<void> {
    // On a busy machine, each asynchronous step means a wait, and a failover may be waiting for this.
    const untouched = this.mark !== null && (await markOf(this.path)) === this.mark
    const isKnown = untouched || (await this.isConfigDamaged())
    const old = isKnown ? this.durable : await this.read()
    const inFile = configuredIn(old ?? '')
    this.elsewhere ??= this.configured.filter(line => !inFile.includes(line))
    const text = change(old ?? '')
    if (text !== old || text !== this.durable || this.isSuspect || this.isConfigLost) {
      if (old !== null && !isKnown) await requireWritable(this.path)
      await this.write(text, old !== null)
      this.durable = text
      this.isSuspect = this.isConfigLost = false
      this.configured = configuredWith(this.elsewhere, text)
    }
    if (this.alone) return
    this.kept = this.kept.filter(([path]) => path === this.path + TWIN)
    for (const place of statePaths(this.path, this.dir))
      for (const path of [place + TWIN, place]) await rm(path, { force: true })
    this.alone = true
  }

  private async write(text: string, exists: boolean): Promise<void> {
    const twin = this.path + TWIN
    this.kept = []
    if (!this.fixed) {
      try {
        let mark = ''
        await replaceWithTwin(this.path, text, this.bits, ({ fd }) => {
          mark = formatMark(fstatSync(fd))
          return formatTwin({ text, mark })
        })
        this.mark = mark
        this.kept = [[twin, formatTwin({ text, mark })]]
        return
      } catch (error) {
        if (!exists) throw error
        this.fixed = (error as NodeJS.ErrnoException).code === 'EBUSY'
      }
    }
    this.mark = null
    await overwriteFile(this.path, text, copyPaths(this.path, this.dir))
    const copy = formatTwin({ text, mark: await markOf(this.path) })
    await writeFileLater(twin, latin1Bytes(copy), PRIVATE).then(
      () => this.kept.push([twin, copy]),
      // An earlier one would bring back an old state.
      () => rm(twin, { force: true }).catch(() => {}),
    )
  }

  /** Null: there is no such file. */
  private async read(): Promise<string | null> {
    try {
      return await readFile(this.path, 'latin1')
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
      throw error
    }
  }
}

function statePaths(path: string, dir: string): readonly string[] {
  return placesOf(path, dir, 'state')
}

function copyPaths(path: string, dir: string): readonly string[] {
  return placesOf(path, dir, 'copy')
}

function placesOf(path: string, dir: string, ending: string): readonly string[] {
  // With our own code, because node:crypto takes 3 MB.
  const bytes = Buffer.alloc(20)
  sha1Into(bytes, 0, Buffer.from(path))
  const digest = bytes.toString('hex', 0, 4)
  return [`${path}.${ending}`, join(dir, `${basename(path)}-${digest}.${ending}`)]
}

/** Checks the mode too, because the system lets root write any file. */
async function requireWritable(path: string): Promise<void> {
  const [{ mode }] = await Promise.all([stat(path), access(path, constants.W_OK)])
  if ((mode & WRITE_BITS) === 0) throw Object.assign(new Error('Permission denied'), { code: 'EACCES' })
}

function whyNotWritable(path: string): string | null {
  try {
    accessSync(path, constants.W_OK)
    return null
  } catch (error) {
    return systemReason(error)
  }
}

/** A file is replaced by renaming, for which its directory must be writable. */
function canBeWritten(path: string): boolean {
  return whyNotWritable(dirname(path)) === null
}
