/* The package as a new user gets it: by the README's first command. */
import { copyFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { isolation } from '../../lab/sandbox.ts'
import { node } from '../../support/programs.ts'
import { installAsTold } from './install-as-told.ts'
import { root } from './processes.ts'

test("installed with npm 12: the manual's first steps work, the library fails over, and the example passes", async () => {
  const { cwd, here } = await installAsTold(12)
  const files = (await here('sh', '-c', 'tar tzf holdfast-*.tgz')).split('\n')
  expect(
    files.filter(file => !file.startsWith('package/dist/') || file.includes('node_modules')).sort(),
  ).toEqual(['LICENSE', 'README.md', 'package.json'].map(file => `package/${file}`))
  expect(await here('npx', '--no', '--', 'holdfast-server', '-v')).toMatch(/^Redis server v=/)
  expect(await here('npx', '--no', '--', 'holdfast-sentinel', '-v')).toMatch(/^Redis \w+ v=/)

  for (const name of ['vitest', 'ioredis', '@types']) {
    symlinkSync(join(root, 'node_modules', name), join(cwd, 'node_modules', name))
  }
  await here('unshare', ...isolation, node, join(import.meta.dirname, 'first-steps.ts'))

  // It forgets to stop the appliance, and ends all the same.
  const script = `import { startAppliance } from 'holdfast'
      const appliance = await startAppliance({ replicas: 1, sentinels: 1 })
      const dead = await appliance.kill()
      console.log(appliance.servers.indexOf(dead), appliance.servers.indexOf(await appliance.primary()))`
  expect(await here('node', '--input-type=module', '-e', script)).toBe('0 1')
  expect(await here('node', '-p', "typeof require('holdfast').startServer")).toBe('function')

  copyFileSync(join(root, 'examples/failover.test.ts'), join(cwd, 'failover.test.ts'))
  const tool = (name, ...args) => here(node, join(root, 'node_modules/.bin', name), ...args)
  await tool(
    'tsc',
    ...'--noEmit --strict --skipLibCheck --module nodenext --types node failover.test.ts'.split(' '),
  )
  expect(await tool('vitest', 'run', '--no-color')).toMatch(/Tests +2 passed/)
})
