/*
 * Types the commands of the README and of getting-started.md, in a project that has installed the package.
 * They use the usual ports, so this program runs in a namespace, whose end also ends what they start.
 */
import assert from 'node:assert'
import { execSync, spawn, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

function blocksOf(page: string): string[][] {
  const text = readFileSync(join(import.meta.dirname, '../../..', page), 'utf8')
  return [...text.matchAll(/```sh\n(.*?)\n```/gs)].map(([, block]) => block.split('\n'))
}

function start(line: string, ready: RegExp): Promise<string> {
  const child = spawn(line, { shell: true, stdio: ['ignore', 'pipe', 'inherit'] })
  let said = ''
  return new Promise((resolve, reject) => {
    child.stdout.on('data', text => ready.test((said += text)) && resolve(said))
    child.on('close', () => reject(new Error(`${line} has ended:\n${said}`)))
  })
}

function type(line: string): string {
  return spawnSync(line, { shell: true, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).stdout
}

execSync('PATH=$PATH:/usr/sbin ip link set lo up')
const [[, up]] = blocksOf('README.md')
const [[set, kill, status, get], [server, sentinel], ...others] = blocksOf('docs/getting-started.md')
assert.deepEqual(others, [])

const table = await start(up, /stops everything/)
assert.match(table, /redis:\/\/127.0.0.1:16379/)
for (const verb of ['down', 'status'])
  assert(table.includes(`npx holdfast ${verb} --data '${process.cwd()}/data'`), table)
assert.equal(type(set), 'OK\n')
assert.equal(type(kill.replace(/ \d+/, ` ${/^primary +127.0.0.1:6379 +(\d+)/m.exec(table)[1]}`)), '')
for (let looks = 0; !/primary +127.0.0.1:638[01]/.test(type(status)); await sleep(500))
  assert(++looks < 100, 'No replica was promoted.')
assert.equal(type(get), 'hello\n')
assert.equal(
  type('mkdir elsewhere && cd elsewhere && ../node_modules/.bin/holdfast down'),
  `No appliance is running in ${process.cwd()}/elsewhere/data; name another directory with --data.\n`,
)
assert.equal(type('npx holdfast down'), 'Stopped.\n')

writeFileSync('redis.conf', '')
writeFileSync('sentinel.conf', 'sentinel monitor mymaster 127.0.0.1 7001 1\n')
await start(server, /Ready to accept/)
await start(sentinel, /\+monitor/)
process.exit(0)
