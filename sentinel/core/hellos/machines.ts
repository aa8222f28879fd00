/*
 * Sentinels tell each other their machines, and those of their peers and replicas, so that one that restarts
 * learns again where a dead member was. This goes in a second badge, in the place of the record, where
 * release 0.5.0 passes over it in silence.
 */
import { pairsOf, parsed, word } from '../../../shared/replication/schema.ts'
import type { Instance, Master, SentinelState } from '../types.ts'

/** By `Instance.name`. */
export type Machines = ReadonlyMap<string, string>

const pairs = pairsOf(word)

function othersOf({ replicas, sentinels }: Master): Instance[] {
  return [...replicas.values(), ...sentinels.values()]
}

export function formatMachines({ environment, myid }: SentinelState, master: Master): string {
  const others = othersOf(master).map(({ name, machine }) => [name, machine])
  return JSON.stringify([[myid, environment.machine], ...others])
}

export function parseMachines(text: string): Machines {
  return new Map(text.startsWith('[') ? parsed<[string, string][]>(text, pairs) : null)
}

/** From any badge on our port: a sender that no longer announces a machine sends only the first. */
export function noteMachines(master: Master, senderId: string, told: Machines): void {
  const sender = master.sentinels.get(senderId)
  if (sender === undefined) return
  sender.machine = told.get(senderId) ?? ''
  for (const each of othersOf(master)) if (!each.command.connected) each.machine ||= told.get(each.name) ?? ''
}
