/* A formed cluster for tests that are written step by step. */
import { expect } from 'vitest'
import type { Machine } from '../world/machine.ts'
import { type ClusterSetup, Shards } from './shards.ts'
import type { Writer } from './writer.ts'

export type Six = [Machine, Machine, Machine, Machine, Machine, Machine, ...Machine[]]

/** By default three primaries `a`, `b`, `c`, their replicas, and a key of `a`. */
export function formed(setup: Partial<ClusterSetup> = {}, seed = 1) {
  const directives = ['save ""', ...(setup.directives ?? [])]
  const shards = new Shards(seed, {
    shards: 3,
    servers: 6,
    nodeTimeoutMs: 15_000,
    ...setup,
    directives,
  }).form()
  const [a, b, c, ofA, ofB, ofC, secondOfA] = shards.servers as Six
  return { shards, world: shards.world, key: shards.keys[0]!, a, b, c, ofA, ofB, ofC, secondOfA: secondOfA! }
}

/** The virtual time until a server accepts a write of the key. */
export function timeUntilServed(shards: Shards, server: Machine, key: string): number {
  const { world } = shards
  const start = world.time.now
  world.runUntil(() => shards.ask(server, `SADD ${key} probe`)?.[0] === ':', 60_000)
  return world.time.now - start
}

export function expectWhole(shards: Shards, writer: Writer): void {
  shards.settle()
  writer.stop()
  shards.until(() => writer.isStopped)
  expect(writer.acknowledged.length).toBeGreaterThan(10)
  expect(writer.missingFrom(shards.ask(shards.owner(writer.key)!, `SMEMBERS ${writer.key}`)!)).toEqual([])
}

export const logOf = ({ log }: Machine): string => log.join('\n')
