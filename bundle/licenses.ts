/** The licences of the packages whose code is in the bundles. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { findPackageJSON } from 'node:module'
import { dirname, join } from 'node:path'

/** Has a file for each package that names its licence, but comes without the text. */
const SUPPLIED = join(import.meta.dirname, 'licenses')

interface Manifest {
  name: string
  version: string
  license: string
  dependencies?: Record<string, string>
}

/** @param modules the paths of all bundled files */
export function licensesOf(modules: Iterable<string>): string {
  const directories = new Set<string>()
  for (const path of modules) {
    const directory = /^\/.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0]
    if (directory === undefined) continue
    // A minified script is a bundle itself.
    for (const each of /\.min\.[cm]?js$/.test(path) ? withDependencies(directory) : [directory])
      directories.add(each)
  }
  return [...new Set([...directories].map(entryOf))].sort().join(`\n${'-'.repeat(80)}\n\n`)
}

function manifestOf(directory: string): Manifest {
  return JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'))
}

function withDependencies(directory: string): Set<string> {
  const found = new Set([directory])
  for (const each of found) {
    for (const name of Object.keys(manifestOf(each).dependencies ?? {}))
      found.add(dirname(findPackageJSON(name, join(each, 'package.json'))!))
  }
  return found
}

function entryOf(directory: string): string {
  const { name, version, license } = manifestOf(directory)
  const own = readdirSync(directory).filter(file => /^(licen[cs]e|copying|notice)/i.test(file))
  const paths = [...own.map(file => join(directory, file)), join(SUPPLIED, name)].filter(existsSync)
  if (paths.length === 0)
    throw new Error(`${name} has no text of its licence: put it in bundle/licenses/${name}`)
  const texts = paths.map(path => readFileSync(path, 'utf8').trim())
  return `${name} ${version} (${license})\n\n${texts.join('\n\n')}\n`
}
