/* The package's three programs: they behave like Redis's, and say which Node they need. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { node } from '../../support/programs.ts'
import { ask, outputOf, pidAt, root, run, start } from './processes.ts'

const top = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast programs ')))
afterAll(() => rmSync(top, { recursive: true }))

const [holdfast, server, sentinel] = ['main', 'server', 'sentinel'].map(name =>
  join(root, `dist/cli/${name}.js`),
)
const READY = /Ready to accept connections|Sentinel ID is/

function link(target, path) {
  mkdirSync(dirname(path), { recursive: true })
  symlinkSync(target, path)
  return path
}

/**
 * Starts a node on a free port in a directory of its own, with the pid file `pid` and an empty file
 * `own.conf`.
 */
async function started([program, ...args], more = [], options = {}) {
  const [cwd, port] = [mkdtempSync(join(top, 'node')), await freePort()]
  writeFileSync(join(cwd, 'own.conf'), '')
  const own = ['own.conf', '--port', String(port), '--bind', '127.0.0.1', '--pidfile', 'pid']
  const running = start(program, [...args, ...own, ...more], { cwd, ...options })
  onTestFinished(running.end)
  return { ...running, cwd, port, pidInFile: () => Number(readFileSync(join(cwd, 'pid'), 'utf8')) }
}

test.each([
  ['holdfast server', [holdfast, 'server'], [], 'standalone'],
  ['holdfast sentinel', [holdfast, 'sentinel'], [], 'sentinel'],
  ['holdfast-server', [server], [], 'standalone'],
  ['holdfast-server --sentinel', [server], ['--sentinel'], 'sentinel'],
  ['holdfast-sentinel', [sentinel], [], 'sentinel'],
  ['a link named redis-sentinel', [link(server, join(top, 'redis-sentinel'))], [], 'sentinel'],
])(
  '%s: the process that was started is the node, and SIGTERM ends it with 0',
  async (_, command, more, mode) => {
    const { child, says, ended, port, cwd, pidInFile } = await started(command, more)
    await says(READY)
    expect(await ask(port, 'INFO', 'server')).toContain(`redis_mode:${mode}`)
    expect([await pidAt(port), pidInFile()]).toEqual([child.pid, child.pid])
    child.kill('SIGTERM')
    expect(await ended).toMatchObject({ code: 0, stderr: '' })
    expect(existsSync(join(cwd, 'pid'))).toBe(false)
  },
)

test('a daemon reads stdin and outlives the command', async () => {
  const more = ['--daemonize', 'yes', '--dbfilename', 'a b*.rdb', '-']
  const { ended, port, pidInFile } = await started([holdfast, 'server'], more, {
    input: 'maxmemory 12345678\n',
  })
  expect(await ended).toMatchObject({ code: 0 })
  const pid = pidInFile()
  onTestFinished(() => void process.kill(pid, 'SIGKILL'))
  expect(await pidAt(port)).toBe(pid)
  expect(await ask(port, 'CONFIG', 'GET', 'maxmemory')).toEqual(['maxmemory', '12345678'])
  expect(await ask(port, 'CONFIG', 'GET', 'dbfilename')).toEqual(['dbfilename', 'a b*.rdb'])
})

test('every subcommand has --help and --version', { tags: 'release' }, async () => {
  const help = await outputOf(holdfast, ['--help'])
  const names = [...help.matchAll(/^ {2}(?!help)([a-z][\w-]*) /gm)].map(found => found[1])
  expect(names).toEqual(expect.arrayContaining(['up', 'down', 'server', 'sentinel']))
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  for (const name of names) {
    const said = await Promise.all(['--help', '--version'].map(flag => outputOf(holdfast, [name, flag])))
    expect(said).toEqual([
      expect.stringContaining(`Usage: holdfast ${name}`),
      expect.stringContaining(version),
    ])
  }
})

test.each([
  ['servr', "Unknown command 'servr'; did you mean server?"],
  ['up --port', "Option '-p, --port <port>' argument missing."],
  ['up --port many', '--port must be a number from 1 to 62533.'],
  ['up -p 7001 -s 7002', '--port 7001 and --sentinel-port 7002 share ports; choose them further apart.'],
  ['up --data /dev/null/below', '--data /dev/null/below is not a directory; choose another one.'],
  ['down --data=', '--data is empty: it must name a directory, for example --data data.'],
])('holdfast %s is answered with one sentence', async (line, sentence) => {
  const said = await run(holdfast, line.split(' '), { cwd: top })
  expect(said).toMatchObject({ code: 1, stdout: '', stderr: `${sentence}\n` })
})

const { engines } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
const needs = `Holdfast needs Node ${engines.node.replace('>=', '')} or later, but ${node}`
const posingAs = version => [
  `--import=data:text/javascript,Object.defineProperty(process.versions,'node',{value:'${version}'})`,
]

test.each(['cli/main', 'cli/server', 'cli/sentinel', 'server/main', 'sentinel/main', 'proxy/main'])(
  '%s.js tells a Node without node:ffi what it needs, in one sentence',
  async name => {
    const said = await run(node, ['--no-experimental-ffi', join(root, `dist/${name}.js`), '-v'])
    const stderr = `${needs} lacks node:ffi or has it switched off.\n`
    expect(said).toMatchObject({ code: 1, stdout: '', stderr })
  },
)

test('a Node without Temporal is told so', async () => {
  const said = await run(node, ['--no-harmony-temporal', holdfast, '-v'])
  expect(said).toMatchObject({ code: 1, stderr: expect.stringContaining(`${needs} lacks Temporal`) })
})

test.each([
  ['24.20.0', false],
  ['26.8.2', false],
  ['26.9.0', true],
  ['26.10.0', true],
  ['27.0.0', true],
])('the scripts of the build check Node %s without reading TypeScript', async (version, isTaken) => {
  const input = readFileSync(join(root, 'shared/io/check-node.ts'), 'utf8')
  const said = await run(node, [...posingAs(version), '--no-strip-types', '--input-type=module'], { input })
  const refusal = { code: 1, stderr: `${needs} is Node ${version}.\n` }
  expect(said).toMatchObject(isTaken ? { code: 0, stderr: '' } : refusal)
})
