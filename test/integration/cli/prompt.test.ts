/* `holdfast cli`, and through it the ways to name a target that all tools share. */
import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { commandLine } from '../../../cli/core/io/processes.ts'
import { Certificates } from '../../support/certificates.ts'
import { freePort } from '../../support/free-port.ts'
import { hasOracles, oracleProgram } from '../../support/oracles.ts'
import { node, program } from '../../support/programs.ts'
import { type ServerProcess, startSentinel, startServer } from '../../support/servers.ts'
import { ask, at, directory, holdfast, launch, mistake } from './tool.ts'

const certificates = new Certificates()
afterAll(() => certificates.remove())
const socket = join(directory, 'server.sock')
let server: ServerProcess
let tlsPort: number

beforeAll(async () => {
  tlsPort = await freePort()
  const config = [
    `unixsocket ${socket}`,
    `tls-port ${tlsPort}`,
    `tls-cert-file ${certificates.path('server.crt')}`,
    `tls-key-file ${certificates.path('server.key')}`,
    `tls-ca-cert-file ${certificates.path('ca.crt')}`,
    'user app on >p@ss/word ~* &* +@all',
  ]
  server = await startServer('holdfast', { config: config.join('\n') })
})

const SCRIPT = String.raw`flushall
set "k \x00\xff" 'it\'s "so"'
get "k \x00\xff"
keys *
get missing
incr n
nope
rpush l 1 2 3 4 5 6 7 8 9 "a\nb"
lrange l 0 -1
lrange missing 0 -1
hset h a 1 b 2
hgetall h
sadd s x
smembers s
zadd z 1.5 m
zrange z 0 -1 withscores
xadd x 1-1 f v
xread streams x 0
multi
incr n
lpop n
exec
debug protocol true
`

test.skipIf(!hasOracles).each(['--raw', '--no-raw', '--no-raw -3', '--raw -3', '--csv'])(
  'prints what redis-cli prints with %s',
  async flags => {
    const args = ['-h', '127.0.0.1', '-p', `${server.port}`, '-n', '2', ...flags.split(' ')]
    const theirs = spawnSync(oracleProgram('redis-8.8', 'cli'), args, { input: SCRIPT, encoding: 'latin1' })
    expect(await launch(['cli', ...args], { input: SCRIPT }).ended).toEqual({
      code: 1,
      out: theirs.stdout,
      err: '',
    })
  },
)

test('bytes pass unchanged through arguments, -x and a pipe, but never to a terminal', async () => {
  const value = `\x1b]0;title\x07\xc2\x9b${String.fromCharCode(...Array(256).keys())}`
  expect((await launch(['cli', '-s', socket, '-x', 'set', '-k'], { input: value }).ended).code).toBe(0)
  expect((await holdfast('cli', '-u', `unix://${socket}`, 'get', '-k')).out).toBe(`${value}\n`)
  const { out } = await launch(['cli', '-s', socket, '--raw', 'get', '-k'], { terminal: true }).ended
  expect(out).toContain(String.raw`\x1b]0;title\x07\x9b\x00`)
  expect(out).not.toContain('\x1b]')
  execFileSync('sh', [
    '-c',
    String.raw`"$0" "$1" cli -s "$2" set bytes "$(printf '\377a')"`,
    node,
    program('cli'),
    socket,
  ])
  expect(await ask(server, 'GET bytes')).toBe('\xffa')
})

test('--pipe and --scan', async () => {
  const input = `${Array.from({ length: 3000 }, (_, n) => `SET piped:${n} 1\r\n`).join('')}*1\r\n$4\r\nnope\r\n`
  const piped = await launch(['cli', '-p', server.port, '--pipe'], { input }).ended
  expect(piped).toMatchObject({ code: 1, out: 'errors: 1, replies: 3001\n' })
  const { out } = await holdfast('cli', '-p', server.port, '--scan', '--pattern', 'piped:1???')
  expect(new Set(out.match(/^piped:.*/gm)).size).toBe(1000)
})

test('SUBSCRIBE and MONITOR go on printing', async () => {
  const subscriber = launch(['cli', '-p', server.port, '--json', 'subscribe', 'news'])
  const monitor = launch(['cli', '-p', server.port, 'monitor'])
  await expect.poll(() => subscriber.said.out + monitor.said.out).toMatch(/"subscribe".*OK/s)
  await ask(server, 'PUBLISH news hello')
  await expect.poll(() => subscriber.said.out).toContain('["message","news","hello"]\n')
  await expect.poll(() => monitor.said.out).toContain('"PUBLISH" "news" "hello"')
  for (const { child } of [subscriber, monitor]) child.kill()
})

test('the prompt shows the database, and keeps it after Ctrl-C has ended a command', async () => {
  const { child, said, ended } = launch(['cli', '-p', server.port], { terminal: true })
  const type = async (text: string, awaited: string) => {
    said.out = ''
    child.stdin.write(text)
    await expect.poll(() => said.out).toContain(awaited)
  }
  await expect.poll(() => said.out).toContain(`${at(server)}> `)
  await type('select 4\r', `${at(server)}[4]> `)
  await type('blpop nothing 0\r', 'blpop')
  await expect.poll(() => ask(server, 'INFO clients')).toContain('blocked_clients:1')
  await type('\x03', '[4]> ')
  await type('incr typed\r', '(integer) 1')
  child.stdin.write('quit\r')
  expect((await ended).code).toBe(0)
  expect(await ask(server, 'SELECT 4', 'GET typed')).toBe('1')
})

test('TLS, and each way to get it wrong', async () => {
  const url = `rediss://localhost:${tlsPort}`
  const ca = ['--cacert', certificates.path('ca.crt')]
  const client = ['--cert', certificates.path('client.crt'), '--key', certificates.path('client.key')]
  expect((await holdfast('cli', '-u', url, ...ca, ...client, 'ping')).out).toBe('PONG\n')
  const said = await Promise.all([
    mistake('cli', '-u', url, ...client, 'ping'),
    mistake('cli', '-u', url, ...ca, ...client, '--sni', 'another', 'ping'),
    mistake('cli', '-u', url, ...ca, 'ping'),
    mistake('status', tlsPort),
    mistake('cli', '-p', server.port, '--tls', '-t', '0.5', 'ping'),
  ])
  const hints = [
    'its CA with --cacert',
    'a name that it has with --sni',
    'client certificate',
    'expects TLS',
    'not seem to speak TLS',
  ]
  expect(said).toEqual(hints.map(hint => expect.stringContaining(hint)))
})

test('what is not a server gets a sentence, in time', async () => {
  const listen = async (answer: string) => {
    const other = createServer(peer =>
      peer.on('error', () => {}).on('data', () => peer.write(answer)),
    ).unref()
    await once(other.listen(0, '127.0.0.1'), 'listening')
    return at(other.address())
  }
  const web = await listen('HTTP/1.1 400 Bad Request\r\n\r\n')
  const said = await Promise.all([
    mistake('cli', '-p', await freePort(), 'ping'),
    mistake('status', await listen(''), '-t', '0.2'),
    mistake('status', `${await listen('')},${await listen('')}`, '-t', '0.2'),
    mistake('status', web),
    mistake('cli', '-u', web, 'ping'),
    mistake('status', await listen('-ERR \x1b[2J\r\n')),
  ])
  const hints = [
    'Connection refused',
    'within 0.2 s',
    'within 0.2 s. Start a sentinel',
    'Redis protocol',
    'Redis protocol',
    String.raw`ERR \x1b[2J`,
  ]
  expect(said).toEqual(hints.map(hint => expect.stringContaining(hint)))
})

test('passwords for servers and sentinels come from URLs, flags and the environment, and are not printed', async () => {
  const config = `requirepass guard\nsentinel monitor only 127.0.0.1 ${server.port} 1`
  const sentinel = await startSentinel({ config })
  const env = { HOLDFAST_USER: 'app', HOLDFAST_PASSWORD: 'p@ss/word', HOLDFAST_SENTINEL_PASSWORD: 'guard' }
  const results = await Promise.all([
    holdfast('cli', '-u', `valkey://app:p@ss/word@${at(server)}/3`, 'client', 'info'),
    launch(['cli', '--sentinel', at(sentinel), '-n', '3', 'client', 'info'], { env }).ended,
  ])
  for (const { out } of results) expect(out).toMatch(/ db=3 .* user=app /)
  const said = await Promise.all([
    mistake('status', at(sentinel)),
    mistake('status', `redis://:hunter2@${at(sentinel)}`),
    mistake('cli', '-p', server.port, '--user', 'app', '-a', 'hunter2', 'ping'),
    mistake('status', '--pasword=hunter2'),
    mistake('status', `app:hunter2@${at(sentinel)}`),
  ])
  const hints = [
    '--sentinel-password',
    'refused the password',
    'refused the user app',
    'Unknown option',
    'host:port',
  ]
  expect(said).toEqual(hints.map(hint => expect.stringContaining(hint)))
  expect(said.join()).not.toContain('hunter2')
})

test('-h is help alone, and else a host or a mistake', async () => {
  const [help, ...said] = await Promise.all([
    holdfast('status', '-h'),
    mistake('-h', '127.0.0.1', '-p', server.port, 'ping'),
    mistake('cluster', 'check', '-h', '127.0.0.1', '-p', server.port),
    mistake('status', '-p', server.port, '-h'),
  ])
  expect(help).toMatchObject({ code: 0, out: expect.stringContaining('Usage: holdfast status') })
  expect(said).toEqual(
    ['after the subcommand', 'host:port', 'missing'].map(part => expect.stringContaining(part)),
  )
})

test('an address before the command is the target; a byte order mark is no part of a command', async () => {
  await ask(server, 'SET where here')
  for (const target of [at(server), `localhost:${server.port}`, server.port, socket]) {
    expect(await holdfast('cli', target, 'get', 'where')).toMatchObject({ code: 0, out: 'here\n' })
  }
  const { ended } = launch(['cli', at(server)], { input: '\xef\xbb\xbfget where\r\n' })
  expect(await ended).toMatchObject({ code: 0, out: 'here\n' })
})

test('a password among the arguments leaves the list of processes', async () => {
  const { child, said, ended } = launch([
    'cli',
    '--user',
    'app',
    '-a',
    'p@ss/word',
    '-p',
    server.port,
    'monitor',
  ])
  await expect.poll(() => said.out).toContain('OK')
  const shown = commandLine(child.pid!)
  child.kill()
  await ended
  expect(shown).not.toContain('p@ss')
})
