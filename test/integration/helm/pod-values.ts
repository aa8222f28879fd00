/* Values and objects with which the chart's pods run on this machine. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../../support/free-port.ts'
import type { Values } from '../../support/kubernetes/manifest.ts'

export const password = 'a "password" of the test'

export async function sentinelValues(): Promise<Values> {
  const [server, control, sentinel, sentinelControl] = await Promise.all([
    freePort(),
    freePort(),
    freePort(),
    freePort(),
  ])
  return {
    listen: '$(POD_IP)',
    'auth.password': password,
    'auth.usersSecret': 'users',
    'server.port': server,
    'server.primaryPort': await freePort(),
    'server.controlPort': control,
    'sentinel.port': sentinel,
    'sentinel.controlPort': sentinelControl,
    'services.primary.port': server,
    'services.replica.port': server,
    'services.sentinel.port': sentinel,
    'server.probes.readinessPeriodSeconds': 1,
    'server.probes.readinessFailureThreshold': 2,
    // On a machine that runs other tests, a server may not respond for a second.
    'sentinel.downAfterMilliseconds': 2500,
    'server.config.replica-lineage-guard-seconds': 20,
    'server.config.warm-up': 'no',
    'server.config.quorum-timeout': 60_000,
  }
}

export async function clusterValues(): Promise<Values> {
  const port = await freePort()
  return {
    listen: '$(POD_IP)',
    'auth.password': password,
    'cluster.enabled': true,
    'cluster.busPort': await freePort(),
    'server.port': port,
    'server.controlPort': await freePort(),
    'services.cluster.port': port,
    'metrics.dashboards.enabled': false,
    'server.probes.readinessPeriodSeconds': 1,
    // However busy the machine is, no node times out and every handover has the time that it needs.
    'server.config.cluster-node-timeout': 60_000,
    'server.config.cluster-manual-failover-timeout': 30_000,
    'server.config.quorum-timeout': 60_000,
    'server.handoverSeconds': 60,
    // Each batch of slots waits for the target's file.
    'server.persistence.appendfsync': 'always',
    'server.config.warm-up': 'no',
  }
}

/** As cert-manager would create it: the chart creates none unless it has access to a cluster. */
const pem = (name: string) =>
  readFileSync(join(import.meta.dirname, '../../support/kubernetes', name)).toString('base64')
export const certificate = {
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'holdfast-tls' },
  data: { 'tls.crt': pem('api-cert.pem'), 'tls.key': pem('api-key.pem'), 'ca.crt': pem('api-cert.pem') },
}
