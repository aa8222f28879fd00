/* Chooses the tests for `make test SUITE=changed`: those that are likely to notice a change, not all that may. */
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { basename, dirname, join, matchesGlob } from 'node:path'
import { AREAS } from './areas.ts'

/**
 * The files that differ from the last commit that HEAD shares with `since`, committed or not.
 * @throws if there is no such commit
 */
export function changedFiles(root: string, since: string): string[] {
  const git = (...args: string[]): string =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe' })
  const base = git('merge-base', '--end-of-options', since, 'HEAD').trim()
  const tracked = git('diff', '-z', '--name-only', '--no-renames', base, '--')
  const untracked = git('ls-files', '-z', '--others', '--exclude-standard')
  return (tracked + untracked).split('\0').filter(Boolean)
}

export function beginsLike(path: string, glob: string): boolean {
  return matchesGlob(path, `${glob}*`) || matchesGlob(path, `${glob}*/**`)
}

/** All paths are relative to the root. */
export class TestMap {
  readonly tests: string[]
  /** The text of each test and helper. */
  private readonly texts = new Map<string, string>()
  /** For each file, the tests and helpers that import it or name its relative path. */
  private readonly users = new Map<string, string[]>()

  constructor(root: string) {
    const files = globSync('test/**/*.ts', { cwd: root, exclude: ['test/kube'] }).sort()
    this.tests = files.filter(file => file.endsWith('.test.ts'))
    for (const file of files) {
      const text = readFileSync(join(root, file), 'utf8')
      this.texts.set(file, text)
      for (const [, path] of text.matchAll(/'(\.\.?\/[^'\n]+)'/g))
        this.users.getOrInsert(join(dirname(file), path!), []).push(file)
    }
  }

  testsOf(file: string): string[] {
    const users = file.startsWith('test/') ? this.dependents(file) : new Set(this.users.get(file))
    const globs = AREAS.filter(([files]) => beginsLike(file, files))
      .flatMap(([, ...tests]) => tests)
      .map(glob => `test/${glob.replace('$', file.split('/')[2]!)}`)
    return this.tests.filter(test => users.has(test) || globs.some(glob => beginsLike(test, glob)))
  }

  /** A file below test/, and all that use it, through any number of helpers. */
  private dependents(file: string): Set<string> {
    const found = new Set(file.endsWith('.test.ts') || this.users.has(file) ? [file] : this.readers(file))
    for (const each of found) for (const user of this.users.get(each) ?? []) found.add(user)
    return found
  }

  /** Data and scripts are not imported: they belong to the nearest code that names them or their folder. */
  private readers(path: string): string[] {
    const near = [...this.texts].filter(([file]) => file.startsWith(`${dirname(path)}/`))
    if (near.length === 0) return this.readers(dirname(path))
    return near.filter(([, text]) => text.includes(basename(path))).map(([file]) => file)
  }
}
