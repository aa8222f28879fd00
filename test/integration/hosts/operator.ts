/*
 * Runs in new namespaces, in an empty directory. An operator at a fourth machine runs `holdfast init` with our
 * arguments and follows its steps; then hosts are lost and restarted. Prints what the operator has seen.
 */

import { RealHost } from '../../jobs/real/host.ts'
import { boot, shutDown } from '../../jobs/testbed.ts'
import { until } from '../../lab/clock.ts'
import { Network } from '../../lab/network.ts'

const network = new Network()
const all: RealHost[] = []
while (all.length < 4) all.push(new RealHost(await network.addHost(), true))
const [a, b, c, desk] = all
const [hosts, ...flags] = process.argv.slice(2)
const addressOf = (machine: RealHost) => hosts.split(',')[all.indexOf(machine)]
const isCluster = flags.includes('--shards')
const tls = flags.includes('--tls') ? '--cacert holdfast-hosts/ca.crt' : ''

const steps = await desk.shell(`holdfast init --hosts ${hosts} ${flags.join(' ')}`)
const [, login, lastStep] = /^ +(export .*)\n +(.*)$/m.exec(steps)!
const install = (machine: RealHost) => machine.shell(`sh holdfast-hosts/${addressOf(machine)}/install.sh`)

/** Repeats a command until it succeeds. */
async function insist(command: string): Promise<string> {
  let said: string | Error
  await until(async () => {
    said = await desk.shell(`${login}\n${command} || { sleep 1; false; }`).catch(error => error)
    return said instanceof Error ? said.message : undefined
  })
  return String(said).trim()
}

const entry = (machine: RealHost) => `${addressOf(machine)}:${isCluster ? 6379 : 26379} ${tls}`
const cli = (via: RealHost, words: string) =>
  insist(`holdfast cli ${isCluster ? '-c -u' : '--sentinel'} ${entry(via)} ${words}`)
const healthy = () => insist(`holdfast status ${entry(c)}`)

// The replicas start before their primary.
for (const machine of [c, b, a]) await install(machine)
await insist(lastStep)
await healthy()
// The key is in the first shard, whose primary is on the first host.
const counts = [await cli(c, 'incr b')]

await a.losePower()
await cli(c, 'set {b}probe 1')
counts.push(await cli(c, 'incr b'))

await a.reconnect()
a.format()
await install(a)
if (isCluster) await insist(`holdfast cluster fix ${entry(c)} && holdfast status ${entry(c)}`)
await healthy()
counts.push(await cli(a, 'incr b'))

const again = await install(b)
for (const machine of [b, c]) {
  await shutDown(machine)
  await boot(machine)
  await healthy()
}
const proxy = /such as (rediss?:[^,]+)/.exec(steps)?.[1]
counts.push(await insist(`holdfast cli -u ${proxy} ${tls} incr b`))

// Unlike the tools, fetch checks the name in a certificate.
const url = `${/page is (.*)\/ui\//.exec(steps)![1]}/api/v1/series`
const script = `const answer = await fetch("${url}", { headers: { authorization: "Bearer " + process.env.TOKEN } })
  const series = Object.values(await answer.json())
  const sampled = series.every(({ load }) => load.length) && series.some(({ lag }) => lag.length)
  sampled ? console.log(series.length) : process.exit(1)`
const environment = `TOKEN=$(cat holdfast-hosts/secrets/control-token) ${tls.replace('--cacert ', 'NODE_EXTRA_CA_CERTS=')}`
const sampled = Number(await insist(`${environment} node -e '${script}'`))
console.log(JSON.stringify({ counts, again, sampled, status: await healthy() }))
process.exit()
