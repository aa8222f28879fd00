/**
 * Bundles the programs that ship: each becomes one minified file below dist/, and one more for every part
 * that it loads only when needed. None of them needs node_modules.
 *
 * A bundled module takes itself to stand where its source would stand below dist/, so a path that begins with
 * `import.meta` leads to the same place in both forms. `new URL('./name.ts', import.meta.url)` is the program
 * of a worker thread, and becomes a bundle of its own. `createRequire(import.meta.url)('./name.ts')` becomes
 * a part like `import('./name.ts')`, which shares the program's modules, but is loaded synchronously.
 */
import { chmodSync, cpSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { type OutputChunk, type Plugin, rolldown } from 'rolldown'
import { commandDocs } from './command-docs.ts'
import { writeLazyParts } from './lazy-parts.ts'

/** The name of each bundle by its source. A bundle that imports another one loads that file at run time. */
const BUNDLES: Record<string, string> = {
  'server/main.ts': 'server/main.js',
  'server/boot.ts': 'server/boot.js',
  'sentinel/main.ts': 'sentinel/main.js',
  'sentinel/boot.ts': 'sentinel/boot.js',
  'proxy/main.ts': 'proxy/main.js',
  'proxy/boot.ts': 'proxy/boot.js',
  'cli/main.ts': 'cli/main.js',
  'cli/server.ts': 'cli/server.js',
  'cli/sentinel.ts': 'cli/sentinel.js',
  'cli/library/index.ts': 'library/index.js',
  'cli/kubernetes/main.ts': 'kubernetes/main.js',
  'shared/io/health-check.ts': 'health-check/main.js',
  'shared/io/bundled-modules.ts': 'shared/bundled-modules.js',
}

/** The programs in the package's "bin". */
const COMMANDS = ['cli/main.ts', 'cli/server.ts', 'cli/sentinel.ts']

/**
 * All that these load at the start is in one file, also what their later parts use. A name from another file
 * is a getter, which V8 often cannot inline; a request would pass dozens of them.
 */
const IN_ONE_PIECE = ['server/boot.ts', 'sentinel/boot.ts', 'proxy/boot.ts']

/** Makes Node run the sources; a bundle uses its counterpart instead. */
const SOURCES_FORM = 'shared/io/typescript-modules.ts'
const BUNDLED_FORM = 'shared/io/bundled-modules.ts'

/** Marks an `import()` that is to become a plain `require`. */
const AT_ONCE = '__atOnce'

const toUrl = "process.getBuiltinModule('node:url').pathToFileURL"

/**
 * @param directory the directory for server/main.js and the others
 * @returns the paths of all bundled files
 */
export async function bundlePrograms(root: string, directory: string): Promise<string[]> {
  const modules: string[] = []
  for (const [source, target] of Object.entries(BUNDLES)) {
    const place: Place = { root, directory: join(directory, dirname(target)), chunks: [] }
    const [main] = await bundle(place, source, basename(target))
    if (/^(server|sentinel)\/boot/.test(source)) writeLazyParts(place.directory, main!, place.chunks)
    modules.push(...place.chunks.flatMap(chunk => chunk.moduleIds))
  }
  for (const source of COMMANDS) chmodSync(join(directory, BUNDLES[source]!), 0o755)
  cpSync(join(root, 'cli/library/api.d.ts'), join(directory, 'library/index.d.ts'))
  cpSync(join(root, 'LICENSE'), join(directory, 'LICENSE'))
  return modules
}

interface Place {
  readonly root: string
  /** The directory of the bundle, one level below dist/. */
  readonly directory: string
  /** Receives the files that are made, also those of threads. */
  readonly chunks: OutputChunk[]
}

async function bundle(place: Place, source: string, fileName: string): Promise<OutputChunk[]> {
  const build = await rolldown({
    input: join(place.root, source),
    platform: 'node',
    tsconfig: false,
    // A field that is only declared would begin as undefined. V8 would then take it for one of any type: it
    // would check it at each use, and allocate for each fraction that is stored in it.
    transform: { typescript: { removeClassFieldsWithoutInitializer: true } },
    preserveEntrySignatures: 'allow-extension',
    checks: { pluginTimings: false },
    plugins: [
      inPlace(place),
      lateBuiltins,
      usedParts,
      source === 'server/boot.ts' && commandDocs(place.root, AT_ONCE),
    ],
  })
  const { output } = await build.write({
    dir: place.directory,
    format: 'cjs',
    dynamicImportInCjs: false,
    codeSplitting: IN_ONE_PIECE.includes(source) ? { groups: [{ name: 'core', tags: ['$initial'] }] } : true,
    entryFileNames: fileName,
    // The name depends on the content, so a running server still finds its own parts after its files were
    // replaced.
    chunkFileNames: '[name]-[hash].js',
    postBanner: ({ isEntry }) => (isEntry && COMMANDS.includes(source) ? '#!/usr/bin/env node' : ''),
    sourcemap: true,
    sourcemapExcludeSources: true,
    comments: { annotation: false },
    // Keeps the names of functions and classes, for stack traces.
    minify: { compress: true, mangle: { keepNames: true }, codegen: { asciiOnly: true } },
  })
  await build.close()
  const chunks = output.filter(each => each.type === 'chunk')
  place.chunks.push(...chunks)
  return chunks
}

/**
 * Rewrites everything that depends on a module's place: imports of other bundles, `import.meta`, programs of
 * threads.
 */
function inPlace(place: Place): Plugin {
  const { root } = place
  return {
    name: 'in-place',
    resolveId(specifier, importer) {
      if (importer === undefined || !specifier.startsWith('.')) return null
      const source = relative(root, resolve(dirname(importer), specifier))
      const target = BUNDLES[source === SOURCES_FORM ? BUNDLED_FORM : source]
      return target === undefined ? null : { id: `../${target}`, external: true }
    },
    transform: {
      filter: { code: /import\.meta\.\w/ },
      async handler(code, id) {
        if (id.includes('node_modules')) return null
        const threads = code.matchAll(/new URL\(\s*'(\.[^']+\.ts)',\s*import\.meta\.url\s*\)/g)
        let text = code.replace(
          /createRequire\(import\.meta\.url\)\(('\.[^']+\.ts')\)/g,
          `${AT_ONCE}(import($1))`,
        )
        for (const [whole, specifier] of threads) {
          const source = relative(root, resolve(dirname(id), specifier!))
          const [chunk] = await bundle(place, source, '[name]-[hash].js')
          text = text.replace(whole, `${toUrl}(__dirname + '/${chunk!.fileName}')`)
        }
        const path = `/../${relative(root, id).replace(/\.ts$/, '.js')}`
        text = text.replaceAll('import.meta.url', `${toUrl}(__dirname + '${path}').href`)
        text = text.replaceAll('import.meta.filename', `(__dirname + '${path}')`)
        text = text.replaceAll('import.meta.dirname', `(__dirname + '${dirname(path)}')`)
        // Lines do not move, so no map is needed.
        return { code: text, map: null }
      },
    },
    renderChunk(code) {
      if (!code.includes(AT_ONCE)) return null
      const marked = new RegExp(
        `${AT_ONCE}\\(Promise\\.resolve\\(\\)\\.then\\(\\(\\) => (require\\("[^"]+"\\))\\)\\)`,
        'g',
      )
      const text = code.replace(marked, (whole, required: string) => required.padEnd(whole.length))
      if (text.includes(AT_ONCE))
        throw new Error('An import of a part no longer has the form that we rewrite')
      return { code: text, map: null }
    },
  }
}

/**
 * Modules of Node that no start needs, or only some. They took a third of the starting time, so a bundle
 * loads each of them at its first use.
 */
const LATE = /^(node:)?(assert|child_process|crypto|dns\/promises|fs\/promises|worker_threads)$/
const LATE_MARK = '\0late:'
const USED_MARK = '\0used:'

const lateBuiltins: Plugin = {
  name: 'late-builtins',
  resolveId: { filter: { id: LATE }, handler: specifier => `${LATE_MARK}${specifier.replace('node:', '')}` },
  load: {
    filter: { id: new RegExp(`^${LATE_MARK}`) },
    handler(id) {
      const name = id.slice(LATE_MARK.length)
      const names = JSON.stringify(Object.keys(process.getBuiltinModule(name) as object))
      return `const load = () => process.getBuiltinModule('node:${name}')
        const late = function (...args) { return load()(...args) }
        for (const name of ${names}) {
          Object.defineProperty(late, name, { enumerable: true, configurable: true, get: () => load()[name] })
        }
        module.exports = late`
    },
  },
}

/**
 * The parts of packages that the programs use, if the package's own entry point also loads all others:
 * prom-client came with OpenTelemetry and more, 6 MB in every process with a control plane.
 */
const USED: Record<string, Record<string, string>> = {
  'prom-client': { Registry: 'registry', Counter: 'counter', Gauge: 'gauge', Histogram: 'histogram' },
  // For pino's transports, which the log does not use.
  'thread-stream': {},
}

const usedParts: Plugin = {
  name: 'used-parts',
  resolveId(specifier, importer) {
    return specifier in USED && importer !== undefined ? `${USED_MARK}${specifier}` : null
  },
  load: {
    filter: { id: new RegExp(`^${USED_MARK}`) },
    handler(id) {
      const name = id.slice(USED_MARK.length)
      const parts = Object.entries(USED[name]!)
      return parts.map(([part, file]) => `exports.${part} = require('${name}/lib/${file}')`).join('\n')
    },
  },
}
