// The files of Redis 8.8 and Valkey 9.1 start as they are, and start there again after we have rewritten
// them.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createServerConfig } from '../../../server/config/server-config.ts'
import { readConfig } from '../../../shared/config/parse.ts'
import { freePort } from '../../support/free-port.ts'
import { hasOracles, oracleProgram, oracles } from '../../support/oracles.ts'
import { show } from '../../support/reply.ts'
import { startHoldfast, startSentinel, startServer } from '../../support/servers.ts'
import { ask, talk } from './talk.ts'

const read = path => readFileSync(path, 'latin1')
const stock = name => read(join(dirname(oracleProgram('redis-8.8')), '../etc', name))
const linesOf = text => readConfig({ file: null, stdin: text, options: null }, { read, glob: () => [] })

/** These keep a stock file from reaching outside the test's directory; they follow it on the command line. */
const CONFINED = ['--pidfile', '', '--daemonize', 'no', '--logfile', '']
/** At its default, so that it is not written to the file. */
const OURS = [...CONFINED, '--warm-up', 'yes']

const USERS = {
  'redis-8.8': ['a on >p ~a:* +@array -arset +vadd (%R~b +@read -cluster|slot-stats)'],
  'valkey-9.1': ['a on >p ~a:* db=1,3 +@all -clusterscan (%R~b resetdbs +@read)', 'b on alldbs +get (+set)'],
}

const usersOf = async to => (await ask(to, 'ACL LIST')).map(line => line.replaceAll(' alldbs', ''))

describe.skipIf(!hasOracles).each(oracles)('%s', oracle => {
  const setUsers = USERS[oracle].map(rules => `ACL SETUSER ${rules}`)

  test.each(['CONFIG REWRITE', 'DEBUG CONFIG-REWRITE-FORCE-ALL'])(
    'its file after %s, there and back',
    async rewrite => {
      const peer = await startServer(oracle, { config: '' })
      const own =
        oracle === 'redis-8.8'
          ? 'maxmemory-policy volatile-lrm notify-keyspace-events KocST repl-diskless-load flushdb array-slice-size 512'
          : 'log-format logfmt primaryauth p shutdown-on-sigint safe io-threads 2 prefetch-batch-max-size 8 repl-diskless-load flush-before-load'
      const replies = await talk(peer, [...setUsers, `CONFIG SET ${own}`, rewrite])
      expect(new Set(replies.map(show))).toEqual(new Set(['+OK']))
      const settingsOf = to =>
        Promise.all(
          own
            .split(' ')
            .filter((_, i) => i % 2 === 0)
            .map(name => ask(to, `CONFIG GET ${name}`)),
        )
      const stateOf = async to => [await usersOf(to), await settingsOf(to)]
      const ours = await startHoldfast({ config: read(peer.configPath), args: OURS })
      expect(await stateOf(ours)).toEqual(await stateOf(peer))
      expect(ours.output).toMatch(
        /directive (array-slice-size|prefetch-batch-max-size) is accepted and has no effect/,
      )
      expect(await ask(ours, 'CONFIG REWRITE')).toBe('OK')
      const back = await startServer(oracle, { config: read(ours.configPath) })
      expect(await stateOf(back)).toEqual(await stateOf(peer))
    },
  )

  test('its ACL file, there and back', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'holdfast-acl-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const path = join(directory, 'users.acl')
    writeFileSync(path, '')
    const peer = await startServer(oracle, { args: ['--aclfile', path] })
    await talk(peer, [...setUsers, 'ACL SAVE'])
    const users = await usersOf(peer)
    expect(users).toHaveLength(USERS[oracle].length + 1)
    const reader = await startHoldfast({ args: ['--aclfile', path] })
    expect(await usersOf(reader)).toEqual(users)
    expect(await ask(reader, 'ACL SAVE')).toBe('OK')
    expect(await ask(peer, 'ACL LOAD')).toBe('OK')
    expect(await usersOf(peer)).toEqual(users)
  })

  test("its sentinel's file, there and back", async () => {
    const { port } = await startServer(oracle)
    const config = `sentinel monitor m 127.0.0.1 ${port} 2\nsentinel known-replica m 127.0.0.1 ${await freePort()}\n`
    const peer = await startSentinel({ config }, oracle)
    const replies = await talk(peer, [
      'SENTINEL SET m down-after-milliseconds 4000 failover-timeout 9000 parallel-syncs 2 auth-user u auth-pass p',
      'SENTINEL SET m master-reboot-down-after-period 700 rename-command config OTHER',
      'SENTINEL CONFIG SET resolve-hostnames yes announce-hostnames yes announce-port 7 sentinel-user s sentinel-pass q',
      'ACL SETUSER watcher on >p &* +sentinel|masters (+ping)',
      'SENTINEL FLUSHCONFIG',
    ])
    expect(new Set(replies.map(show))).toEqual(new Set(['+OK']))
    const stateOf = async to => {
      expect(await ask(to, 'SENTINEL FLUSHCONFIG')).toBe('OK')
      const lines = read(to.configPath).match(/^sentinel .*/gm)
      return [
        await usersOf(to),
        new Set(lines.map(line => line.replace('primary-', 'master-').replaceAll('"', ''))),
      ]
    }
    const ours = await startSentinel({ config: read(peer.configPath) })
    const state = await stateOf(peer)
    expect(await stateOf(ours)).toEqual(state)
    expect(await stateOf(await startSentinel({ config: read(ours.configPath) }, oracle))).toEqual(state)
  })
})

describe.skipIf(!hasOracles)("Redis 8.8's stock files", () => {
  test('start a server, and a sentinel with its examples switched on', async () => {
    // The directory, the port and the scripts that they name are not this test's.
    const server = await startHoldfast({
      config: stock('redis.conf').replace(/^dir .*/m, ''),
      args: CONFINED,
    })
    const config = stock('redis-sentinel.conf')
      .replace(/^dir .*/m, '')
      .replace(/^(sentinel monitor \S+ \S+) 6379/m, `$1 ${server.port}`)
      .replace(/^# (sentinel (announce-ip [\d.]+|\S+ mymaster .*(?<!CONFIG)))$/gim, '$1')
      .replaceAll('1.2.3.4', '127.0.0.1')
      .replace(/ \/var\/redis\/.*/g, ' /bin/true')
    const sentinel = await startSentinel({ config, args: CONFINED })
    expect(await ask(sentinel, 'SENTINEL MASTER mymaster')).toEqual(
      expect.arrayContaining([String(server.port), '/bin/true']),
    )
  })

  test('each line of redis.conf that is commented out loads if Redis takes it', async () => {
    const redis = await startServer('redis-8.8')
    const known = [
      ...(await ask(redis, 'CONFIG GET *')).filter((_, i) => i % 2 === 0),
      'rename-command',
      'user',
    ]
    const isTaken = line => {
      // Redis stops at the last line, if not earlier.
      const run = spawnSync(oracleProgram('redis-8.8'), ['-'], {
        input: `${line}\nhz wrong\n`,
        cwd: redis.directory,
      })
      return String(run.stderr).includes(">>> 'hz wrong'")
    }
    const comments = stock('redis.conf').match(/(?<=^# *)[a-z][\w-]* .*/gm)
    const examples = comments.filter(line => known.includes(line.split(' ')[0]))
    const refused = examples.filter(line => {
      try {
        createServerConfig().store.load(linesOf(line))
        return false
      } catch {
        return true
      }
    })
    expect(examples.length - refused.length).toBeGreaterThan(100)
    expect(isTaken('hz 10')).toBe(true)
    expect(refused.filter(isTaken)).toEqual([])
  })
})

test("the modules of the peers' packages are skipped and named; their lines survive a rewrite", async () => {
  const lines = ['search-threads 4', 'bf.bloom-capacity 5', 'loadmodule /usr/lib/redis/modules/rejson.so']
  const server = await startHoldfast({ config: `${lines.join('\n')}\n` })
  expect(server.output).toContain('the commands and types of rejson.so are built in')
  expect(server.output).toContain('The directive search-threads is accepted and has no effect')
  expect(await ask(server, 'CONFIG REWRITE')).toBe('OK')
  expect(read(server.configPath).split('\n').slice(0, 3)).toEqual(lines)
  expect(() => createServerConfig().store.load(linesOf('ts-port 6380'))).toThrow(/'ts-port'.*none is loaded/)
})
