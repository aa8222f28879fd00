/** Makes the files of the topology page, which every sentinel serves. They contain Preact and uPlot. */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rolldown } from 'rolldown'

const PAGE = 'sentinel/control/page'

/** @param dist the directory that becomes dist/ */
export async function bundlePage(root: string, dist: string): Promise<void> {
  const [sources, built] = [join(root, PAGE), join(dist, PAGE, 'built')]
  const ofPackage = (name: string, path: string) =>
    readFileSync(join(root, 'node_modules', name, path), 'utf8')
  const build = await rolldown({
    input: join(sources, 'page.tsx'),
    platform: 'browser',
    tsconfig: false,
    transform: { jsx: { runtime: 'automatic', importSource: 'preact' } },
  })
  const { output } = await build.generate({ format: 'esm', minify: true })
  await build.close()
  const plots = ofPackage('uplot', 'dist/uPlot.min.css').trim()
  const licences = ['preact', 'uplot'].map(name => `${name}\n\n${ofPackage(name, 'LICENSE')}`)
  mkdirSync(built, { recursive: true })
  writeFileSync(join(built, 'LICENSES'), licences.join('\n'))
  writeFileSync(join(built, 'page.js'), output[0].code)
  writeFileSync(join(built, 'page.css'), `${plots}\n${readFileSync(join(sources, 'page.css'), 'utf8')}`)
  copyFileSync(join(sources, 'index.html'), join(built, 'index.html'))
}
