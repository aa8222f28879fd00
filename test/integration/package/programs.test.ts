/* The package's three programs: how they find their Node, and that they behave like Redis's. */
import {
  cpSync,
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
import { ask, isAlive, outputOf, pidAt, root, run, start } from './processes.ts'

const top = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast programs ')))
afterAll(() => rmSync(top, { recursive: true }))

const [holdfast, server, sentinel] = ['main', 'server', 'sentinel'].map(name =>
  join(root, `dist/cli/${name}.js`),
)
const nodePackage = join(realpathSync(node), '../..')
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

/** A Node that cannot run a server; like Node 20, it may also be unable to replace itself. */
function unfitNode({ execve }) {
  const preload = execve ? [] : ['--import', 'data:text/javascript,delete process.execve']
  return [node, '--no-experimental-ffi', ...preload]
}

test.each([
  ['holdfast server', [holdfast, 'server'], [], 'standalone'],
  ['holdfast sentinel', [holdfast, 'sentinel'], [], 'sentinel'],
  ['holdfast-server', [server], [], 'standalone'],
  ['holdfast-server --sentinel', [server], ['--sentinel'], 'sentinel'],
  ['holdfast-sentinel', [sentinel], [], 'sentinel'],
  ['a link named redis-sentinel', [link(server, join(top, 'redis-sentinel'))], [], 'sentinel'],
  ['a Node that replaces itself', [...unfitNode({ execve: true }), server], [], 'standalone'],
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

test.each([
  ['holdfast server', [holdfast, 'server']],
  ['a stand-in', [...unfitNode({ execve: false }), server]],
])('%s: a daemon reads stdin and outlives the command', async (_, command) => {
  const more = ['--daemonize', 'yes', '--dbfilename', 'a b*.rdb', '-']
  const { ended, port, pidInFile } = await started(command, more, { input: 'maxmemory 12345678\n' })
  expect(await ended).toMatchObject({ code: 0 })
  const pid = pidInFile()
  onTestFinished(() => void process.kill(pid, 'SIGKILL'))
  expect(await pidAt(port)).toBe(pid)
  expect(await ask(port, 'CONFIG', 'GET', 'maxmemory')).toEqual(['maxmemory', '12345678'])
  expect(await ask(port, 'CONFIG', 'GET', 'dbfilename')).toEqual(['dbfilename', 'a b*.rdb'])
})

test('a Node that cannot replace itself stands in for the server', async () => {
  const command = [...unfitNode({ execve: false }), holdfast, 'server']
  const [stopped, killed, crashed, refused] = await Promise.all(
    [[], [], [], ['--nonsense', '1']].map(more => started(command, more)),
  )
  await Promise.all([stopped, killed, crashed].map(each => each.says(READY)))

  // Ctrl-C signals the whole group.
  await ask(stopped.port, 'SET', 'key', 'value')
  process.kill(-stopped.child.pid, 'SIGINT')
  expect(await stopped.ended).toMatchObject({ code: 0, stdout: expect.stringContaining('DB saved on disk') })

  const pid = killed.pidInFile()
  expect([pid === killed.child.pid, isAlive(pid)]).toEqual([false, true])
  killed.child.kill('SIGKILL')
  await expect.poll(() => isAlive(pid)).toBe(false)

  process.kill(crashed.pidInFile(), 'SIGKILL')
  expect(await crashed.ended).toMatchObject({ signal: 'SIGKILL' })
  expect(await refused.ended).toMatchObject({ code: 1, stderr: expect.stringContaining('Bad directive') })
})

test('every subcommand has --help and --version', async () => {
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

/** A copy of the package at `path` below a new directory, and its Node's package at `nodePath`. */
function installed(path, nodePath) {
  const directory = mkdtempSync(join(top, 'layout'))
  const filter = source => !/\.map$|node_modules$/.test(source)
  cpSync(join(root, 'dist'), join(directory, path, 'dist'), { recursive: true, filter })
  if (nodePath) link(nodePackage, join(directory, nodePath, nodePackage.split('/').at(-1)))
  // As in /usr/local/bin: a link to a relative link.
  link(join('..', path, 'dist/cli/main.js'), join(directory, 'bin/holdfast'))
  return link(join(directory, 'bin/holdfast'), join(directory, 'elsewhere/holdfast'))
}

const nothing = { env: { PATH: join(top, 'nothing') } }

test.each([
  ['npm', 'node_modules/holdfast', 'node_modules'],
  ['npm --global', 'lib/node_modules/holdfast', 'lib/node_modules/holdfast/node_modules'],
  ["another package's dependency", 'node_modules/@some/app/node_modules/holdfast', 'node_modules'],
  [
    'pnpm',
    'node_modules/.pnpm/holdfast@1/node_modules/holdfast',
    'node_modules/.pnpm/holdfast@1/node_modules',
  ],
])('the Node of the package is found in the layout of %s', async (_, path, nodePath) => {
  const program = installed(path, nodePath)
  const [unfit, ...flags] = unfitNode({ execve: true })
  expect(await outputOf(program, ['server', '-v'], nothing)).toMatch(/^Redis server v=/)
  expect(await outputOf(unfit, [...flags, program, 'server', '-v'], nothing)).toMatch(/^Redis server v=/)
})

const { postinstall } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).scripts

test.each([
  ['the install script', (_, cwd) => outputOf('sh', ['-c', postinstall], { cwd })],
  ['without it, a run', async program => expect(await outputOf(program, ['-v'])).toMatch(/^holdfast \d/)],
])("%s keeps the package's Node from the project's scripts", async (_, hide) => {
  const program = installed('node_modules/holdfast', 'node_modules')
  const project = join(program, '../..')
  cpSync(join(root, 'package.json'), join(project, 'node_modules/holdfast/package.json'))
  writeFileSync(join(project, 'package.json'), '{}')
  const linked = link(`../${nodePackage.split('/').at(-1)}/bin/node`, join(project, 'node_modules/.bin/node'))
  await hide(program, join(project, 'node_modules/holdfast'))
  expect(readFileSync(linked, 'latin1').slice(0, 24)).toBe('Holdfast keeps npm from ')
})

test('without a Node of its own, one on the PATH serves, or one sentence says what is missing', async () => {
  const program = installed('node_modules/holdfast')
  const [unfit, ...flags] = unfitNode({ execve: true })
  const onPath = { env: { PATH: dirname(node) } }
  expect(await outputOf(program, ['-v'], onPath)).toMatch(/^holdfast \d/)
  expect(await outputOf(unfit, [...flags, program, '-v'], onPath)).toMatch(/^holdfast \d/)
  expect(await run(program, ['-v'], nothing)).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(
      /^Holdfast needs Node 26 or newer, but there is no node on the PATH.*\.\n$/,
    ),
  })
  expect(await run(unfit, [...flags, program, '-v'], nothing)).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^Holdfast needs Node 26 .* dependency node-\S+ is not installed: .*\.\n$/),
  })
})

test("HOLDFAST_NODE replaces the package's Node, and a wrong one is not passed over", async () => {
  const script = (name, flags) => {
    writeFileSync(join(top, name), `#!/bin/sh\necho >"$0.used"\nexec '${node}' ${flags} "$@"\n`, {
      mode: 0o755,
    })
    return join(top, name)
  }
  const library = `require(${JSON.stringify(join(root, 'dist/library'))}).startServer().then(each => each.stop())`
  const [patched, unfit] = [script('patched', ''), script('unfit', '--no-experimental-ffi')]
  for (const [program, ...args] of [
    [holdfast, '-v'],
    [...unfitNode({ execve: true }), holdfast, '-v'],
    [node, '-e', library],
  ]) {
    const using = HOLDFAST_NODE => run(program, args, { env: { ...process.env, HOLDFAST_NODE } })
    rmSync(`${patched}.used`, { force: true })
    expect(await using(patched)).toMatchObject({ code: 0, stderr: '' })
    expect(existsSync(`${patched}.used`)).toBe(true)
    for (const wrong of [unfit, join(top, 'absent'), top, 'node', '/usr/bin/true'])
      expect(await using(wrong), wrong).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('HOLDFAST_NODE must'),
      })
  }
})
