/*
 * The Dockerfile, without Docker: its form is checked by the rules of hadolint that apply, and its steps run
 * in an empty directory, from which a server and a sentinel then start as in the image.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, cpSync, mkdirSync, readFileSync, realpathSync, rmSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { node } from '../../support/programs.ts'
import { scratchDirectory } from '../../support/scratch.ts'

const root = join(import.meta.dirname, '../../..')
const image = scratchDirectory('holdfast-image-')

interface Step {
  word: string
  rest: string
}

/** The steps of each stage, with continued lines joined and without comments. */
function stages(): Step[][] {
  const text = readFileSync(join(root, 'Dockerfile'), 'utf8')
  const lines = text.replaceAll(/^\s*#.*\n/gm, '').replaceAll(/\\\n\s*/g, '')
  const steps = lines.split('\n').flatMap(line => {
    const found = /^([A-Z]+)\s+(.*)$/.exec(line)
    return found === null ? [] : [{ word: found[1]!, rest: found[2]! }]
  })
  return steps.reduce<Step[][]>((all, step) => {
    if (step.word === 'FROM') all.push([])
    // An ARG may precede the first stage.
    all.at(-1)?.push(step)
    return all
  }, [])
}

afterAll(() => {
  execFileSync('chmod', ['-R', 'u+w', image])
  rmSync(image, { recursive: true })
})

test('it keeps the rules', () => {
  const all = stages()
  const last = all.at(-1)!
  const of = (word: string) => last.filter(step => step.word === word).map(step => step.rest)
  // DL3006, DL3007: images have versions.
  for (const [from] of all) expect(from!.rest).toMatch(/^node:\$\{NODE_VERSION\}-\w+-slim( AS \w+)?$/)
  // DL3000, DL3045: an absolute working directory, set before anything is copied to a relative place.
  for (const stage of all) {
    const words = stage.map(step => step.word)
    expect(words.indexOf('WORKDIR')).toBeLessThan(words.indexOf('COPY'))
    expect(stage.find(step => step.word === 'WORKDIR')!.rest).toMatch(/^\//)
    // DL3020: no ADD; DL3059: no two RUNs in a row; DL3004: no sudo; DL4006: no pipes.
    expect(words).not.toContain('ADD')
    for (const { word, rest } of stage) if (word === 'RUN') expect(rest).not.toMatch(/sudo|\||apt-get|curl/)
  }
  // DL3002: not root, and by number, so that Kubernetes can check it. DL3025: arguments as JSON, so no shell
  // is needed.
  expect(of('USER')).toEqual(['65532:65532'])
  for (const word of ['ENTRYPOINT', 'CMD']) expect(() => JSON.parse(of(word).join('and'))).not.toThrow()
  // DL3057: a HEALTHCHECK; and only one of each such instruction.
  expect(of('HEALTHCHECK')).toHaveLength(1)
  expect(JSON.parse(/CMD (\[.*\])$/.exec(of('HEALTHCHECK')[0]!)![1]!)[0]).toBe('node')
  expect(of('STOPSIGNAL')).toEqual(['SIGTERM'])
})

test('what it copies may be copied, and nothing else goes to the build', () => {
  const ignored = readFileSync(join(root, '.dockerignore'), 'utf8').split('\n')
  expect(ignored).toContain('*')
  const allowed = ignored.filter(line => line.startsWith('!')).map(line => line.slice(1))
  const copied = stages().flatMap(stage =>
    stage.flatMap(({ word, rest }) =>
      word === 'COPY' && !rest.includes('--from') ? rest.split(' ').slice(0, -1) : [],
    ),
  )
  expect([...new Set(copied)].sort()).toEqual(allowed.sort())
})

/** The first step downloads packages from a registry, which took from 30 to 120 s. */
const INSTALL_MS = 5 * 60_000

const isRoot = process.getuid?.() === 0
/** Whether a program can have another root directory, which a container without privileges does not allow. */
const alone = isRoot && spawnSync('unshare', ['--mount', 'true']).status === 0
/** A container has access to its processes and devices. */
const enter = `for each in proc dev; do mkdir -p "$0/$each" && mount --rbind "/$each" "$0/$each"; done
  exec chroot "$@"`

/** Runs the steps of every stage, each in its own directory; returns the directory of the last stage. */
function build(): string {
  const directories = new Map<string, string>()
  let directory = ''
  for (const stage of stages()) {
    const name = / AS (\w+)$/.exec(stage[0]!.rest)?.[1] ?? 'image'
    directory = join(image, name)
    directories.set(name, directory)
    let cwd = directory
    for (const { word, rest } of stage) {
      if (word === 'WORKDIR') mkdirSync((cwd = join(directory, rest)), { recursive: true })
      if (word === 'COPY') copy(rest, cwd, directories)
      if (word !== 'RUN') continue
      // Only root can set the owner of the volume's directory.
      const own = isRoot ? rest : rest.replace(/-[og] \d+ /g, '')
      const command = own.replace(/ \/(?=\w)/g, ` ${directory}/`)
      // npm uses the packages that it has already downloaded.
      const env = { ...process.env, PATH, npm_config_prefer_offline: 'true' }
      execFileSync('/bin/sh', ['-c', command], { cwd, stdio: 'pipe', env })
    }
  }
  return directory
}

/** The commands of the image's Node are those of the local one. */
const PATH = `${dirname(node)}:${process.env.PATH}`

/** COPY [--from=stage] source... destination; for a directory, its content is copied. */
function copy(rest: string, cwd: string, directories: ReadonlyMap<string, string>): void {
  const words = rest.split(' ')
  const stage = /^--from=(\w+)$/.exec(words[0]!)?.[1]
  if (stage !== undefined) words.shift()
  const destination = join(cwd, words.pop()!)
  for (const word of words) {
    const source = join(stage === undefined ? root : directories.get(stage)!, word)
    const target = statSync(source).isDirectory() ? destination : join(destination, basename(word))
    mkdirSync(dirname(target), { recursive: true })
    cpSync(source, target, { recursive: true })
  }
}

/** Copies Node and the libraries that it needs into the directory, and nothing else. */
function addNode(directory: string): void {
  const binary = realpathSync(node)
  const libraries = execFileSync('ldd', [binary], { encoding: 'utf8' }).matchAll(/(\/\S+) \(0x/g)
  for (const path of [...libraries].map(found => found[1]!)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    copyFileSync(path, join(directory, path))
  }
  mkdirSync(join(directory, 'bin'))
  copyFileSync(binary, join(directory, 'bin/node'))
}

test(
  'its steps make a server and a sentinel that run where nothing else is, on a root they cannot write to',
  { tags: 'release' },
  async () => {
    const directory = build()
    const holdfast = execFileSync(join(directory, 'app/bin/holdfast'), ['--version'], { env: { PATH } })
    expect(String(holdfast)).toMatch(/^holdfast \d/)
    if (alone) addNode(directory)
    execFileSync('chmod', ['-R', 'a-w', join(directory, 'app')])
    const last = stages().at(-1)!
    const words = (name: string) =>
      JSON.parse(last.find(step => step.word === name)!.rest.replace(/^.*CMD /, ''))
    const user = last.find(step => step.word === 'USER')!.rest
    const inside = (path: string) => (alone ? path : path.replace(/^\/(?=app|data)/, `${directory}/`))
    /** A program with the image's user, root directory, working directory and environment. */
    const run = (args: string[], env: Record<string, string> = {}) => {
      const here = ['/bin/sh', '-c', `cd ${join(directory, 'app')} && exec "$@"`, 'sh', node]
      const there = [
        'unshare',
        '--mount',
        '/bin/sh',
        '-c',
        enter,
        directory,
        `--userspec=${user}`,
        directory,
        '/bin/node',
      ]
      const [program, ...first] = alone ? there : here
      const from = alone ? args.map(word => word.replace(/^(?=\w+\/main\.js)/, '/app/')) : args
      return spawn(program!, [...first, ...from.map(inside)], {
        env: { ...process.env, ...env },
        stdio: 'pipe',
      })
    }
    const [entry, ...args] = words('CMD') as string[]
    const check = words('HEALTHCHECK').slice(1) as string[]
    for (const command of [
      [entry!, ...args],
      ['sentinel/main.js', '/data/sentinel.conf'],
    ]) {
      const port = await freePort()
      const file = "fs.writeFileSync('/data/sentinel.conf', '')"
      if (command[0]!.startsWith('sentinel')) await once(run(['-e', file]), 'exit')
      const child = run([...command, '--port', String(port), '--bind', '127.0.0.1'], {
        NODE_DEBUG_NATIVE: 'COMPILE_CACHE',
      })
      let said = ''
      for (const stream of [child.stdout, child.stderr]) stream.on('data', chunk => (said += chunk))
      const healthy = async () => {
        const [code] = await once(run(check, { HOLDFAST_PORT: String(port) }), 'exit')
        return code === 0
      }
      await expect.poll(healthy, { interval: 500, message: said }).toBe(true)
      child.kill('SIGTERM')
      const [code] = await once(child, 'exit')
      expect(code, said).toBe(0)
      expect(said).toMatch(/boot\.js was accepted/)
      expect(await healthy()).toBe(false)
    }
  },
  INSTALL_MS,
)
