/**
 * Code that a request loads at its first use. By then an upgrade of the package may have removed its file, so
 * a server keeps a compressed copy of all such parts (bundle/lazy-parts.ts).
 */
import { existsSync, readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { basename, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

const DIRECTORY = join(import.meta.dirname, '..')

let copy: Buffer | null = null

/** The sources have no such file. */
export function keepLazyParts(): void {
  const path = join(DIRECTORY, 'lazy-parts.json.gz')
  if (existsSync(path)) copy = readFileSync(path)
}

export function lazyModule<Module>(load: () => Module): () => Module {
  let loaded: Module | undefined
  return () => {
    try {
      loaded ??= load()
    } catch (error) {
      if (copy === null) throw error
      loaded = loadFrom(copy, load)
    }
    return loaded
  }
}

function loadFrom<Module>(compressed: Buffer, load: () => Module): Module {
  const { gunzipSync } = process.getBuiltinModule('node:zlib')
  const parts: Record<string, string> = JSON.parse(gunzipSync(compressed).toString())
  const hooks = registerHooks({
    resolve(specifier, context, next) {
      if (!specifier.endsWith('.js')) return next(specifier, context)
      return { url: pathToFileURL(resolve(DIRECTORY, specifier)).href, shortCircuit: true }
    },
    load(url, context, next) {
      const source = parts[basename(url)]
      return source === undefined ? next(url, context) : { format: 'commonjs', source, shortCircuit: true }
    },
  })
  try {
    return load()
  } finally {
    hooks.deregister()
  }
}
