/* What the operator does with the files of `holdfast init`: found a deployment, or change its hosts. */

import { addressText } from '../core/io/address.ts'
import { programWords, shellWord } from '../core/output/hints.ts'
import { CA_FILE } from './certificates.ts'
import { FORMER_FILE, type LastRun } from './last-run.ts'
import type { Output } from './output.ts'
import { COPIES, clusterNode, type Plan, portsOf, type Service, serversIn } from './plan.ts'
import { SECRETS } from './secrets.ts'
import { commandsFor, except } from './shards.ts'

type Step = readonly [text: string, ...commands: string[]]

interface Change {
  /** The hosts that get new processes. */
  readonly growing: readonly string[]
  /** The words after `holdfast`. */
  readonly commands: readonly string[]
  /** The nodes that leave a host that stays. */
  readonly ending: readonly Service[]
}

/** @param active the sentinels of the site that this one is to follow */
export function nextSteps(
  plan: Plan,
  last: LastRun,
  output: Output,
  active: string | undefined,
  foundsItself: boolean,
): string[] {
  const { hosts, shards, tls, name } = plan
  const control = addressText({ host: hosts[0]!, port: entryOf(plan, hosts[0]!).controlPort })
  const page = `${tls ? 'https' : 'http'}://${control}/ui/`
  return [
    ...stepsOf(plan, last, file => shellWord(output.path(file)), active, foundsItself).flatMap(
      ([text, ...commands], at) => [
        ...`${at + 1}. ${text.replaceAll('\n', '\n   ')}`.split('\n'),
        ...commands.map(command => `     ${command}`),
      ],
    ),
    '',
    describeProxies(plan),
    shards > 0
      ? 'Cluster clients start from any of these nodes, with that password.'
      : `Clients ask these sentinels for ${name}, with that password for sentinels and servers.`,
    `The topology page is ${page}; its token is in ${output.path(`${SECRETS}/control-token`)}.`,
  ]
}

/** Where tools and clients begin. A former host is taken to be like the first one. */
function entryOf({ services, shards }: Plan, host: string): Service {
  const entries = services.filter(({ kind }) => kind === (shards > 0 ? 'server' : 'sentinel'))
  return entries.find(each => each.host === host) ?? entries[0]!
}

export function targetOf(plan: Plan, hosts: readonly string[] = plan.hosts): string {
  return shellWord(hosts.map(host => addressText({ host, port: entryOf(plan, host).port })).join())
}

/** The body of a loop that copies its directory to `$host`, and runs a command there as root. */
export function deliveryOf(output: string, command: string): string[] {
  return [
    `  tar -C ${output} -cf - "./$host" |`,
    `    ssh "$host" 'mkdir -p holdfast-init && tar -C holdfast-init -xf -'`,
    `  ssh -t "$host" "sudo ${command} && rm -r holdfast-init/$host"`,
  ]
}

function stepsOf(
  plan: Plan,
  last: LastRun,
  path: (file: string) => string,
  active: string | undefined,
  foundsItself: boolean,
): Step[] {
  const { hosts, services, shards, tls } = plan
  const target = (some: readonly string[]): string => targetOf(plan, some)
  const run = (...commands: string[]): string[] => [
    `export HOLDFAST_PASSWORD="$(cat ${path(`${SECRETS}/password`)})"${strictness(plan)}`,
    ...commands.map(words => `${programWords()} ${words}${tls ? ` --cacert ${path(CA_FILE)}` : ''}`),
  ]
  const found = (some: readonly string[], ...flags: string[]): string =>
    [
      'members found',
      ...(shards > 0 ? [] : [...some, ...flags]),
      `--id "$(cat ${path(`${SECRETS}/deployment-id`)})" -u ${target(some)}`,
    ].join(' ')
  const isOld = last.hosts.length > 0 && last.deploymentId === undefined
  const change = changeSince(last, plan)
  if (change.commands.length > 0) {
    const adoption: Step = [
      'Upgrade the former hosts, and give them a record of their members; leave out a host that is lost:',
      ...run(found(last.hosts)),
    ]
    const fresh = last.isRepeated ? hosts : change.growing
    const noun = fresh.some(host => last.isRepeated || last.hosts.includes(host)) ? 'host' : 'new host'
    const stopping: Step = [
      'When that has succeeded, stop the nodes that have left:',
      ...change.ending.map(({ host, unit }) => `ssh -t ${host} sudo systemctl disable --now ${unit}.service`),
    ]
    return [
      ...(isOld ? [adoption] : []),
      ...(fresh.length > 0 ? installation(plan, fresh, noun, path) : []),
      [
        `Change the members${last.isRepeated ? ', unless that is done' : ''}.\n` +
          `(If nothing was ever founded, delete ${path(FORMER_FILE)} and repeat this init.)`,
        ...run(...change.commands),
      ],
      ...(change.ending.length > 0 ? [stopping] : []),
    ]
  }
  if (foundsItself) {
    const check: Step = [
      'The cache begins by itself within seconds. Check it:',
      ...run(`status ${target(hosts)}`),
    ]
    return [...installation(plan, hosts, 'host', path), check]
  }
  const nodes = shellWord(serversIn(plan).map(addressText).join())
  const proxyPort = services.find(({ kind }) => kind === 'proxy')?.port ?? 0
  const founding: Step =
    shards > 0
      ? [
          'Form the cluster, from a machine that reaches no host by a loopback address:',
          ...run(`cluster create ${nodes} --replicas ${COPIES - 1}`),
        ]
      : [
          'Found the deployment, and check it. New servers take no requests before; running ones go on:',
          ...run(found(hosts, `--proxy-port ${proxyPort}`), `status ${target(hosts)}`),
        ]
  const adoption: Step = ['If the cluster runs already, record its members instead:', ...run(found(hosts))]
  const steps = [...installation(plan, hosts, 'host', path), founding]
  if (isOld && shards > 0) steps.push(adoption)
  if (active !== undefined)
    steps.push([
      "Make it the standby, before anything writes to it. Each site must reach the other's servers and\n" +
        'sentinels. A site that is paired already needs no such step:',
      ...run(`site follow ${shellWord(active)} -u ${target(hosts)}`),
    ])
  return steps
}

function changeSince({ hosts: before, nodes }: LastRun, plan: Plan): Change {
  const { hosts, shards } = plan
  if (nodes !== undefined && (nodes.from.length !== shards || before.length !== hosts.length)) {
    const [from, to] = [nodes.from.flat(), nodes.to.flat()]
    return {
      growing: [...new Set(except(to, from).map(({ host }) => host))],
      commands: commandsFor(nodes),
      ending: except(from, to)
        .filter(({ host }) => hosts.includes(host))
        .map(clusterNode),
    }
  }
  const staying = hosts.filter(host => before.includes(host))
  const target = targetOf(plan, staying.length > 0 ? staying : before)
  const changes = before.length === 0 ? [] : changesBetween(before, hosts)
  return {
    growing: hosts.filter(host => !before.includes(host)),
    commands: changes.map(words => `members ${words} -u ${target}`),
    ending: [],
  }
}

/** The words after `holdfast members`. */
function changesBetween(before: readonly string[], after: readonly string[]): string[] {
  const coming = after.filter(host => !before.includes(host))
  const going = before.filter(host => !after.includes(host))
  const pairs = Math.min(coming.length, going.length)
  return [
    ...(coming.length > pairs ? [`add ${coming.slice(pairs).join(' ')}`] : []),
    ...going.slice(0, pairs).map((host, at) => `replace ${host} ${coming[at]}`),
    ...(going.length > pairs ? [`remove ${going.slice(pairs).join(' ')}`] : []),
  ]
}

function installation(
  plan: Plan,
  hosts: readonly string[],
  noun: string,
  path: (file: string) => string,
): Step[] {
  const ports = [...new Set(plan.services.flatMap(portsOf))].sort((a, b) => a - b)
  return [
    [
      `On each ${noun}, install Holdfast for the whole machine (install.sh --global).\n` +
        `Open these ports to your private network only: ${ports.join(', ')}.`,
    ],
    [
      `Give each ${noun} its directory, and run the script in it:`,
      `for host in ${hosts.join(' ')}; do`,
      ...deliveryOf(path('.'), 'sh holdfast-init/$host/install.sh'),
      'done',
    ],
  ]
}

function describeProxies({ services, tls }: Plan): string {
  const proxy = services.find(({ kind }) => kind === 'proxy')
  if (proxy === undefined) return 'There are no proxies; --proxy-port gives them a port.'
  const url = `${tls ? 'rediss' : 'redis'}://${addressText(proxy)}`
  return `Applications connect to the proxy of any host, such as ${url}, with that password.`
}

/** A further variable for `export`, with which the tools never send the password in plain text. */
export function strictness({ links, tls }: Plan): string {
  return links === 'yes' && !tls ? ' HOLDFAST_ENCRYPT_LINKS=yes' : ''
}
