// The time from kill -9 of a cluster's primary to the first write on its slots. The systems take turns.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { Sandbox } from './sandbox.ts'
import { type SystemName, systems } from './systems.ts'

export interface Kills {
  system: SystemName
  nodeTimeoutMs: number
  outagesMs: number[]
}

/** Holdfast has the default, because a kill is noticed without it. Valkey has a short one. */
const nodeTimeoutsMs = { holdfast: 15_000, valkey: 2000 }

export async function compareClusterFailover(
  chosen: readonly SystemName[],
  kills: number,
  parent: string,
  onKill: () => void,
): Promise<Kills[]> {
  await using stack = new AsyncDisposableStack()
  const all: (Kills & { sandbox: Sandbox })[] = []
  for (const system of chosen) {
    const directory = join(parent, `${system}-cluster`)
    const nodeTimeoutMs = nodeTimeoutsMs[systems[system].maker]
    const sandbox = stack.use(new Sandbox())
    mkdirSync(directory)
    await sandbox.call('startCluster', system, directory, nodeTimeoutMs)
    all.push({ system, nodeTimeoutMs, outagesMs: [], sandbox })
  }
  for (let kill = 0; kill < kills; kill++) {
    for (const { sandbox, outagesMs } of all) {
      outagesMs.push(await sandbox.call('killClusterPrimary'))
      onKill()
    }
  }
  return all
}
