/* New projects outside the checkout, each with one version of npm. They need the registry, or npm's cache. */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { afterAll, beforeAll } from 'vitest'
import { node } from '../../support/programs.ts'
import { scratchDirectory } from '../../support/scratch.ts'
import { outputOf, usersEnv } from './processes.ts'

export const top = scratchDirectory('holdfast-install-')
afterAll(() => rmSync(top, { recursive: true }))

/** A slow registry may take minutes. */
export const INSTALL_MS = 6 * 60_000
const env = { ...usersEnv, npm_config_prefer_offline: 'true', npm_config_update_notifier: 'false' }

export const NPMS = { 10: '10.9.11', 11: '11.19.1', 12: '12.2.3' }
const npms = join(top, 'npms')

beforeAll(async () => {
  const wanted = Object.entries(NPMS).map(([major, version]) => `npm${major}@npm:npm@${version}`)
  await outputOf('npm', ['install', '--prefix', npms, '--no-audit', '--no-bin-links', ...wanted], { env })
  for (const major of Object.keys(NPMS)) {
    mkdirSync(join(npms, major))
    for (const name of ['npm', 'npx']) {
      symlinkSync(join(npms, `node_modules/npm${major}/bin/${name}-cli.js`), join(npms, major, name))
    }
  }
  // npm 12 does not run on Node 20.
  symlinkSync(node, join(npms, '12/node'))
}, INSTALL_MS)

/** @returns a new project whose user has that npm, and a function that runs a program in it */
export function project(name, major, settings = {}) {
  const cwd = join(top, name)
  mkdirSync(cwd)
  writeFileSync(join(cwd, 'package.json'), '{ "type": "module" }')
  const PATH = [join(npms, String(major)), env.PATH].join(delimiter)
  const options = { cwd, env: { ...env, ...settings, PATH } }
  return { cwd, options, here: (program, ...words) => outputOf(program, words, options) }
}
