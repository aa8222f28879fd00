/* The runs of vitest that a suite consists of. All paths are relative to the root. */
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { type Projects, plain, variants } from '../vitest.config.ts'
import { hasTag, SUITES, type Suite, suiteOf } from './suites.ts'

const root = join(import.meta.dirname, '..')

export interface Pass {
  kind: keyof Projects
  /** The names of the projects, each with its files. */
  projects: [name: string, files: string[]][]
  /** Tags that a test must have, or with `!` must not have. */
  filters: string[]
}

export function passesOver(files: string[], filters: string[], projects: Projects = plain): Pass[] {
  return (['waiting', 'computing'] as const).flatMap(kind => {
    const chosen = projects[kind].flatMap(({ test }): Pass['projects'] => {
      const own = globSync(test.include, { cwd: root, exclude: test.exclude }).filter(file =>
        files.includes(file),
      )
      return own.length === 0 ? [] : [[test.name, own]]
    })
    return chosen.length === 0 ? [] : [{ kind, projects: chosen, filters }]
  })
}

/** Its variants, its tagged tests in the files of earlier suites, and its own files. */
export function passesOf(suite: Suite, files: string[]): Pass[] {
  const at = SUITES.indexOf(suite)
  const notLater = SUITES.slice(at + 1).map(later => `!${later}`)
  const bySuite = Object.groupBy(files, suiteOf)
  const earlier = SUITES.slice(0, at).flatMap(each => bySuite[each] ?? [])
  const tagged = earlier.filter(file => hasTag(join(root, file), suite))
  return [
    ...passesOver(files, notLater, variants[suite]),
    ...passesOver(tagged, [suite, ...notLater]),
    ...passesOver(bySuite[suite] ?? [], notLater),
  ]
}

export function flagsOf({ projects, filters }: Pass): string[] {
  return [
    ...projects.flatMap(([name, files]) => [`--project=${name}`, ...files]),
    ...filters.map(filter => `--tagsFilter=${filter}`),
  ]
}
