/*
 * `holdfast up --cache`. The folder `cache` of the data directory has spare copies of the files that
 * say who a node is. With those, a node whose directory is lost starts again by itself.
 */
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { Setup } from '../../server/config/setup.ts'
import { existsChecked } from '../../shared/io/disk/checked-files.ts'
import { writeFileNow } from '../../shared/io/disk/small-files.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { Access, accessOf } from '../core/local/access.ts'
import { cacheConflict } from '../core/local/cache.ts'
import { holdsAppliance, keptLayout, keptServers } from '../core/local/directory.ts'
import { PRIVATE, replace } from '../core/local/edit-config.ts'
import { keptPartner } from '../core/local/identity.ts'
import { BACKUPS, type Layout, type Node, type Program } from '../core/local/layout.ts'
import { commandFor, type Settings, setting, type Words } from '../core/local/wording.ts'
import type { StandbyFlags } from './standby.ts'

const FOLDER = 'cache'

function setupsIn(plan: Layout): Setup[] {
  return accessOf(keptServers(plan)).map(({ lines }) => new Setup().with(lines))
}

/** One such server is enough, because its data may count. A file that has been emptied says nothing. */
function holdsStore(plan: Layout): boolean {
  return accessOf(keptServers(plan)).some(
    ({ lines }) => lines.length > 0 && !isOfCache(new Setup().with(lines)),
  )
}

function isOfCache(setup: Setup): boolean {
  return setup.text('cache-mode') === 'yes'
}

export function holdsCache(plan: Layout): boolean {
  return setupsIn(plan).some(isOfCache) && !holdsStore(plan)
}

function keepsNoFiles(plan: Layout): boolean {
  // An included file may say otherwise.
  if (plan.nodes.some(node => new Access(node).value('include') !== '')) return false
  return setupsIn(plan).every(setup => !setup.keepsFiles)
}

/** Whether the servers of a store start empty, so that no wait would bring any data back. Says why. */
export function storeStartsEmpty(plan: Layout, tell: (line: string) => void): boolean {
  // A second site may still have the data.
  if (!keepsNoFiles(plan) || keptPartner(plan.nodes) !== null) return false
  // SAVE writes one whatever the configuration says, and going back to it is a loss to ask about.
  const snapshots = accessOf(plan.nodes)
    .map(access => access.dataPath('dbfilename', 'dump.rdb'))
    .filter(existsSync)
  for (const path of snapshots)
    tell(`${path} is loaded, but no save point keeps it up to date. Remove it to start empty.`)
  if (snapshots.length > 0) return false
  tell('With appendonly no and save "", the servers keep no keys from one run to the next.')
  return true
}

/**
 * Whether this run is one of a cache.
 * @throws Mistake if that does not go with the flags, or the directory has a store
 */
export function wantsCache(
  flags: StandbyFlags & { readonly cache?: boolean },
  dataDirectory: string,
  settings: Settings,
  words: Words,
): boolean {
  const isKept = holdsCache(keptLayout(dataDirectory))
  if (!isKept && !flags.cache) return false
  if (!isKept && (holdsAppliance(dataDirectory) || existsSync(join(dataDirectory, BACKUPS)))) {
    const other = commandFor(words, 'up', { ...settings, data: `${dataDirectory}-cache` })
    throw new Mistake(
      `Nothing was changed, because ${settings.data} holds a store, whose keys a cache would lose. ` +
        `Run ${other} ${setting(words, 'cache')} for a cache in another directory.`,
    )
  }
  const conflict = cacheConflict({ ...flags, shards: settings.shards })
  if (conflict !== undefined) throw new Mistake(conflict)
  return true
}

export class Spares {
  private readonly folder: string
  /** By the path of the original. */
  private readonly copied = new Map<string, Buffer>()

  constructor(dataDirectory: string) {
    this.folder = join(dataDirectory, FOLDER)
  }

  private pathsOf({ name, configPath, directory, shard }: Program): [original: string, spare: string][] {
    const originals = shard === undefined ? [configPath] : [configPath, join(directory, 'nodes.conf')]
    return originals.map(path => [path, join(this.folder, `${name}.${basename(path)}`)])
  }

  /** Copies what has changed. */
  keep(node: Node): void {
    try {
      for (const [original, spare] of this.pathsOf(node)) {
        const bytes = readFileSync(original)
        const isDamaged = bytes.length === 0 || bytes.includes(0)
        if (isDamaged || this.copied.get(original)?.equals(bytes)) continue
        mkdirSync(this.folder, { recursive: true, mode: PRIVATE })
        if (writeFileNow(spare, bytes, { like: original }) === null) this.copied.set(original, bytes)
      }
    } catch {
      // The original is lost or the disk fails, and the last copy stays.
    }
  }

  /** Before a start. If the files were edited into those of a store, spares would make it a cache again. */
  restoreAll(plan: Layout): void {
    const isStore = holdsStore(plan)
    for (const node of plan.nodes) {
      if (!isStore) this.restore(node)
      else this.drop(node)
    }
  }

  drop(node: Program): void {
    for (const [, spare] of this.pathsOf(node)) if (existsSync(spare)) rmSync(spare)
  }

  /** Puts back what is missing. */
  restore(node: Program): void {
    for (const [original, spare] of this.pathsOf(node)) {
      if (!existsSync(spare) || existsChecked(original)) continue
      mkdirSync(node.directory, { recursive: true, mode: PRIVATE })
      replace(original, readFileSync(spare, 'latin1'), spare)
    }
  }
}
