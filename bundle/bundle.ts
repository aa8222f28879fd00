/**
 * Builds dist/ if one of its sources has changed.
 *
 * It compares contents, not times, because a checkout may create files that are older than an earlier build.
 * Each file is replaced by renaming. dist/package.json, which contains the hash of the sources, is written
 * last, so an interrupted build, or two at once, never look complete.
 */
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { readBuild } from '../shared/io/build.ts'
import { licensesOf } from './licenses.ts'

const root = join(import.meta.dirname, '..')
const dist = join(root, 'dist')
/** Everything that determines the result; for a directory, every file below it. */
const INGREDIENTS = ['package-lock.json', 'LICENSE', 'bundle', 'cli', 'server', 'sentinel', 'proxy', 'shared']
/** Parts of earlier bundles are kept for this long, for running servers that load them later. */
const KEPT_MS = 24 * 3600 * 1000
/** Where the programs keep their compiled code. */
const COMPILE_CACHE = 'node_modules/'

/** Builds dist/ unless it is up to date; returns whether it was built. */
export async function bundle(): Promise<boolean> {
  const { version, commit } = readBuild()
  const madeOf = fingerprint(INGREDIENTS.map(name => join(root, name)))
  const labelOf = (of: string) => JSON.stringify({ name: 'holdfast', version, commit, madeOf: of }, null, 2)
  const label = labelOf(madeOf)
  if (read(join(dist, 'package.json')) === label) return false
  const [{ bundlePrograms }, { bundlePage }] = await Promise.all([
    import('./programs.ts'),
    import('./page.ts'),
  ])
  const fresh = join(root, `dist.${process.pid}.tmp`)
  try {
    const modules = [...(await bundlePrograms(root, fresh)), ...(await bundlePage(root, fresh))]
    writeFileSync(join(fresh, 'THIRD-PARTY-LICENSES'), licensesOf(modules))
    const files = filesBelow(fresh)
    put(fresh, 'package.json', labelOf('several builds, until this one is complete'))
    for (const file of files) {
      mkdirSync(dirname(join(dist, file)), { recursive: true })
      renameSync(join(fresh, file), join(dist, file))
    }
    removeOld(fresh, new Set([...files, 'package.json', '.npmignore']))
    put(fresh, 'package.json', label)
  } finally {
    rmSync(fresh, { recursive: true, force: true })
  }
  return true
}

/** Writes a file of dist/ in one step, so that nobody reads an incomplete one. */
function put(draft: string, name: string, text: string): void {
  mkdirSync(dist, { recursive: true })
  writeFileSync(join(draft, name), text)
  renameSync(join(draft, name), join(dist, name))
}

/** A hash of the names and contents of files, at any depth. Their times do not matter. */
export function fingerprint(paths: readonly string[]): string {
  const hash = createHash('sha256')
  for (const path of paths) {
    const files = statSync(path).isDirectory() ? filesBelow(path).map(file => join(path, file)) : [path]
    for (const file of files)
      hash
        .update(`${file.slice(root.length)}\0`)
        .update(readFileSync(file))
        .update('\0')
  }
  return hash.digest('hex')
}

/** Paths relative to the directory, sorted. */
function filesBelow(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter(entry => entry.isFile())
    .map(entry => join(entry.parentPath, entry.name).slice(directory.length + 1))
    .sort()
}

/** What is kept of earlier builds is listed in .npmignore, so that it stays out of the package. */
function removeOld(draft: string, current: ReadonlySet<string>): void {
  const kept: string[] = []
  for (const file of filesBelow(dist).filter(file => !current.has(file))) {
    const path = join(dist, file)
    if (Date.now() - statSync(path).mtimeMs > KEPT_MS) rmSync(path)
    else if (!file.startsWith(COMPILE_CACHE)) kept.push(file)
  }
  put(draft, '.npmignore', [COMPILE_CACHE, ...kept].map(file => `/${file}\n`).join(''))
}

function read(path: string): string | null {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return null
  }
}
