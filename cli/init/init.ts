/* `holdfast init`: writes a directory for each host, and says what to do with them. It contacts no host. */
import { programWords, revertNote, shellWord } from '../hints.ts'
import { Mistake } from '../mistake.ts'
import { addressText } from '../tools/connect/address.ts'
import { count } from '../tools/output.ts'
import { addCertificates, CA_FILE } from './certificates.ts'
import { configurationOf } from './configuration.ts'
import { Output } from './output.ts'
import { COPIES, type InitFlags, type Plan, planOf, portsOf, type Service } from './plan.ts'
import { configurationIn, describeReplacement } from './replacement.ts'
import { SECRETS, secretsIn } from './secrets.ts'
import { installerOf, unitOf } from './systemd.ts'
import { wishesOf } from './wishes.ts'

/** @returns the lines to print, which have no secret */
export function init(flags: InitFlags): string[] {
  const plan = planOf(flags)
  const clash = plan.hosts.find(host => host === SECRETS || host === CA_FILE)
  if (clash !== undefined) throw new Mistake(`The output has its own ${clash}; give that host another name.`)
  const wishes = wishesOf(flags, (plan.shards > 0 ? COPIES : plan.hosts.length) - 1)
  const output = new Output(flags.output, flags.force === true)
  const before = configurationIn(output, plan)
  const secrets = secretsIn(output, plan, flags.password)
  for (const service of plan.services) {
    output.put(`${service.host}/${service.configFile}`, configurationOf(plan, service, secrets, wishes))
    output.put(`${service.host}/${service.unit}.service`, unitOf(plan, service, wishes))
  }
  for (const host of plan.hosts) output.put(`${host}/install.sh`, installerOf(plan, host))
  const expiry = plan.tls ? addCertificates(output, plan.hosts) : undefined
  const replaced = describeReplacement(before, configurationIn(output, plan), flags.drop === true)
  const copies = output.copyReplaced()
  const written = output.write()
  const what = plan.shards > 0 ? `a cluster of ${count(plan.shards, 'shard')}` : 'servers and sentinels'
  const done =
    written === 0 ? `${flags.output} is up to date` : `Wrote ${count(written, 'file')} to ${flags.output}`
  const hasLimit = wishes.some(line => line.startsWith('maxmemory '))
  return [
    `${done}: ${what} on ${plan.hosts.length} hosts. Keep it safe: it holds the secrets.`,
    ...replaced,
    ...(copies === undefined
      ? []
      : [revertNote(`cp -R ${shellWord(`${copies}/.`)} ${shellWord(flags.output)}`)]),
    ...(flags.password === undefined ? [] : ['The password is that of --password or HOLDFAST_PASSWORD.']),
    ...(expiry
      ? [`The hosts' certificates must be renewed before ${expiry.toISOString().slice(0, 10)}, with --renew.`]
      : []),
    ...(hasLimit ? [] : ["The servers' memory has no limit; --maxmemory sets one."]),
    '',
    ...nextSteps(plan, output),
  ]
}

function nextSteps({ hosts, services, shards, tls, name }: Plan, output: Output): string[] {
  const path = (file: string): string => shellWord(output.path(file))
  const ports = [...new Set(services.flatMap(portsOf))].sort((a, b) => a - b)
  const entries = services.filter(({ kind }) => shards > 0 || kind === 'sentinel')
  const target = shellWord(entries.map(addressText).join())
  const command = shards > 0 ? `cluster create ${target} --replicas ${COPIES - 1}` : `status ${target}`
  const control = addressText({ host: hosts[0]!, port: entries[0]!.controlPort })
  const page = `${tls ? 'https' : 'http'}://${control}/ui/`
  return [
    '1. On each host, install Holdfast for the whole machine (install.sh --global).',
    `   Open these ports to your private network only: ${ports.join(', ')}.`,
    '2. Give each host its directory, and run the script in it:',
    `     for host in ${hosts.join(' ')}; do`,
    `       tar -C ${path('.')} -cf - "./$host" |`,
    `         ssh "$host" 'mkdir -p holdfast-init && tar -C holdfast-init -xf -'`,
    '       ssh -t "$host" "sudo sh holdfast-init/$host/install.sh && rm -r holdfast-init/$host"',
    '     done',
    shards > 0
      ? '3. Form the cluster, from a machine that reaches no host by a loopback address:'
      : '3. Check it; the sentinels need some seconds to find everything:',
    `     export HOLDFAST_PASSWORD="$(cat ${path(`${SECRETS}/password`)})"`,
    `     ${programWords()} ${command}${tls ? ` --cacert ${path(CA_FILE)}` : ''}`,
    '',
    ...(shards > 0 ? [] : [describeProxies(services, tls)]),
    shards > 0
      ? 'Cluster clients start from any of these nodes, with that password.'
      : `Clients ask these sentinels for ${name}, with that password for sentinels and servers.`,
    `The topology page is ${page}; its token is in ${output.path(`${SECRETS}/control-token`)}.`,
  ]
}

function describeProxies(services: readonly Service[], tls: boolean): string {
  const proxy = services.find(({ kind }) => kind === 'proxy')
  if (proxy === undefined) return 'There are no proxies; --proxy-port gives them a port.'
  const url = `${tls ? 'rediss' : 'redis'}://${addressText(proxy)}`
  return `Applications connect to the proxy of any host, such as ${url}, with that password.`
}
