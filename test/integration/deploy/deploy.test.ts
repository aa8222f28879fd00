/*
 * The files for deployments without Kubernetes (examples/deploy): the containers of compose.yaml run as local
 * processes with their own commands, environments and configurations, and the systemd units with their own
 * command lines.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { parse } from 'yaml'
import { type Answer, Conversation } from '../../../shared/io/net/conversation.ts'
import { freePort } from '../../support/free-port.ts'
import { node } from '../../support/programs.ts'
import { dnsEnvironment } from './dns-environment.ts'

const root = join(import.meta.dirname, '../../..')
const offered = join(root, 'examples/deploy')
const directory = mkdtempSync(join(tmpdir(), 'holdfast-deploy-'))
const password = 'a long password'
const running = new Set<ChildProcess>()

afterAll(async () => {
  for (const child of running) {
    child.kill('SIGKILL')
    await once(child, 'exit')
  }
  rmSync(directory, { recursive: true })
})

function start(args: string[], env: Record<string, string> = {}): ChildProcess & { said: () => string } {
  const child = spawn(node, args, { env: { PATH: process.env.PATH, ...env }, stdio: 'pipe' })
  running.add(child)
  child.once('exit', () => running.delete(child))
  let said = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', chunk => (said += chunk))
  return Object.assign(child, { said: () => said })
}

interface Service {
  command: string[]
  environment: Record<string, string>
  configs?: { source: string; target: string }[]
  networks: { holdfast: { aliases: string[] } }
  volumes?: string[]
}

interface Compose {
  services: Record<string, Service>
  configs: Record<string, { file: string }>
}

test('compose.yaml: a stopped primary is replaced, also for sentinels that lose their state', async () => {
  const text = readFileSync(join(offered, 'compose.yaml'), 'utf8')
  const { services, configs } = parse(text, { merge: true }) as Compose
  const names = Object.keys(services)
  const net = `127.${1 + Math.floor(Math.random() * 254)}.${1 + Math.floor(Math.random() * 254)}`
  const address = (name: string) => `${net}.${names.indexOf(name) + 1}`
  const hosts = names.flatMap(name =>
    services[name]!.networks.holdfast.aliases.map(alias => [alias, address(name)]),
  )
  writeFileSync(join(directory, 'hosts.json'), JSON.stringify(Object.fromEntries(hosts)))
  writeFileSync(join(directory, 'password'), password)
  writeFileSync(join(directory, 'node-seed'), 'a random seed')
  const run = (name: string, command = services[name]!.command) => {
    const { environment, configs: wanted = [], volumes } = services[name]!
    expect(volumes).toEqual(name === 'proxy' ? undefined : [`${name}:/data`])
    const own = join(directory, name)
    mkdirSync(own, { recursive: true })
    const here: Record<string, string> = {
      '*': address(name),
      '/data': own,
      '/run/secrets/password': join(directory, 'password'),
      '/run/secrets/node-seed': join(directory, 'node-seed'),
    }
    for (const { source, target } of wanted) {
      // For a read-only container, Compose refuses every other source.
      expect(Object.keys(configs[source]!)).toEqual(['file'])
      here[target] = join(own, target)
      cpSync(join(offered, configs[source]!.file), here[target])
    }
    const env = Object.entries(environment).map(([key, value]) => [key, here[value] ?? value])
    return start(
      command.map(word => here[word] ?? word.replace(/^\/app(?=\/)/, join(root, 'dist'))),
      {
        ...Object.fromEntries(env),
        ...dnsEnvironment(join(directory, 'hosts.json')),
      },
    )
  }
  const ask = async (name: string, ...words: string[]): Promise<Answer> => {
    try {
      const port = Number(services[name]!.environment.HOLDFAST_PORT)
      const conversation = await Conversation.open({ host: address(name), port }, 2000, ['', password])
      return await conversation.ask(...words).finally(() => conversation.close())
    } catch (error) {
      return (error as Error).message
    }
  }
  const until = (read: () => Promise<Answer>, wanted: RegExp) =>
    expect.poll(async () => String(await read()), { interval: 100 }).toMatch(wanted)

  const processes = new Map(names.map(name => [name, run(name)]))
  await until(() => ask('server-1', 'INFO', 'replication'), /role:master[\s\S]*connected_slaves:2/)
  for (const name of ['sentinel-1', 'sentinel-2', 'sentinel-3']) {
    await until(() => ask(name, 'SENTINEL', 'CKQUORUM', 'mymaster'), /^OK 3/)
    await until(() => ask(name, 'SENTINEL', 'MASTER', 'mymaster'), /num-slaves,2/)
    await until(() => ask(name, 'SENTINEL', 'DEPLOYMENT', 'mymaster'), /"holdfast.compose"(.*?"host"){6}/)
    await until(() => ask(name, 'INFO', 'sentinel'), /sentinel_tilt:0/)
  }
  await until(() => ask('server-1', 'INFO', 'quorum'), /quorum_members_online:3/)
  await until(() => ask('proxy', 'PING'), /PONG/)
  const application = await Conversation.open({ host: address('proxy'), port: 6379 }, 120_000, ['', password])
  expect(await application.ask('SET', 'k', 'v')).toBe('OK')
  expect(String(await ask('server-1', 'CONFIG', 'GET', 'masterauth'))).toMatch(/^masterauth,[0-9a-f]{64}$/)
  const status = run('sentinel-1', ['/app/cli/main.js', 'status', 'sentinel-1.holdfast'])
  await once(status, 'close')
  expect(status.said()).toMatch(/primary +server-1\.holdfast/)
  expect(status.said()).not.toContain('in the clear')
  expect(await ask('server-1', 'CONFIG', 'GET', 'encrypt-links')).toEqual(['encrypt-links', 'yes'])
  expect(readFileSync(join(directory, 'sentinel-1/sentinel.conf'), 'utf8')).toMatch(/^encrypt-links yes$/m)
  expect(services.proxy!.command.join(' ')).toContain('--encrypt-links yes')
  const first = processes.get('server-1')!
  first.kill('SIGTERM')
  await once(first, 'exit')
  expect(first.said()).toContain('Handed over to server-')
  await until(
    () => ask('sentinel-1', 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster'),
    /^server-[23]\.holdfast,/,
  )
  const named = await ask('sentinel-1', 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster')
  const second = String(named).split('.')[0]!
  expect(await application.ask('SET', 'late', 'write')).toBe('OK')
  application.close()
  const note = (name: string) => async () => readFileSync(join(directory, name, 'last-primary'), 'utf8')
  for (const name of ['server-2', 'server-3']) await until(note(name), new RegExp(` ${second}`))
  for (const name of names.slice(1).reverse()) {
    processes.get(name)!.kill('SIGKILL')
    await once(processes.get(name)!, 'exit')
    if (name.startsWith('sentinel')) rmSync(join(directory, name), { recursive: true })
  }
  for (const name of names) run(name)
  await until(() => ask('server-1', 'INFO', 'replication'), /role:slave[\s\S]*master_link_status:up/)
  // After a partial resync the link is up before the backlog is applied.
  await until(() => ask('server-1', 'EXISTS', 'late'), /1/)
  for (const name of ['server-1', 'proxy']) await until(() => ask(name, 'MGET', 'k', 'late'), /^v,write$/)
})

/** The lines of Debian 12's files that name a path or concern the init system. */
const debian = {
  holdfast: [
    'daemonize yes',
    'pidfile /run/redis/redis-server.pid',
    'logfile /var/log/redis/redis-server.log',
    'unixsocket /run/redis/redis-server.sock',
    'dir /var/lib/redis',
  ],
  'holdfast-sentinel': [
    'daemonize yes',
    'pidfile /run/sentinel/redis-sentinel.pid',
    'logfile /var/log/redis/redis-sentinel.log',
    'dir /var/lib/redis',
  ],
}

/** The directories that systemd creates for a unit, by the setting that names them. */
const CREATED = {
  RuntimeDirectory: '/run',
  LogsDirectory: '/var/log',
  StateDirectory: '/var/lib',
  CacheDirectory: '/var/cache',
}

// Below `own`, only the directories exist that the unit makes writable.
test.each(Object.entries(debian))("%s.service runs with Debian's configuration", async (name, lines) => {
  const unit = readFileSync(join(offered, `${name}.service`), 'utf8')
  const setting = (key: string) => new RegExp(`^${key}=(.*)$`, 'm').exec(unit)?.[1]?.split(' ') ?? []
  const [program, ...args] = setting('ExecStart')
  expect(program).toBe('/opt/node/bin/node')
  const own = join(directory, name)
  const below = (text: string) => text.replace(/(?<=^| )\/(?=etc|run|var)/, `${own}/`)
  const created = Object.entries(CREATED).flatMap(([key, base]) => setting(key).map(each => join(base, each)))
  for (const path of [...created, '/etc/holdfast']) mkdirSync(below(path), { recursive: true })
  expect(setting('ReadWritePaths')).toEqual(['/etc/holdfast', '-/etc/redis'])
  const config = [`port ${await freePort()}`, 'bind 127.0.0.1', ...lines.map(below)]
  writeFileSync(below(args[1]!), config.join('\n'))
  const words = args.map(word => below(word).replace(/^\/opt\/holdfast(?=\/)/, join(root, 'dist')))
  const [variable, cache] = setting('Environment')[0].split('=')
  expect(created).toContain(cache)
  const child = start(words, { NOTIFY_SOCKET: join(own, 'notify'), [variable]: below(cache) })
  const file = (directive: string) => () => {
    const path = config.find(line => line.startsWith(directive))!.split(' ')[1]!
    return existsSync(path) ? readFileSync(path, 'utf8') : child.said()
  }
  const patience = { timeout: 30_000, interval: 50 }
  await expect.poll(file('logfile'), patience).toMatch(/Ready to accept|Sentinel ID is/)
  await expect.poll(file('pidfile'), patience).toBe(`${child.pid}\n`)
  child.kill('SIGTERM')
  expect(await once(child, 'exit')).toEqual([0, null])
  expect(readdirSync(below(cache), { recursive: true }).length).toBeGreaterThan(1)
})
