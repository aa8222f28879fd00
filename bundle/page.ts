/** Makes the files of the topology pages: that of the sentinels, and that of the nodes of a cluster. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rolldown } from 'rolldown'
import { licensesOf } from './licenses.ts'

const SOURCES = 'sentinel/control/page'

/** The paths of styles begin at the root. */
const STYLES = [
  'node_modules/uplot/dist/uPlot.min.css',
  `${SOURCES}/page.css`,
  `${SOURCES}/diagnosis.css`,
  `${SOURCES}/machines.css`,
]

/** By the program that serves it. */
const PAGES = {
  sentinel: { input: 'page.tsx', styles: STYLES, json: 'topology' },
  server: { input: 'cluster-page.tsx', styles: [...STYLES, `${SOURCES}/cluster-page.css`], json: 'cluster' },
}

/**
 * @param dist the directory that becomes dist/
 * @returns the paths of all bundled files
 */
export async function bundlePage(root: string, dist: string): Promise<string[]> {
  const modules: string[] = []
  const read = (...path: string[]) => readFileSync(join(root, ...path), 'utf8')
  for (const [program, { input, styles, json }] of Object.entries(PAGES)) {
    const built = join(dist, program, 'control/page/built')
    const build = await rolldown({
      input: join(root, SOURCES, input),
      platform: 'browser',
      tsconfig: false,
      transform: { jsx: { runtime: 'automatic', importSource: 'preact' } },
    })
    const { output } = await build.generate({ format: 'esm', minify: true })
    await build.close()
    if (output[0].imports.length > 0)
      throw new Error(`No browser can import ${output[0].imports} for ${input}`)
    const own = [...output[0].moduleIds, ...styles.map(path => join(root, path))]
    modules.push(...own)
    mkdirSync(built, { recursive: true })
    writeFileSync(join(built, 'LICENSES'), licensesOf(own))
    writeFileSync(join(built, 'page.js'), output[0].code)
    writeFileSync(join(built, 'page.css'), styles.map(path => read(path)).join('\n'))
    writeFileSync(join(built, 'index.html'), read(SOURCES, 'index.html').replace('v1/topology', `v1/${json}`))
  }
  return modules
}
