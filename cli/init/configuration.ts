/*
 * Every line that `holdfast init` writes into configuration files, one character per byte. The timeouts are
 * the chart's, which suit a network. Secrets are in the files themselves: the first failover's rewrite would
 * copy them there from an included file.
 */

import { NODE_USER } from '../../shared/acl/node-user.ts'
import { quoteIfNeeded, splitArgs } from '../../shared/config/split-args.ts'
import { addressText, isLoopbackHost } from '../core/io/address.ts'
import { storageLines } from '../core/local/layout.ts'
import { PARTIAL_COVERAGE, SPANNING_WRITES } from '../core/local/shard-proxy.ts'
import { needsNoSaves } from '../jobs/settings/save-points.ts'
import { CONFIG_DIRECTORY, hasShardProxies, type Plan, type Service, serversIn, TLS_FILES } from './plan.ts'
import type { Secrets } from './secrets.ts'
import { isWishOf } from './wishes.ts'

/** @param wishes the user's lines; the last line of a directive counts */
export function configurationOf(
  plan: Plan,
  service: Service,
  secret: Secrets,
  wishes: readonly string[],
): string {
  const own = wishes.filter(line => isWishOf(service.kind, line.split(' ')[0]!))
  const links = `encrypt-links ${plan.links}`
  if (plan.links !== undefined && !own.some(isAbout(links))) own.unshift(links)
  if (service.kind === 'proxy') return [...proxyLines(plan, service, secret), ...own, ''].join('\n')
  const quoted: Secrets = name => quoteIfNeeded(secret(name))
  const lines = [
    '# Written by `holdfast init`. It holds secrets, and failovers rewrite it.',
    ...commonLines(plan, service, quoted),
    ...(service.kind === 'server'
      ? serverLines(plan, service, quoted, wishes)
      : [...sentinelLines(plan, service, quoted), nodeUserLine(secret('node-secret'))]),
    ...own,
  ]
  return `${lines.join('\n')}\n`
}

function serverLines(plan: Plan, service: Service, secret: Secrets, wishes: readonly string[]): string[] {
  return [
    '# With this an empty server founds nothing: it serves when it has joined the deployment.',
    `deployment-id ${secret('deployment-id')}`,
    '# Changes of users and settings reach all servers, and never touch the login of the nodes.',
    'shared-config yes',
    `masteruser ${NODE_USER}`,
    `masterauth ${secret('node-secret')}`,
    `replica-announce-ip ${service.host}`,
    ...storageLines(plan.cache).filter(line => !plan.cache || !wishes.some(isAbout(line))),
    ...(plan.cache ? [] : saveLines(wishes)),
    '# With durable, most servers have a write before its reply: in two zones, or else on their disks.',
    `quorum-writes ${plan.quorumWrites}`,
    ...(plan.zones.has(service.host) ? [`availability-zone ${plan.zones.get(service.host)}`] : []),
    'repl-diskless-sync-delay 0',
    '# Clients wait for a long script, as for any long command; after this they get BUSY, and can kill it.',
    'busy-reply-threshold 25000',
    '# When thousands of clients connect at once, a shorter queue overflows, and some are reset.',
    'tcp-backlog 4096',
    '# A primary that is stopped hands over first.',
    'shutdown-on-sigterm failover',
    ...(plan.shards > 0 ? clusterLines(plan, service, secret) : replicaLines(plan, service)),
  ]
}

function isAbout(line: string): (other: string) => boolean {
  return other => other.split(' ')[0] === line.split(' ')[0]
}

function saveLines(wishes: readonly string[]): string[] {
  if (!needsNoSaves(wishes.map(line => splitArgs(line) ?? []))) return []
  return ['# The append only file has all data; save points would write it a second time.', 'save ""']
}

function replicaLines({ services: [primary] }: Plan, service: Service): string[] {
  return service === primary ? [] : [`replicaof ${primary!.host} ${primary!.port}`]
}

function clusterLines(plan: Plan, { host, busPort }: Service, secret: Secrets): string[] {
  const { hasNames, tls } = plan
  return [
    'cluster-enabled yes',
    `cluster-port ${busPort}`,
    `cluster-secret ${secret('cluster-secret')}`,
    `cluster-announce-${hasNames ? 'hostname' : 'ip'} ${host}`,
    ...(tls ? ['tls-cluster yes'] : []),
    // Clients compare the address to which they are sent with the certificate.
    ...(tls && hasNames ? ['cluster-preferred-endpoint-type hostname'] : []),
    'cluster-node-timeout 5000',
    '# The nodes of a shard stay on different hosts.',
    'cluster-allow-replica-migration no',
    ...(hasShardProxies(plan) ? [PARTIAL_COVERAGE.join(' ')] : []),
  ]
}

function sentinelLines(plan: Plan, { host }: Service, secret: Secrets): string[] {
  const { name, hosts, hasNames } = plan
  const primary = plan.services[0]!
  return [
    ...(hasNames ? ['sentinel resolve-hostnames yes', 'sentinel announce-hostnames yes'] : []),
    `sentinel announce-ip ${host}`,
    `sentinel sentinel-pass ${secret('password')}`,
    `sentinel monitor ${name} ${primary.host} ${primary.port} ${Math.floor(hosts.length / 2) + 1}`,
    `sentinel deployment-id ${name} ${secret('deployment-id')}`,
    `sentinel auth-user ${name} ${NODE_USER}`,
    `sentinel auth-pass ${name} ${secret('node-secret')}`,
    `sentinel down-after-milliseconds ${name} 5000`,
    `sentinel failover-timeout ${name} 60000`,
    "# A primary that is stopped can ask for a failover, whatever the servers' password has become.",
  ]
}

export function nodeUserLine(nodeSecret: string): string {
  return `user ${NODE_USER} on ${quoteIfNeeded(`>${nodeSecret}`)} ~* &* +@all`
}

function proxyLines(plan: Plan, { host, port, controlPort }: Service, secret: Secrets): string[] {
  const { services, hasNames, tls, name, shards } = plan
  const sentinels = services.filter(({ kind }) => kind === 'sentinel')
  const addresses = addressesOf(host, hasNames)
  return [
    '# Written by `holdfast init`.',
    `bind ${addresses}`,
    // Whether a client needs a certificate is up to the servers.
    ...(tls ? tlsLines(port, 'optional') : [`port ${port}`]),
    'tcp-backlog 4096',
    '# Probes and metrics, by plain HTTP and without a token.',
    `control-bind ${addresses}`,
    `control-port ${controlPort}`,
    ...(shards > 0
      ? shardLines(plan)
      : [`sentinels ${sentinels.map(addressText).join(' ')}`, `primary-name ${name}`]),
    `deployment-id ${secret('deployment-id')}`,
    `announce-ip ${host}`,
    `logins-from ${CONFIG_DIRECTORY}/${sentinels[0]?.configFile ?? 'redis-*.conf'}`,
  ]
}

/** The first node of each host, which is the last to leave it. */
function shardLines(plan: Plan): string[] {
  const nodes = serversIn(plan).sort((a, b) => a.port - b.port)
  const seeds = plan.hosts.flatMap(host => nodes.find(node => node.host === host) ?? [])
  return [`shards ${seeds.map(addressText).join(' ')}`, ...(plan.cache ? [SPANNING_WRITES.join(' ')] : [])]
}

/** On many hosts their own name stands for a loopback address. */
export function addressesOf(host: string, isName: boolean): string {
  return isName ? '* -::*' : isLoopbackHost(host) ? host : `${host} 127.0.0.1`
}

function commonLines(
  { hasNames, tls }: Plan,
  { host, port, controlPort }: Service,
  secret: Secrets,
): string[] {
  const addresses = addressesOf(host, hasNames)
  return [
    `bind ${addresses}`,
    ...(tls ? [...tlsLines(port, 'no'), 'control-tls yes'] : [`port ${port}`]),
    '# Probes, metrics and the topology page. All but the probes need the token.',
    `control-bind ${addresses}`,
    `control-port ${controlPort}`,
    `control-token ${secret('control-token')}`,
    `requirepass ${secret('password')}`,
  ]
}

function tlsLines(port: number, authClients: string): string[] {
  return [
    'port 0',
    `tls-port ${port}`,
    `tls-ca-cert-file ${CONFIG_DIRECTORY}/${TLS_FILES.ca}`,
    `tls-cert-file ${CONFIG_DIRECTORY}/${TLS_FILES.cert}`,
    `tls-key-file ${CONFIG_DIRECTORY}/${TLS_FILES.key}`,
    `tls-auth-clients ${authClients}`,
    'tls-replication yes',
  ]
}
