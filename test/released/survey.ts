/*
 * The surface of a checkout: everything that users can depend on by name, one line for each. It is read from
 * running processes where possible, so the same code surveys every release.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse } from 'yaml'
import { freePort } from '../support/free-port.ts'
import { node } from '../support/programs.ts'
import { evaluate, fieldsOf, programOf, run, until } from './tree.ts'

export async function surfaceOf(root) {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-survey-'))
  try {
    const lines = [
      ...inFiles(root),
      ...directives(root),
      ...flags(root, directory),
      ...packaged(root),
      ...(await live(root, directory)),
    ]
    return [...new Set(lines)].sort()
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

const matches = (text, pattern) => [...text.matchAll(pattern)].map(found => found[1])

/** The paths to all members of a value: `a`, `a.b`, `a.list[].c`. */
function pathsIn(value, prefix = '') {
  if (Array.isArray(value)) return value.flatMap(item => pathsIn(item, `${prefix}[]`))
  if (value === null || typeof value !== 'object') return []
  return Object.entries(value).flatMap(([name, member]) => {
    const path = prefix === '' ? name : `${prefix}.${name}`
    return [path, ...pathsIn(member, path)]
  })
}

function* inFiles(root) {
  const files = pattern =>
    globSync(pattern, { cwd: root }).filter(path => statSync(join(root, path)).isFile())
  const read = pattern =>
    files(pattern)
      .map(path => readFileSync(join(root, path), 'utf8'))
      .join('\n')
  const named = (kind, names) => names.map(name => `${kind} ${name}`)
  yield* named('make verb', matches(read('Makefile'), /^([a-z-]+):.*## /gm))
  yield* named('make variable', matches(read('Makefile'), /^([A-Z_]+) = \w+$/gm))
  yield* named('npm script', Object.keys(JSON.parse(read('package.json')).scripts))
  yield* named('chart value', pathsIn(parse(read('helm/holdfast/values.yaml'))))
  yield* named('alert', matches(read('helm/holdfast/files/rules/*.yaml'), /- alert: "(\w+)"/g))
  yield* named('recorded series', matches(read('helm/holdfast/files/rules/*.yaml'), /- record: "([\w:]+)"/g))
  yield* named('dashboard', matches(read('helm/holdfast/files/dashboards/*.json'), /^ {2}"uid": "(.+)"/gm))
  yield* named('environment', matches(read('{shared,server,sentinel,cli}/**/*.ts'), /\b(HOLDFAST_[A-Z_]+)/g))
  // Names with a hash of the content are parts that only the programs load.
  yield* named(
    'path',
    files('dist/**').filter(
      path => !/-[\w-]{8}\.js$|\.map$|\/\./.test(path) || path.endsWith('/bundled-modules.js'),
    ),
  )
  yield* named('path', files('{server,sentinel}/main.ts'))
}

function* directives(root) {
  const tables = evaluate(
    root,
    `const { directives: server } = await import('./server/config/table.ts')
     const { sentinelDirectives: sentinel } = await import('./sentinel/config/directives.ts')
     console.log(JSON.stringify({ server, sentinel }))`,
  )
  for (const [program, table] of Object.entries(JSON.parse(tables))) {
    for (const { name, aliases, immutable } of table) {
      for (const each of [name, ...aliases]) yield `${program} directive ${each}`
      if (program === 'server' && !immutable) yield `server CONFIG SET ${name}`
    }
  }
}

/** Command lines that are not directives, and how a program that knows them answers. */
const FLAGS = [
  ['server', '--version', /v=\d/],
  ['server', '-v', /v=\d/],
  ['server', '--help', /Usage/],
  ['server', '-h', /Usage/],
  ['server', '--sentinel', /Sentinel needs config file/],
  ['server', '--check-aof empty.aof', /is (valid|empty)/],
  ['server', '--check-aof --fix empty.aof', /is (valid|empty)/],
  ['server', '--check-aof --truncate-to-timestamp 1 empty.aof', /is (valid|empty)/],
  ['server', '-', /from-stdin/],
  ['sentinel', '--version', /v=\d/],
  ['sentinel', '--help', /Usage/],
]

function* flags(root, directory) {
  writeFileSync(join(directory, 'empty.aof'), '')
  const said = (program, line) => {
    const options = { cwd: directory, input: 'from-stdin 1\n', encoding: 'utf8', timeout: 60_000 } as const
    const { stdout, stderr } = spawnSync(node, [programOf(root, program), ...line.split(' ')], options)
    return stdout + stderr
  }
  for (const [program, line, answer] of FLAGS) {
    if (answer.test(said(program, line))) yield `${program} flag ${line}`
  }
  if (!existsSync(programOf(root, 'kubernetes'))) return
  const verbs = /: use (.*)/.exec(said('kubernetes', 'unknown'))[1]
  for (const verb of verbs.split(/, | or /)) yield `kubernetes verb ${verb}`
}

/** The programs and exports of the package, and the subcommands of `holdfast` with their options. */
function* packaged(root) {
  const { bin, main } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  if (bin === undefined) return
  const said = (...args) => spawnSync(node, args, { cwd: root, encoding: 'utf8', timeout: 60_000 }).stdout
  for (const name of Object.keys(bin)) yield `package program ${name}`
  const exported = said('-p', `Object.keys(require('${main}')).join(' ')`)
  for (const name of matches(exported, /(\w+)/g)) yield `package export ${name}`
  function* below(path, help) {
    for (const name of matches(
      help.split('\nCommands:')[1]?.split('\n\n')[0] ?? '',
      /^ {2}([a-z][\w-]*) /gm,
    )) {
      const words = [...path, name]
      const own = said(bin.holdfast, ...words, '--help')
      const options = matches(own, /^ {2}(-[\w-]+(?:, -[\w-]+)?)/gm).flatMap(both => both.split(', '))
      for (const option of ['', ...options]) yield `holdfast ${words.join(' ')} ${option}`.trim()
      if (name !== 'help') yield* below(words, own)
    }
  }
  yield* below([], said(bin.holdfast, '--help'))
}

/** These show only while the host is short of processors. */
const OF_A_BUSY_HOST = /notes\[\]|health_note|isCondition/

/** The diagnosis then has a finding, however fast the machine is. */
async function runSlowScript({ ask }) {
  const seconds = async () => Number(/used_cpu_user:(.*)/.exec(await ask('INFO cpu'))[1])
  for (let turns = 1e6, spent = 0; spent < 0.3 && turns < 1e11; turns *= 2) {
    const before = await seconds()
    await ask(`EVAL for\ti=1,${turns}\tdo\tend 0`)
    spent = (await seconds()) - before
  }
}

/** A primary, its replica and two sentinels, in use, so that lists and labels are not empty. */
async function live(root, directory) {
  const started = []
  const start = async (name, lines) => {
    const [port, control] = [await freePort(), await freePort()]
    const own = [`port ${port}`, 'bind 127.0.0.1', `control-port ${control}`, ...lines]
    const file = join(mkdtempSync(join(directory, name)), 'own.conf')
    writeFileSync(file, `${own.join('\n')}\n`)
    started.push({
      ...(await run(root, name, { directory: join(file, '..'), port, args: [file] })),
      name,
      control,
    })
    return started.at(-1)
  }
  try {
    const primary = await start('server', [
      'appendonly yes',
      'repl-diskless-sync-delay 0',
      'slowlog-log-slower-than 0',
    ])
    const replica = await start('server', [`replicaof 127.0.0.1 ${primary.port}`])
    await until('the replica is online', async () =>
      (await primary.ask('INFO replication')).includes('online'),
    )
    await until('its link is up', async () => (await replica.ask('INFO replication')).includes('status:up'))
    await primary.ask('SET key value EX 1000')
    await primary.ask('LPUSH key wrong').catch(() => {})
    await runSlowScript(primary)
    const monitor = [`sentinel monitor m 127.0.0.1 ${primary.port} 2`]
    const [sentinel] = await Promise.all([start('sentinel', monitor), start('sentinel', monitor)])
    await until('the sentinel knows all', async () => /slaves=1,sentinels=2/.test(await sentinel.ask('INFO')))
    // A timer samples the lag; the first release has no such metric.
    await until('the lag was sampled', async () => {
      const lag = (await metrics(primary)).filter(line => line.includes('_lag_sampled_'))
      return lag.length === 0 || lag.some(line => line.startsWith('label'))
    })
    const lines = []
    for (const each of [primary, replica, sentinel]) {
      const found = [
        ...(await commands(each)),
        ...(await info(each)),
        ...(await metrics(each)),
        ...(await routes(each)),
      ]
      lines.push(...found.filter(line => !OF_A_BUSY_HOST.test(line)).map(line => `${each.name} ${line}`))
    }
    return lines
  } finally {
    await Promise.all(started.map(each => each.stop()))
  }
}

/** Commands, subcommands, and the keywords of each. */
async function commands({ ask }) {
  const tokens = (args = []) =>
    args.map(fieldsOf).flatMap(each => [each.token ?? [], tokens(each.arguments)].flat())
  const described = (flat = []) =>
    Object.entries(fieldsOf(flat)).flatMap(([name, docs]) => {
      const { arguments: args, subcommands } = fieldsOf(docs)
      const own = ['', ...tokens(args)].map(token => `command ${name} ${token}`.trimEnd())
      return [...own, ...described(subcommands)]
    })
  return described(await ask('COMMAND DOCS'))
}

async function info({ ask, name }) {
  const fields = matches(await ask('INFO everything'), /^(\w+):/gm)
    .filter(field => !/^(cmdstat|errorstat|latency_percentiles_usec)_/.test(field))
    .map(field => `INFO ${field}`)
  if (name === 'server') return fields
  const settings = Object.keys(fieldsOf(await ask('SENTINEL CONFIG GET *')))
  return [...fields, ...settings.map(setting => `SENTINEL CONFIG ${setting}`)]
}

/** Which kinds of garbage collection have run by now is chance. */
const BY_CHANCE = /_gc_/

async function metrics({ control }) {
  const text = await (await fetch(`http://127.0.0.1:${control}/metrics`)).text()
  const labels = [...text.matchAll(/^(\w+)\{(.*)\} /gm)]
    .filter(([, name]) => !BY_CHANCE.test(name))
    .flatMap(([, name, all]) =>
      matches(all, /(\w+)="(?:[^"\\]|\\.)*"/g).map(label => `label ${name} ${label}`),
    )
  return [...matches(text, /^# TYPE (.*)$/gm).map(family => `metric ${family}`), ...labels]
}

/** The first release has no index of its routes. */
const PATHS = ['/', '/healthz', '/readyz', '/metrics', '/topology', '/api/v1/openapi.json']
/** Their members are not fields, or are listed as those of INFO and as directives. */
const WITHOUT_FIELDS = /\/$|\/(metrics|openapi\.json|stream|config|series|replication|persistence)$/
/** These lists have elements only if something is wrong, as on a busy machine. */
const OF_TROUBLE = /\b(causes|problems)\[\]/

/** Routes, their parameters, and the fields of their answers and of an error. */
async function routes({ control }) {
  const get = path => fetch(`http://127.0.0.1:${control}${path}`, { headers: { connection: 'close' } })
  const json = async path => (await get(path)).json()
  const lines = pathsIn(await json('/unknown')).map(field => `error field ${field}`)
  const paths = [...PATHS, ...Object.keys((await json('/')).endpoints ?? {})]
  for (const [path, methods] of Object.entries((await json('/api/v1/openapi.json')).paths ?? {})) {
    for (const [method, { parameters = [], requestBody }] of Object.entries(methods)) {
      const route = `route ${method.toUpperCase()} ${path}`
      const body = Object.keys(requestBody?.content['application/json'].schema.properties ?? {})
      lines.push(
        route,
        ...[...parameters.map(({ name }) => name), ...body].map(name => `${route} takes ${name}`),
      )
      if (method === 'get') paths.push(path)
    }
  }
  for (const path of paths) {
    const answer = await get(path)
    if (answer.status !== 404) lines.push(`route GET ${path}`)
    if (answer.status === 404 || WITHOUT_FIELDS.test(path)) await answer.body.cancel()
    else {
      const fields = pathsIn(await answer.json()).filter(field => !OF_TROUBLE.test(field))
      lines.push(...fields.map(field => `route GET ${path} answers ${field}`))
    }
  }
  return lines
}
