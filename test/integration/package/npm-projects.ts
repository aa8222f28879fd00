/* New projects outside the checkout, each with one version of npm. They need the registry, or npm's cache. */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { afterAll } from 'vitest'
import { scratchDirectory } from '../../support/scratch.ts'
import { outputOf, usersEnv } from './processes.ts'

export const top = scratchDirectory('holdfast-install-')
afterAll(() => rmSync(top, { recursive: true }))

/** A slow registry may take minutes. */
export const INSTALL_MS = 6 * 60_000
const env = { ...usersEnv, npm_config_prefer_offline: 'true', npm_config_update_notifier: 'false' }

export const NPMS = { 10: '10.9.11', 11: '11.19.1', 12: '12.2.3' }

/** @returns the directory of its programs */
async function installNpm(major) {
  const bin = join(top, `npm${major}`)
  const flags = ['--prefix', bin, '--no-audit', '--no-bin-links']
  await outputOf('npm', ['install', ...flags, `npm@${NPMS[major]}`], { env })
  for (const name of ['npm', 'npx'])
    symlinkSync(join(bin, `node_modules/npm/bin/${name}-cli.js`), join(bin, name))
  return bin
}

/** @returns a new project whose user has that npm, and a function that runs a program in it */
export async function project(name, major, settings = {}) {
  const cwd = join(top, name)
  mkdirSync(cwd)
  writeFileSync(join(cwd, 'package.json'), '{ "type": "module" }')
  const PATH = [await installNpm(major), env.PATH].join(delimiter)
  const options = { cwd, env: { ...env, ...settings, PATH } }
  return { cwd, options, here: (program, ...words) => outputOf(program, words, options) }
}
