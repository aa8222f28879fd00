/*
 * `holdfast init --shards --grow-from`: the files of a cluster to which a deployment with sentinels moves,
 * and the script that takes all steps of that move (docs/to-shards.md).
 */
import { fromUtf8 } from '../../shared/config/split-args.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { addressText } from '../core/io/address.ts'
import { programWords, shellWord } from '../core/output/hints.ts'
import { CA_FILE } from './certificates.ts'
import { type LastRun, lastRunIn } from './last-run.ts'
import { deliveryOf, strictness, targetOf } from './next-steps.ts'
import { Output } from './output.ts'
import {
  CONFIG_DIRECTORY,
  COPIES,
  type InitFlags,
  type Plan,
  PROXY_FILE,
  portsOf,
  serversIn,
  TLS_FILES,
  USER,
} from './plan.ts'
import { SECRETS } from './secrets.ts'
import { copySecrets } from './standby.ts'
import { namesIn } from './update.ts'

export const GROWER = 'grow.sh'
/** The script makes this file when the move has switched. */
export const GROWN = '.grown'
const HOST_SCRIPT = 'move.sh'
/** The directives of a proxy that say what is behind it. */
const OF_BACKEND = 'sentinels|primary-name|sentinel-user|sentinel-pass|deployment-id|logins-from|shards'
const OF_SHARDS = 'cross-shard-writes|pipeline-order'

/** The deployment that is to move. */
interface Former extends LastRun {
  readonly output: Output
  readonly text: string
  /** The flags that follow from it. */
  readonly flags: Partial<InitFlags>
}

/** @throws Mistake */
export function readFormer(given: InitFlags): Former | undefined {
  const { growFrom } = given
  if (growFrom === undefined) return undefined
  if (given.shards === undefined) throw new Mistake('--grow-from needs --shards.')
  const output = new Output(growFrom || '.', false)
  const last = lastRunIn(output)
  const former = { ...last, output, text: last.text ?? '', flags: {} }
  if (!last.hasSentinels)
    throw new Mistake(
      `${growFrom} has no files of sentinels; --grow-from takes the --output of the first run.`,
    )
  if (lastRunIn(new Output(given.output, false)).hasSentinels)
    throw new Mistake('The cluster needs a directory of its own; name one with --output.')
  if (given.cache && !last.isCache) throw new Mistake(`${growFrom} is no cache, so leave out --cache.`)
  if (given.quorumWrites === 'no')
    throw new Mistake('The move needs quorum writes; switch them on, and leave out --quorum-writes.')
  const proxyPort = portIn(former, PROXY_FILE)
  if (proxyPort === 0)
    throw new Mistake(`${growFrom} has no proxies, and only a proxy can take clients along.`)
  const tls = /^tls-port [1-9]/m.test(former.text)
  if ((given.proxyPort ?? proxyPort) !== proxyPort || (given.tls && !tls))
    throw new Mistake('The URL stays as it is in a move, so leave out --proxy-port and --tls.')
  // The servers keep their ports until the switch.
  const taken = portIn(former, 'redis.conf')
  const port = given.port && given.port !== taken ? given.port : Math.abs(taken - 7001) < 500 ? 8001 : 7001
  const ofSentinels = { name: undefined, sentinelPort: undefined }
  return { ...former, flags: { ...ofSentinels, proxyPort, tls, port, cache: last.isCache === true } }
}

function portIn({ hosts, output }: Former, file: string): number {
  return Number(/^(?:tls-)?port ([1-9]\d*)$/m.exec(output.read(`${hosts[0]}/${file}`) ?? '')?.[1] ?? 0)
}

/** The proxies log in to the shards as they do to the servers, and keep their certificates. */
export function inheritSecrets(output: Output, plan: Plan, former: Former): void {
  const left = former.hosts.filter(host => !plan.hosts.includes(host))
  if (left.length > 0)
    throw new Mistake(`--hosts must include ${left.join(', ')} for the move, because the URL leads there.`)
  const taken = [...former.text.matchAll(/^(?:tls-|control-)?port (\d+)$/gm)].map(([, port]) => Number(port))
  const clash = serversIn(plan)
    .flatMap(portsOf)
    .find(port => taken.includes(port))
  if (clash !== undefined)
    throw new Mistake(`The port ${clash} is in use until the switch; give another --port.`)
  const ofHosts = former.hosts.flatMap(host => [TLS_FILES.cert, TLS_FILES.key].map(file => `${host}/${file}`))
  copySecrets(former.output, output, plan.tls)
  for (const file of [`${SECRETS}/control-token`, ...(plan.tls ? ofHosts : [])])
    output.keep(file, () => former.output.read(file) ?? '')
}

/**
 * After the configuration has been put. Returns the lines to print.
 * @throws Mistake if the nodes would lack a setting of the servers, such as their backups
 */
export function putGrowth(output: Output, plan: Plan, former: Former, { drop }: InitFlags): string[] {
  const [host] = former.hosts
  const node = serversIn(plan).find(each => each.host === host)!
  const kept = [...namesIn(output.read(`${host}/${node.configFile}`)), 'replicaof']
  const lost = new Set(namesIn(former.output.read(`${host}/redis.conf`)).filter(name => !kept.includes(name)))
  if (lost.size > 0 && !drop)
    throw new Mistake(
      `Nothing was written, because the shards would lack ${[...lost].join(', ')}. Repeat the flags of the ` +
        'first run, or add --drop.',
    )
  for (const each of plan.hosts)
    output.put(`${each}/${HOST_SCRIPT}`, hostScriptOf(plan, each, former.hosts.includes(each)), true)
  const lines = output.read(`${host}/${PROXY_FILE}`)!.match(new RegExp(`^(${OF_SHARDS}) .*`, 'gm')) ?? []
  output.put(GROWER, fromUtf8(growerOf(plan, former, lines)), true)
  const ports = [...new Set(serversIn(plan).flatMap(portsOf))].sort((a, b) => a - b)
  return [
    `1. Open these ports to your private network only: ${ports.join(', ')}.`,
    '   On a new host, install Holdfast for the whole machine (install.sh --global).',
    '2. Start the shards, and move to them while the applications run:',
    `     sh ${shellWord(output.path(GROWER))}`,
  ]
}

/** @param lines the proxy's directives that the job takes as flags */
function growerOf(plan: Plan, former: Former, lines: readonly string[]): string {
  const port = portIn(former, 'sentinel.conf')
  const sentinels = shellWord(former.hosts.map(host => addressText({ host, port })).join())
  const flags = lines
    .filter(line => !line.endsWith(' no'))
    .map(line => ` --${line.replace(/ yes$/, '')}`)
    .join('')
  const nodes = shellWord(serversIn(plan).map(addressText).join())
  const create = `tool cluster create ${nodes} --replicas ${COPIES - 1}`
  return `#!/bin/sh
# Starts the shards, moves the deployment to them, and stops its servers and sentinels. It may be run again.
set -eu
# Other flags could make the tool succeed without a move.
for word; do
  case $word in
    --for | --for=* | --force | --drop | [0-9]*) ;;
    *) echo 'This takes --for <time> and --force. Until the switch, --drop undoes it.' >&2 && exit 1 ;;
  esac
done
cd -- "$(dirname -- "$0")"
export HOLDFAST_PASSWORD="\${HOLDFAST_PASSWORD:-$(cat secrets/password)}"${strictness(plan)}
tool() { ${programWords(true)} "$@"${plan.tls ? ` --cacert ${CA_FILE}` : ''}; }
# Runs the script $1 on the hosts that follow.
on() {
  script=$1
  shift
  for host; do
${deliveryOf('.', 'sh holdfast-init/$host/$script').join('\n').replace(/^/gm, '  ')}
  done
}

case " $* " in
  *' --drop '*)
    [ ! -e ${GROWN} ] || { echo 'The deployment has moved to its shards already.' >&2 && exit 1; }
    tool cluster adopt ${sentinels} --drop
    # Another run may have switched meanwhile. None can once the nodes have stopped.
    on '${HOST_SCRIPT} halt' ${plan.hosts.join(' ')}
    tool cluster adopt ${sentinels} --drop
    on '${HOST_SCRIPT} drop' ${plan.hosts.join(' ')}
    exit
    ;;
esac
if [ ! -e ${GROWN} ]; then
  on install.sh ${plan.hosts.join(' ')}
${plan.cache ? '' : `  ${create}\n`}  tool cluster adopt ${sentinels} ${targetOf(plan)}${flags} "$@"
  touch ${GROWN}
fi
# A proxy that restarts with its former file needs the old servers.
on '${HOST_SCRIPT} proxy' ${former.hosts.join(' ')}
on '${HOST_SCRIPT} stop' ${former.hosts.join(' ')}
echo 'The move has ended. You may delete /var/lib/holdfast and /var/lib/holdfast-sentinel on the hosts.'
`
}

/** @param isOld its proxy serves the URL */
function hostScriptOf({ services }: Plan, host: string, isOld: boolean): string {
  const added = services.filter(each => each.host === host && (each.kind === 'server' || !isOld))
  const each = (steps: string): string =>
    added
      .map(({ unit, configFile }) => `    if is_ours ${configFile}; then ${steps} ${unit} ${configFile}; fi`)
      .join('\n')
  return `#!/bin/sh
# The steps of ${GROWER} on ${host}, as root.
set -eu
umask 077
cd -- "$(dirname -- "$0")"
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
etc=${CONFIG_DIRECTORY}
remove() {
  [ ! -e "/etc/systemd/system/$1.service" ] || systemctl disable --now "$1.service"
  rm -f "/etc/systemd/system/$1.service" "/etc/systemd/system/$1.socket"
}
# A file of that name may belong to another deployment.
is_ours() { grep -qsE "^deployment-id \\"?$(sed -n 's/^deployment-id //p' "$1")\\"?\\$" "$etc/$1"; }
halt() { [ ! -e "/etc/systemd/system/$1.service" ] || systemctl stop "$1.service"; }
drop() {
  remove "$1"
  rm -rf "/var/lib/$1" "/var/cache/$1" "$etc/$2.set" "$etc/$2"
}

case $1 in
  proxy)
    # The proxy runs on, and keeps its other lines. Its owner could have made the file a link.
    dd if=$etc/${PROXY_FILE} of=former iflag=nofollow status=none
    lines='^(${OF_BACKEND}|${OF_SHARDS}) '
    { grep -aviE "$lines" former && grep -aE "$lines" ${PROXY_FILE}; } >next
    install -o ${USER} -g ${USER} -m 0600 next $etc/${PROXY_FILE}.next
    mv $etc/${PROXY_FILE}.next $etc/${PROXY_FILE}
    rm former next
    ;;
  stop)
    remove holdfast
    remove holdfast-sentinel
    for file in $etc/redis.conf $etc/sentinel.conf; do [ ! -e $file ] || mv $file $file.before-shards; done
    ;;
  halt)
${each('halt')}
    ;;
  drop)
${each('drop')}
    ;;
esac
systemctl daemon-reload
`
}
