/*
 * Runs in new namespaces, in an empty directory. An operator moves three hosts of `holdfast init`, which has
 * our arguments, to shards on four (docs/to-shards.md). Prints what the operator and an application have seen.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { RealHost } from '../../jobs/real/host.ts'
import { until } from '../../lab/clock.ts'
import { Network } from '../../lab/network.ts'

const network = new Network()
const all: RealHost[] = []
while (all.length < 5) all.push(new RealHost(await network.addHost(), true))
const [a, b, c, , desk] = all
const flags = process.argv.slice(2).join(' ')
const isTls = flags.includes('--tls')
const shell = (script: string) => desk.shell(script, all)

const steps = await shell(`holdfast init --hosts db-1,db-2,db-3 -o old ${flags}`)
const [, login, founding] = /^ +(export .*)\n +(.*)$/m.exec(steps)!
const ca = isTls ? '--cacert old/ca.crt' : ''
const url = `-u ${/such as (rediss?:[^,]+)/.exec(steps)![1]} ${ca}`
async function insist(command: string): Promise<string> {
  let said: string | Error
  await until(async () => {
    said = await shell(`${login}\n${command} || { sleep 1; false; }`).catch(error => error)
    return said instanceof Error ? said.message : undefined
  })
  return String(said).trim()
}
for (const host of [a, b, c]) await host.install(`old/${host.name}`)
await insist(founding)

const client = new Redis({
  host: a.address,
  port: 16379,
  password: readFileSync('old/secrets/password', 'utf8').trim(),
  ...(isTls && { tls: { ca: readFileSync('old/ca.crt'), servername: a.name } }),
})
await client.on('error', () => {}).set('early', 'of then')
const hasHistory = !flags.includes('--cache')
if (hasHistory) await insist(`holdfast status db-1:26379 ${ca} | grep "undo reaches"`)
await sleep(1000)
const moment = new Date().toISOString()
await sleep(1000)
await client.del('early')

const faults: string[] = []
client.on('close', () => faults.push('closed'))
let isOver = false
const counting = (async () => {
  for (let n = 1; !isOver; n++, await sleep(20)) {
    const reply = await client.incr('count').catch(String)
    if (reply !== n) faults.push(`${reply} instead of ${n}`)
  }
})()

const files = () =>
  all.flatMap(host => ['etc/holdfast', 'var/lib', 'etc/systemd/system'].map(each => filesIn(host, each)))
const filesIn = (host: RealHost, path: string) =>
  host === desk || host === all[3] ? [] : readdirSync(host.path(path))
const before = String(files())
const more = await shell(
  `holdfast init --hosts db-1,db-2,db-3,db-4 -o new ${flags} --shards 3 --grow-from old`,
)
const grow = /sh \S+grow\.sh/.exec(more)![0]
const renaming = setInterval(() => client.rename('one', 'two').catch(String), 100)
const refusal = await shell(`${grow} --for 1 || true`)
clearInterval(renaming)
await shell(`${grow} --drop`)
const isAsBefore = String(files()) === before
const moved = await shell(`${grow} --for 1`)
await shell(grow)
isOver = true
await counting

if (hasHistory) await insist(`holdfast restore ${url} --at ${moment} --match early`)
const seen = {
  faults: [...faults],
  isAsBefore,
  refusal,
  moved,
  units: a.units.map(({ kind }) => kind).sort(),
}
await a.shell('systemctl restart holdfast-proxy')
const early = await insist(`holdfast cli ${url} get early`)
console.log(JSON.stringify({ ...seen, early, status: await insist(`holdfast status ${url}`) }))
process.exit()
