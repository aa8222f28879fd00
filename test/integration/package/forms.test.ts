/*
 * The programs in both forms, from the sources and from the bundles: everything that depends on the place of
 * a file, or on when a module is loaded, is the same.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterEach, describe, expect, test } from 'vitest'
import { bundle } from '../../../bundle/bundle.ts'
import { freePort } from '../../support/free-port.ts'
import { type Form, node, type Program, program } from '../../support/programs.ts'
import { RawClient } from '../../support/raw-client.ts'
import { plain } from '../../support/reply.ts'
import { type ServerProcess, spawnBare, stopAll } from '../../support/server-process.ts'
import { Line } from '../server/line.ts'

afterEach(stopAll)

async function start(form: Form, ...args: string[]): Promise<{ port: number; server: ServerProcess }> {
  const port = await freePort()
  const own = ['--port', String(port), '--bind', '127.0.0.1', '--save', '', '--warm-up', 'no']
  const server = spawnBare([...own, ...args], { program: program('server', form) })
  return { port, server: await server.ready() }
}

function said(form: Form, name: Program, option: string): string {
  const { stdout, stderr } = spawnSync(node, [program(name, form), option], { encoding: 'utf8' })
  return stdout + stderr
}

test('bundles that are fresh are left alone', async () => {
  await bundle()
  expect(await bundle()).toBe(false)
})

test.each(['server', 'sentinel'] as const)('the %s starts from one file of its own code', name => {
  const boot = join(dirname(program(name, 'bundle')), 'boot.js')
  const script = 'require(process.argv[1]); console.log(Object.keys(require.cache).join("\\n"))'
  const { stdout } = spawnSync(node, ['-e', script, boot], { encoding: 'utf8' })
  const own = stdout
    .split('\n')
    .filter(path => dirname(path) === dirname(boot) && !path.includes('-runtime-'))
  expect(own).toEqual([boot])
})

test("the worker thread's bundle writes values, and has neither their readers nor their walks", () => {
  const directory = dirname(program('server', 'bundle'))
  const [worker] = /worker-thread-[\w-]+\.js/.exec(readFileSync(join(directory, 'boot.js'), 'utf8'))!
  const { sources } = JSON.parse(readFileSync(join(directory, `${worker}.map`), 'utf8')) as {
    sources: string[]
  }
  expect(sources).toContain('../../server/rdb/types/hash.ts')
  const mainOnly = /\/rdb\/\w+\/(read-.*|value-reading|(element|stream|paged)-walk)\.ts$/
  expect(sources.filter(path => mainOnly.test(path))).toEqual([])
})

// Each 100 KB cost a start about 0.6 MB and 2% of its time, used or not. Beyond this limit, load a part
// later.
test("the server's main file stays below 1.82 MB", () => {
  expect(statSync(join(dirname(program('server', 'bundle')), 'boot.js')).size).toBeLessThan(1_820_000)
})

test("a server's start compiles no module of Node anew, and frees the cached code", async () => {
  const args = ['--port', String(await freePort()), '--bind', '127.0.0.1', '--save', '', '--warm-up', 'no']
  const env = { NODE_DEBUG_NATIVE: 'CODE_CACHE,COMPILE_CACHE' }
  const server = spawnBare(args, { env, program: program('server', 'bundle') })
  await server.ready()
  const flushed = 'flushCompileCache() finished'
  await expect.poll(() => server.stderr).toContain(flushed)
  const lines = server.stderr.split(flushed)[0]!.match(/^Code cache of .*/gm)!
  expect(lines).toContainEqual(expect.stringMatching(/ of cluster .* accepted$/))
  expect(lines.filter(line => !line.endsWith('accepted'))).toEqual([])
})

test.each(['server', 'sentinel'] as const)('%s --version and --help say the same', name => {
  for (const option of ['--version', '--help']) {
    const text = said('sources', name, option).replaceAll('main.ts', 'main.js')
    expect(text.length).toBeGreaterThan(30)
    expect(said('bundle', name, option)).toBe(text)
  }
})

test('COMMAND DOCS and every HELP say the same', async () => {
  async function documentation(form: Form): Promise<unknown[]> {
    const bus = ['--cluster-enabled', 'yes', '--cluster-port', String(await freePort())]
    const { port } = await start(
      form,
      ...bus,
      '--enable-debug-command',
      'yes',
      '--enable-module-command',
      'yes',
    )
    const client = await RawClient.connect({ port })
    const names = plain(await client.send('COMMAND', 'LIST', 'FILTERBY', 'PATTERN', '*|help')) as string[]
    expect(names).toContain('cluster|help')
    const helps = [...names, 'debug|help'].map(name => name.split('|'))
    const replies = await client.pipeline([['COMMAND', 'DOCS'], ...helps])
    client.close()
    expect(replies.filter(({ kind }) => kind !== 'array')).toEqual([])
    return replies.map(plain)
  }
  expect(await documentation('bundle')).toEqual(await documentation('sources'))
})

describe.each(['sources', 'bundle'] as const)('from %s', form => {
  test('a server finds Lua, its control plane and I/O threads, and a crash names the lines of the sources', async () => {
    const controlPort = await freePort()
    const { port, server } = await start(
      form,
      '--control-port',
      String(controlPort),
      '--enable-debug-command',
      'yes',
      '--io-threads',
      '2',
    )
    const client = new Line(port)
    client.send("EVAL 'return 6 * 7' 0\r\n")
    await client.expect(':42\r\n')
    await client.send('INFO threads\r\n').expect(/io_thread_1:clients=1,reads=2,/)
    const { status } = await fetch(`http://127.0.0.1:${controlPort}/readyz?role=primary`)
    expect(status).toBe(200)
    client.send('DEBUG PANIC\r\n')
    expect(await server.exited()).toBe(1)
    await expect
      .poll(() => server.stdout)
      .toMatch(/ at .*\/server\/commands\/server\/debug\/crash\.ts:\d+:\d+\)?\n/)
    await expect.poll(() => server.stdout).toMatch(/ at .*\/server\/engine\/engine\.ts:\d+:\d+\)?\n/)
  })
})
