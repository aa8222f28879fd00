/* Installs the package into a new project, as the README tells a user to. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { isShown, stepsOf } from '../../support/guide.ts'
import { NPMS, project } from './npm-projects.ts'
import { root } from './processes.ts'

/** Runs the README's first command, with install scripts switched off. */
export async function installAsTold(major) {
  const settings = { npm_config_ignore_scripts: 'true', npm_config_audit: 'false', CLONE: root }
  const { cwd, here } = await project(`as told with npm ${major}`, major, settings)
  const changedMs = name => statSync(join(root, name)).mtimeMs
  // Otherwise the command would replace the node_modules of the running tests.
  expect(changedMs('node_modules/.package-lock.json'), 'run make').toBeGreaterThan(
    changedMs('package-lock.json'),
  )
  expect(await here('npm', '--version')).toBe(NPMS[major])
  const [, command] = /```sh\n(.*)/.exec(readFileSync(join(root, 'README.md'), 'utf8'))
  const said = await here('sh', '-c', command.replace('/path/to/holdfast', '"$CLONE"'))
  expect(said).toSatisfy(output => isShown(stepsOf('docs/getting-started.md')[0], output))
  expect(said).toMatch(/^Building.*run: npx holdfast up$/s)
  expect(readdirSync(join(cwd, 'node_modules/.bin'))).toEqual([
    'holdfast',
    'holdfast-sentinel',
    'holdfast-server',
  ])
  expect(await here('npx', '--no', '--', 'holdfast', '--version')).toMatch(/^holdfast \d/)
  return { cwd, here }
}
