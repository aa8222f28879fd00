/*
 * How a later run's settings reach hosts that run. No client may name a path or a webhook, and a unit decides
 * where its server may write, so what only a start applies goes through `install.sh --update`, as root.
 */

import { Setup } from '../../server/config/setup.ts'
import { utf8 } from '../../shared/config/split-args.ts'
import { isOfShardProxy } from '../core/local/shard-proxy.ts'
import { programWords, shellWord } from '../core/output/hints.ts'
import { isSecret } from '../jobs/settings/values.ts'
import { CA_FILE } from './certificates.ts'
import { deliveryOf, strictness, targetOf } from './next-steps.ts'
import type { Output } from './output.ts'
import type { Plan, Service } from './plan.ts'
import { isWishOf } from './wishes.ts'

export const UPDATER = 'update.sh'
/** These follow from the hosts and the secrets, which have their own steps. */
const OF_MEMBERS = /^(sentinel|replicaof|deployment-id|cache-first|requirepass|masterauth|user holdfast-node)/

export function namesIn(text = ''): string[] {
  return text.match(/^[a-z][\w-]*/gm) ?? []
}

/** A running server takes `backup-to`, but it may write to a directory only if its unit names that. */
function needsStart(kind: Service['kind'], name: string): boolean {
  const isFixed = name === 'backup-to' || (name !== 'user' && new Setup().isFixed(name))
  return isWishOf(kind, name) && (kind !== 'server' || isFixed)
}

/** Beside the file goes a `.set`: a pattern for the directives that `--update` replaces, and their lines. */
export function putConfiguration(output: Output, service: Service, text: string, wishes: string[]): void {
  const file = `${service.host}/${service.configFile}`
  const former = /^[\w|-]+/.exec(output.read(`${file}.set`) ?? '')?.[0].split('|') ?? []
  const dropped = namesIn(output.read(file)).filter(name => !namesIn(text).includes(name))
  const all = new Set([...former, ...dropped, ...wishes.flatMap(namesIn)])
  const names = [...all].filter(name => needsStart(service.kind, name))
  const lines = text.split('\n').filter(line => names.includes(line.split(' ')[0]!))
  output.put(file, text)
  if (names.length > 0) output.put(`${file}.set`, [names.join('|'), ...lines, ''].join('\n'), true)
}

export function updaterOf(plan: Plan): string {
  return `#!/bin/sh
# Gives the running hosts the settings that need a restart, one host at a time. It may be run again.
set -eu
# Without this, some shells would not resume a drained host.
trap 'exit 1' HUP INT TERM
cd -- "$(dirname -- "$0")"
export HOLDFAST_PASSWORD="\${HOLDFAST_PASSWORD:-$(cat secrets/password)}"${strictness(plan)}
tool() { ${programWords(true)} "$@" -u ${targetOf(plan)}${plan.tls ? ` --cacert ${CA_FILE}` : ''}; }
settle() {
  for try in $(seq 60); do
    tool status --json | grep -o '"tolerated": [0-9]' | sort | head -n 1 | grep -q '[1-9]' && return
    sleep 2
  done
  tool status || true
  echo 'Stopped, because no host may fail now. Mend that, and run this again.' >&2
  exit 1
}
# Reads the members, and names those of $host that are not drained.
undrained() {
  names= all=$host
  while read -r kind address state; do
    [ "\${address%:*}" = "$host" ] || [ "\${address%:*}" = "[$host]" ] || continue
    case $state in
      *drained) all= && echo "The $kind $address was drained before, and stays so." >&2 ;;
      *) names=$names,$kind=$address ;;
    esac
  done
  echo "\${all:-\${names#,}}"
}
resume() { [ -z "$serving" ] || tool members resume "$serving"; }

for host in ${plan.hosts.join(' ')}; do
  settle
  members=$(tool members list)
  serving=$(echo "$members" | undrained)
  trap resume EXIT
  tool members drain "$host"
${deliveryOf('.', 'sh holdfast-init/$host/install.sh --update').join('\n')}
  trap - EXIT
  resume
done
settle
tool status || true
echo 'All hosts have the settings. The status above shows whether they work.'
`
}

/** What running hosts need for the topics that this run has changed. `now` is the new state of a server. */
export function describeUpdate(plan: Plan, output: Output, topics: string[], now: Setup): string[] {
  const target = `-u ${targetOf(plan)}${plan.tls ? ` --cacert ${shellWord(output.path(CA_FILE))}` : ''}`
  const waysOf = (topic: string): string[] => {
    const [name = ''] = topic.split(' ')
    const updating = `sh ${shellWord(output.path(UPDATER))}`
    if (isOfShardProxy(name)) return [updating]
    const value = shellWord(isSecret(name) ? '<the secret>' : utf8(now.shown(name)))
    if (name === 'user')
      return [`${programWords()} user set (or delete) ${target} ${shellWord(utf8(topic.slice(5)))} <rules>`]
    if (name === 'quorum-writes') return [`${programWords()} ${name} ${plan.quorumWrites} ${target}`]
    if (name === 'availability-zone')
      return [`${programWords()} cli <each server> config set ${name} <its zone>, and then config rewrite`]
    if (!isWishOf('server', name)) return ['no command; only a host that is installed anew gets it']
    const restarts = plan.services.some(({ kind }) => needsStart(kind, name))
    return [
      ...(needsStart('server', name)
        ? []
        : [`${programWords()} config set --each ${name} ${value} ${target}`]),
      ...(restarts ? [updating] : []),
    ]
  }
  const changed = topics.filter(topic => !OF_MEMBERS.test(topic))
  const lines = [...new Set(changed.flatMap(waysOf))].map(
    way => `  ${utf8(changed.filter(topic => waysOf(topic).includes(way)).join(', '))}:  ${way}`,
  )
  if (lines.length === 0) return []
  return ['Nothing has changed yet on hosts that run. They need:', ...lines, '', 'For new hosts:']
}
