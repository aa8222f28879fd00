// The directives that `holdfast up` gives a new server, taken from its own code so that the lab follows it.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { applyDirectives } from '../../../cli/appliance/directives.ts'
import { layout } from '../../../cli/core/local/layout.ts'
import type { System } from '../systems.ts'

export const controlPort = 9379

const setByLab = /^(#|$|(bind|port|control-bind|control-port|quorum-writes) )/
const knownToValkey = /^(append\w+|save|repl-diskless-sync-delay|repl-backlog-size|busy-reply-threshold) /

/** @param directory the parent of the servers' directories, which gets the folder for their history */
export function directivesOfUp({ maker }: System, directory: string): string[] {
  const plan = layout({ port: 6379, sentinelPort: 26379, shards: 0, busPort: 0 }, directory)
  for (const node of plan.nodes) {
    mkdirSync(node.directory)
    writeFileSync(node.configPath, node.firstConfig)
  }
  applyDirectives(plan, plan.nodes, [])
  const lines = readFileSync(plan.nodes[0]!.configPath, 'latin1').split('\n')
  for (const node of plan.nodes) rmSync(node.directory, { recursive: true })
  if (maker === 'valkey') return lines.filter(line => knownToValkey.test(line))
  return [
    ...lines.filter(line => !setByLab.test(line)),
    'control-bind 0.0.0.0',
    `control-port ${controlPort}`,
  ]
}
