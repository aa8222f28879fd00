/**
 * The ioredis clients of a drill. Unlike ioredis by default, none sends a command again after a lost
 * connection: that would double writes by the client's doing, and the drill judges the deployment.
 */
import { Cluster, Redis, type RedisOptions } from 'ioredis'
import type { Target } from '../../core/connect/target.ts'
import type { Place } from '../../core/deployment/model.ts'
import type { Address, Login } from '../../core/io/address.ts'

export type Client = Redis | Cluster

export interface Access extends Pick<Target, 'tls' | 'db' | 'timeoutMs'> {
  readonly login: Login | undefined
}

const RETRY_MS = 20

function optionsOf({ login, tls, timeoutMs }: Access) {
  return {
    ...(login && { username: login.user, password: login.password }),
    ...(tls && { tls }),
    connectTimeout: timeoutMs,
    commandTimeout: timeoutMs,
    socketTimeout: timeoutMs,
    disconnectTimeout: 0,
    autoResendUnfulfilledCommands: false,
    maxRetriesPerRequest: 0,
    // It needs INFO, which an application's user may lack.
    enableReadyCheck: false,
  } satisfies RedisOptions
}

function followingOptions(access: Access) {
  return {
    ...optionsOf(access),
    db: access.db,
    enableOfflineQueue: false,
    retryStrategy: () => RETRY_MS,
    reconnectOnError: ({ message }) => /^(READONLY|NOREPLICAS|MASTERDOWN)/.test(message),
  } satisfies RedisOptions
}

export function clientAt(address: Address, access: Access): Client {
  const { tls, ...options } = followingOptions(access)
  if ('path' in address) return new Redis({ ...options, ...address })
  const sni = /^[\d.]+$|:/.test(address.host) ? {} : { servername: address.host }
  return new Redis({ ...options, ...address, ...(tls && { tls: { ...sni, ...tls } }) })
}

/** It asks with SENTINEL get-master-addr-by-name for each connection. */
export function clientThrough(
  sentinels: readonly Place[],
  name: string,
  login: Login | undefined,
  access: Access,
): Client {
  return new Redis({
    ...followingOptions(access),
    name,
    sentinels: sentinels.map(({ host, port }) => ({ host, port })),
    ...(login && { sentinelUsername: login.user, sentinelPassword: login.password }),
    ...(access.tls && { sentinelTLS: access.tls, enableTLSForSentinelMode: true }),
    sentinelCommandTimeout: access.timeoutMs,
    sentinelRetryStrategy: () => RETRY_MS,
    updateSentinels: false,
  })
}

export function clusterClient(seeds: readonly Place[], access: Access): Client {
  const nodes = seeds.map(({ host, port }) => ({ host, port }))
  const cluster = new Cluster(nodes, {
    redisOptions: optionsOf(access),
    enableReadyCheck: false,
    clusterRetryStrategy: () => RETRY_MS,
    slotsRefreshTimeout: access.timeoutMs,
    // Any other value sends a command again whose connection has closed.
    retryDelayOnFailover: 0,
  })
  return cluster.on('-node', () => cluster.status === 'ready' && cluster.refreshSlotsCache())
}
