/* The package as a new user gets it: by the README's first command, with each version of npm. */
import { copyFileSync, readdirSync, readFileSync, statSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { node } from '../../support/programs.ts'
import { INSTALL_MS, NPMS, project } from './npm-projects.ts'
import { root } from './processes.ts'

/** Runs the README's first command, with install scripts switched off. */
async function installAsTold(major) {
  const settings = { npm_config_ignore_scripts: 'true', npm_config_audit: 'false', CLONE: root }
  const { cwd, here } = project(`as told with npm ${major}`, major, settings)
  const changedMs = name => statSync(join(root, name)).mtimeMs
  // Otherwise the command would replace the node_modules of the running tests.
  expect(changedMs('node_modules/.package-lock.json'), 'run make').toBeGreaterThan(
    changedMs('package-lock.json'),
  )
  expect(await here('npm', '--version')).toBe(NPMS[major])
  const [, command] = /```sh\n(.*)/.exec(readFileSync(join(root, 'README.md'), 'utf8'))
  await here('sh', '-c', command.replace('/path/to/holdfast', '"$CLONE"'))
  // No link to our Node is among them.
  expect(readdirSync(join(cwd, 'node_modules/.bin'))).toEqual([
    'holdfast',
    'holdfast-sentinel',
    'holdfast-server',
  ])
  expect(readdirSync(join(cwd, 'node_modules/holdfast/node_modules'))).toContainEqual(
    expect.stringMatching(/^node-.*64$/),
  )
  expect(await here('npx', '--no', '--', 'holdfast', '--version')).toMatch(/^holdfast \d/)
  return { cwd, here }
}

test.concurrent.each([10, 11])(
  "the README's first command works with npm %i",
  async major => {
    await installAsTold(major)
  },
  INSTALL_MS,
)

test.concurrent(
  'so it does with npm 12: the library fails over, and the example has its types and passes',
  async () => {
    const { cwd, here } = await installAsTold(12)
    const files = (await here('sh', '-c', 'tar tzf holdfast-*.tgz')).split('\n')
    expect(
      files.filter(file => !file.startsWith('package/dist/') || file.includes('node_modules')).sort(),
    ).toEqual(['LICENSE', 'README.md', 'package.json'].map(file => `package/${file}`))
    expect(await here('npx', '--no', '--', 'holdfast-server', '-v')).toMatch(/^Redis server v=/)
    expect(await here('npx', '--no', '--', 'holdfast-sentinel', '-v')).toMatch(/^Redis \w+ v=/)

    // It forgets to stop the appliance, and ends all the same.
    const script = `import { startAppliance } from 'holdfast'
      const appliance = await startAppliance({ replicas: 1, sentinels: 1 })
      const dead = await appliance.kill()
      console.log(appliance.servers.indexOf(dead), appliance.servers.indexOf(await appliance.primary()))`
    expect(await here('node', '--input-type=module', '-e', script)).toBe('0 1')
    expect(await here('node', '-p', "typeof require('holdfast').startServer")).toBe('function')

    for (const name of ['vitest', 'ioredis', '@types']) {
      symlinkSync(join(root, 'node_modules', name), join(cwd, 'node_modules', name))
    }
    copyFileSync(join(root, 'examples/failover.test.ts'), join(cwd, 'failover.test.ts'))
    const tool = (name, ...args) => here(node, join(root, 'node_modules/.bin', name), ...args)
    await tool(
      'tsc',
      ...'--noEmit --strict --skipLibCheck --module nodenext --types node failover.test.ts'.split(' '),
    )
    expect(await tool('vitest', 'run', '--no-color')).toMatch(/Tests +2 passed/)
  },
  INSTALL_MS,
)
