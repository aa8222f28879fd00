/*
 * The server as a process: how it starts, refuses to start, and ends; exit codes, and the texts that tools
 * search for in the log.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { afterEach, describe, expect, test } from 'vitest'
import { freePorts } from '../../support/free-port.ts'
import { type ServerProcess, spawnBare, stopAll } from '../../support/server-process.ts'
import { Line } from './line.ts'

const port = await freePorts(2)

function launchPlain(...more: string[]): Promise<ServerProcess> {
  return spawnBare(['--port', String(port), '--bind', '127.0.0.1', '--save', '', ...more]).ready()
}

afterEach(stopAll)

describe('start', () => {
  test('the log tells of it in the words of Redis 7.2', async () => {
    const server = await launchPlain()
    const pid = server.pid
    const words = server.stdout
      .trim()
      .split('\n')
      .map(line => line.replace(/^\d+:(.) \d\d \w{3} \d{4} \d\d:\d\d:\d\d\.\d{3} /, '$1 '))
    expect(words[0]).toBe('C * oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo')
    expect(words[1]).toMatch(
      new RegExp(`^C \\* Redis version=8\\.8\\.0, bits=64, .*pid=${pid}, just started$`),
    )
    expect(words[2]).toBe('C * Configuration loaded')
    expect(words).toContain(`M * Running mode=standalone, port=${port}.`)
    expect(words.slice(-2)).toEqual(['M * Server initialized', 'M * Ready to accept connections tcp'])
    expect(server.stderr).toBe('')
  })

  test('options, a file and stdin configure it; a directive without effect is named', async () => {
    const server = spawnBare(['-', '--maxclients', '77'], {
      stdin: `port ${port}\nbind 127.0.0.1\ndynamic-hz no\nsave ""\n`,
    })
    await server.ready()
    const line = new Line(port).send('CONFIG GET maxclients\r\n')
    await line.expect('*2\r\n$10\r\nmaxclients\r\n$2\r\n77\r\n')
    await expect.poll(() => server.stdout).toContain('The directive dynamic-hz is accepted and has no effect')
    line.close()
  })

  test('the path of the file is resolved before dir applies, and REWRITE finds it', async () => {
    const probe = spawnBare(['--version'])
    await probe.exited()
    const file = join(probe.directory, 'redis.conf')
    writeFileSync(file, `port ${port}\nbind 127.0.0.1\ndir /tmp\nsave ""\n`)
    const server = await spawnBare([file]).ready()
    const line = new Line(port).send('CONFIG GET dir\r\n')
    await line.expect('*2\r\n$3\r\ndir\r\n$4\r\n/tmp\r\n')
    line.send('CONFIG SET maxmemory 100mb\r\nCONFIG REWRITE\r\n')
    await line.expect('+OK\r\n+OK\r\n')
    expect(readFileSync(file, 'utf8')).toContain('maxmemory 100mb')
    line.close()
    expect(server.isRunning).toBe(true)
  })

  test('--version and --help', async () => {
    const version = spawnBare(['--version'])
    expect(await version.exited()).toBe(0)
    expect(version.stdout).toMatch(
      /^Redis server v=8\.8\.0 sha=[0-9a-f]{8}:0 malloc=\S+ bits=64 build=\S+\n$/,
    )
    const help = spawnBare(['--help'])
    expect(await help.exited()).toBe(1)
    expect(help.stderr).toContain('Usage:')
  })
})

describe('what it refuses to start with', () => {
  test('a bad directive: the block on stderr, exit code 1', async () => {
    const server = spawnBare(['-'], { stdin: 'port 7\nnonsense yes\n' })
    expect(await server.exited()).toBe(1)
    expect(server.stderr).toBe(
      '\n*** FATAL CONFIG FILE ERROR (Redis 8.8.0) ***\n' +
        "Reading the configuration file, at line 2\n>>> 'nonsense yes'\n" +
        'Bad directive or wrong number of arguments\n',
    )
    expect(server.stdout).toBe('')
  })

  test('a file that is not there', async () => {
    const server = spawnBare(['nowhere.conf'])
    expect(await server.exited()).toBe(1)
    await expect
      .poll(() => server.stdout)
      .toContain(
        `# Fatal error, can't open config file '${server.directory}/nowhere.conf': No such file or directory`,
      )
  })

  test.each([
    ['dir /nowhere', 'No such file or directory'],
    ['logfile /nowhere/log', "Can't open the log file: No such file or directory"],
    ['rename-command NOSUCH X', 'No such command in rename-command'],
  ])('%s', async (directive, reason) => {
    const server = spawnBare(['-'], { stdin: `${directive}\n` })
    expect(await server.exited()).toBe(1)
    await expect.poll(() => server.stderr).toContain(`at line 1\n>>> '${directive}'\n${reason}\n`)
  })

  test('a port that is taken', async () => {
    const holder = createServer().listen(port, '127.0.0.1')
    const server = spawnBare(['--port', String(port), '--bind', '127.0.0.1'])
    expect(await server.exited()).toBe(1)
    holder.close()
    await expect
      .poll(() => server.stdout)
      .toContain(
        `# Warning: Could not create server TCP listening socket 127.0.0.1:${port}: bind: Address already in use`,
      )
    await expect.poll(() => server.stdout).toContain(`# Failed listening on port ${port} (tcp), aborting.`)
  })

  test('an address that is not ours, unless it may be missing', async () => {
    const server = spawnBare(['--port', String(port), '--bind', '192.0.2.1'])
    expect(await server.exited()).toBe(1)
    const other = spawnBare(['--port', String(port), '--bind', '127.0.0.1 -192.0.2.1'])
    await other.ready()
    await expect
      .poll(() => other.stdout)
      .toContain(`192.0.2.1:${port}: bind: Cannot assign requested address`)
  })

  test('nowhere to listen', async () => {
    const server = spawnBare(['--port', '0'])
    expect(await server.exited()).toBe(1)
    await expect.poll(() => server.stdout).toContain('# Configured to not listen anywhere, exiting.')
  })
})

describe('the end', () => {
  test('a fault in our own code is logged with its place, and the exit code is 1', () => {
    const code =
      "import { reportCrashes } from './server/io/process/crash.ts'; import { openLog } from './shared/io/log/log.ts';" +
      "reportCrashes(openLog({ format: 'redis', level: 'notice', logfile: '', role: () => 'M' }), '7.2.4');" +
      "setTimeout(() => { throw new Error('broken') }, 1)"
    const args = ['--import', './shared/io/typescript-modules.ts', '--input-type=module', '-e', code]
    const cwd = join(import.meta.dirname, '../../..')
    const { status, stdout } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' })
    expect(status).toBe(1)
    expect(stdout).toMatch(/# === REDIS BUG REPORT START/)
    expect(stdout).toMatch(/# Redis 7\.2\.4 crashed: broken\n.*# at /)
  })

  test('SHUTDOWN waits for replicas that lag, and can be called off', async () => {
    const primary = await launchPlain('--repl-diskless-sync-delay', '0', '--repl-ping-replica-period', '1')
    const replica = spawnBare(['--port', String(port + 1), '--save', '', '--replicaof', `127.0.0.1 ${port}`])
    await replica.says(/MASTER <-> REPLICA sync: Finished with success/)
    const line = new Line(port).send('WAIT 1 5000\r\n')
    await line.expect(':1\r\n')
    replica.pause()
    line.send('SET k v\r\n')
    await line.expect('+OK\r\n')
    line.send('SHUTDOWN NOSAVE\r\n')
    await primary.says(/Waiting for replicas before shutting down/)
    const other = new Line(port).send('INFO server\r\n')
    await other.expect(/shutdown_in_milliseconds:[1-9]\d{0,4}\r\n/)
    const second = new Line(port).send('PING\r\nSHUTDOWN\r\n')
    await second.expect('+PONG\r\n')
    other.send('SHUTDOWN ABORT\r\n')
    await other.expect(/\+OK\r\n$/)
    for (const one of [line, second]) await one.expect('-ERR Errors trying to SHUTDOWN. Check logs.\r\n')
    line.send('SHUTDOWN NOSAVE\r\n')
    await expect.poll(() => primary.stdout.match(/Waiting for replicas/g)?.length).toBe(2)
    replica.resume()
    expect(await primary.exited()).toBe(0)
    await expect.poll(() => primary.stdout).toMatch(/1 of 1 replicas are in sync when shutting down/)
    for (const open of [line, other, second]) open.close()
  })

  test.each(['SIGTERM', 'SIGINT'] as const)('%s', async signal => {
    const server = await launchPlain('--pidfile', 'pid')
    const pidfile = join(server.directory, 'pid')
    expect(readFileSync(pidfile, 'utf8')).toBe(`${server.pid}\n`)
    process.kill(server.pid, 'SIGHUP')
    const line = new Line(port).send('PING\r\n')
    await line.expect('+PONG\r\n')
    line.close()
    process.kill(server.pid, signal)
    expect(await server.exited()).toBe(0)
    await expect
      .poll(() => server.stdout)
      .toMatch(
        new RegExp(
          `# Received ${signal} scheduling shutdown\\.\\.\\.\n.*\\* User requested shutdown\\.\\.\\.\n` +
            '.*\\* Removing the pid file\\.\n.*# Redis is now ready to exit, bye bye\\.\\.\\.\n$',
        ),
      )
    expect(existsSync(pidfile)).toBe(false)
  })

  test('SHUTDOWN answers nothing when it works; replies before it arrive', async () => {
    const server = await launchPlain()
    const line = new Line(port).send(
      'SHUTDOWN ABORT\r\nSHUTDOWN SAVE NOSAVE\r\nPING\r\nSHUTDOWN NOSAVE\r\nPING\r\n',
    )
    expect(await server.exited()).toBe(0)
    await line.expectClosed()
    await line.expect('-ERR No shutdown in progress.\r\n-ERR syntax error\r\n+PONG\r\n')
  })

  test('a restart on the same port needs no waiting', async () => {
    for (let round = 0; round < 2; round++) {
      const server = await launchPlain()
      const line = new Line(port).send('PING\r\n')
      await line.expect('+PONG\r\n')
      await server.kill9()
      line.close()
    }
  })
})
