/*
 * The package as a new user gets it: installed outside the checkout by the README's first command with each
 * version of npm, and from git. It needs the registry, or npm's cache.
 */
import {
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { delimiter, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePorts } from '../../support/free-port.ts'
import { node } from '../../support/programs.ts'
import { scratchDirectory } from '../../support/scratch.ts'
import { ask, eventually, outputOf, root, start, usersEnv } from './processes.ts'

const top = scratchDirectory('holdfast-install-')
afterAll(() => rmSync(top, { recursive: true }))

/** A slow registry may take minutes. */
const INSTALL_MS = 6 * 60_000
const env = { ...usersEnv, npm_config_prefer_offline: 'true', npm_config_update_notifier: 'false' }

const NPMS = { 10: '10.9.11', 11: '11.19.1', 12: '12.2.3' }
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
function project(name, major, settings = {}) {
  const cwd = join(top, name)
  mkdirSync(cwd)
  writeFileSync(join(cwd, 'package.json'), '{ "type": "module" }')
  const PATH = [join(npms, String(major)), env.PATH].join(delimiter)
  const options = { cwd, env: { ...env, ...settings, PATH } }
  return { cwd, options, here: (program, ...words) => outputOf(program, words, options) }
}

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

/** A repository with one commit: the files of this checkout as they are now. */
async function repository() {
  const directory = join(top, 'holdfast.git')
  const git = (...args) =>
    outputOf('git', [`--git-dir=${directory}`, `--work-tree=${root}`, ...args], { cwd: root })
  await outputOf('git', ['init', '--quiet', '--bare', directory])
  await git('add', '--all')
  await git(
    '-c',
    'user.name=test',
    '-c',
    'user.email=test@localhost',
    'commit',
    '--no-gpg-sign',
    '-qm',
    'All',
  )
  return directory
}

test.concurrent(
  'from git: holdfast up replaces a dead primary, holdfast down stops it, and it keeps its ports',
  async ({ onTestFinished }) => {
    const { cwd, options, here } = project('from-git', 11)
    await here('npm', 'install', '--no-audit', '--no-fund', `git+file://${await repository()}`)
    const packages = readdirSync(join(cwd, 'node_modules')).filter(each => !each.startsWith('.'))
    expect(packages).toEqual(['holdfast', expect.stringMatching(/^node-.*64$/)])
    const files = readdirSync(join(cwd, 'node_modules/holdfast'))
    expect(files).toEqual(['LICENSE', 'README.md', 'dist', 'package.json'])
    // The project's scripts keep their Node, also after npm has looked for missing links.
    const nodeOfScripts = () => here('npm', 'exec', '--no', '-c', 'node -p process.execPath')
    const usersNode = await here('node', '-p', 'process.execPath')
    expect(await nodeOfScripts()).toBe(usersNode)
    await here('npm', 'install', '--no-audit', '--no-fund')
    expect(await nodeOfScripts()).toBe(usersNode)
    const holdfast = join(cwd, 'node_modules/.bin/holdfast')
    onTestFinished(() => here(holdfast, 'down'))
    const [port, sentinelPort] = [await freePorts(3), await freePorts(3)]
    const ports = ['--port', String(port), '--sentinel-port', String(sentinelPort)]
    const up = start('npx', ['--no', '--', 'holdfast', 'up', ...ports], options)
    onTestFinished(up.end)
    await up.says(/elsewhere, stops everything/)
    expect(up.said.stdout).toContain(`npx holdfast down --data ${join(cwd, 'data')} elsewhere`)
    expect(up.said.stdout).toContain(`npx holdfast status --data ${join(cwd, 'data')}`)
    await eventually(async () => expect(await here(holdfast, 'status')).toContain(`127.0.0.1:${port} `))
    expect(await outputOf(holdfast, ['down'], { cwd: top })).toBe(
      `No appliance is running in ${join(top, 'data')}; name another directory with --data.`,
    )
    expect(await (await fetch(`http://127.0.0.1:${sentinelPort + 3000}/ui/page.js`)).text()).toContain(
      'Failing over',
    )
    await ask(port, 'EVAL', "redis.call('SET', 'greeting', 'hello')", 0)
    for (const replica of [port + 1, port + 2]) {
      await eventually(async () => expect(await ask(replica, 'GET', 'greeting')).toBe('hello'))
    }

    process.kill(Number(/^primary +\S+ +(\d+)/m.exec(up.said.stdout)[1]), 'SIGKILL')
    await up.says(/the sentinels made server-[23] /)
    const [, promoted] = await ask(sentinelPort, 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster')
    expect(await ask(Number(promoted), 'APPEND', 'greeting', '!')).toBe(6)
    expect(await outputOf(holdfast, ['down', '--data', join(cwd, 'data')], { cwd: '/' })).toBe('Stopped.')
    expect(await up.ended).toMatchObject({ code: 0 })

    const again = start(holdfast, ['up'], options)
    onTestFinished(again.end)
    await again.says(/elsewhere, stops everything/)
    // The killed primary stands for election too, and may win after it has caught up.
    const elected = Number(/^primary +127.0.0.1:(\d+) /m.exec(again.said.stdout)[1])
    expect([port, port + 1, port + 2]).toContain(elected)
    expect(await ask(elected, 'GET', 'greeting')).toBe('hello!')
    again.child.kill('SIGINT')
    expect(await again.ended).toMatchObject({ code: 0, stderr: '' })
  },
  INSTALL_MS,
)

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
