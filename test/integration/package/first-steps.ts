/*
 * Types the commands of the guides, in a project that has installed the package, and compares what they print.
 * They use the usual ports, so this program runs in a namespace, whose end also ends what they start.
 */
import assert from 'node:assert'
import { execSync, spawn, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { follow, pageOf, stepsOf } from '../../support/guide.ts'

function blockOf(page: string, language: string): string {
  return new RegExp(`\`\`\`${language}\n(.*?)\n\`\`\``, 's').exec(pageOf(page))![1]!
}

function start(line: string, ready: RegExp): Promise<string> {
  const child = spawn(line, { shell: true, stdio: ['ignore', 'pipe', 'inherit'] })
  let said = ''
  return new Promise((resolve, reject) => {
    child.stdout.on('data', text => ready.test((said += text)) && resolve(said))
    child.on('close', () => reject(new Error(`${line} has ended:\n${said}`)))
  })
}

/** Its output goes to a terminal, as a reader's does. Progress bars and warnings go to this program's stderr. */
async function type(line: string): Promise<string> {
  const args = ['-qec', `exec 2>&3; ${line}`, '/dev/null']
  const env = { ...process.env, SHELL: '/bin/sh' }
  return spawnSync('script', args, { env, encoding: 'utf8', stdio: ['ignore', 'pipe', 2, 2] }).stdout
}

// A reader has not chosen to do without a password.
delete process.env.HOLDFAST_PASSWORD
execSync('PATH=$PATH:/usr/sbin ip link set lo up')
const [install, up, ...steps] = stepsOf('docs/getting-started.md')
const down = steps.pop()!
const inReadme = blockOf('README.md', 'sh').replace(/ +#.*/g, '')
assert.equal(inReadme, `${install.command}\n${up.command}`)

const table = await follow(up, line => start(line, /stops everything/))
assert.match(table, /redis:\/\/default:\w{48}@127.0.0.1:16379/)
for (const verb of ['down', 'status'])
  assert(table.includes(`npx holdfast ${verb} --data '${process.cwd()}/data'`), table)
const pidAt = (port: number) => Number(new RegExp(`^\\w+ +127.0.0.1:${port} +(\\d+)`, 'm').exec(table)![1])

writeFileSync('visits.mjs', blockOf('docs/applications.md', 'js'))
for (const step of [...steps, ...stepsOf('docs/applications.md')]) {
  const isStatus = step.command.endsWith(' status')
  const run = (line: string) => type(line.replace(/^kill -9 \d+/, `kill -9 ${pidAt(6379)}`))
  const output = await follow(step, run, isStatus ? 100 : 1)
  if (isStatus) assert.match(output, /primary +127.0.0.1:638[01]/, 'No replica was promoted.')
}

// The runbook's replica is frozen, because `up` would restart a dead one.
const replica = /replica +127.0.0.1:(638[01])/.exec(await type('npx holdfast status'))![1]
process.kill(pidAt(Number(replica)), 'SIGSTOP')
for (const step of stepsOf('docs/runbook.md')) await follow(step, line => type(`npx ${line}`), 20)
process.kill(pidAt(Number(replica)), 'SIGCONT')

assert.equal(
  await type('mkdir elsewhere && cd elsewhere && ../node_modules/.bin/holdfast down'),
  `No appliance is running in ${process.cwd()}/elsewhere/data; name another directory with --data.\r\n`,
)
await follow(down, type)

writeFileSync('redis.conf', '')
writeFileSync('sentinel.conf', 'sentinel monitor mymaster 127.0.0.1 7001 1\n')
const [server, sentinel] = blockOf('docs/getting-started.md', 'sh').split('\n')
await start(server, /Ready to accept/)
await start(sentinel, /\+monitor/)
process.exit(0)
