/*
 * Sentinels tell each other their machines, and those of their peers and replicas, so that one that restarts
 * learns again where a dead member was. This goes in a second badge, in the place of the record.
 */
import { listOf, optional, parsed, text, tuple, word } from '../../../shared/replication/schema.ts'
import type { Instance, Master, SentinelState } from '../types.ts'

/** By `Instance.name`. */
export type Machines = ReadonlyMap<string, { readonly machine: string; readonly zone: string }>

/** Each has a name, a machine and perhaps a zone. */
const entries = listOf(tuple(text, word, optional(word)))

function othersOf({ replicas, sentinels }: Master): Instance[] {
  return [...replicas.values(), ...sentinels.values()]
}

export function formatMachines({ environment, myid }: SentinelState, master: Master): string {
  const own = { name: myid, machine: environment.machine ?? '', zone: environment.zone ?? '' }
  const all = [own, ...othersOf(master)]
  return JSON.stringify(
    all.map(({ name, machine, zone }) => (zone ? [name, machine, zone] : [name, machine])),
  )
}

export function parseMachines(json: string): Machines {
  const told = json.startsWith('[') ? parsed(json, entries) : null
  return new Map(told?.map(([name, machine, zone = '']) => [name, { machine, zone }]))
}

/** From any badge on our port: a sender that no longer announces a machine sends only the first. */
export function noteMachines(master: Master, senderId: string, told: Machines): void {
  const sender = master.sentinels.get(senderId)
  if (sender === undefined) return
  Object.assign(sender, told.get(senderId) ?? { machine: '', zone: '' })
  for (const each of othersOf(master).filter(({ command }) => !command.connected)) {
    each.machine ||= told.get(each.name)?.machine ?? ''
    each.zone ||= told.get(each.name)?.zone ?? ''
  }
}
