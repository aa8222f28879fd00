/* The other sentinels of a master: added, moved and replaced by hellos that we believe (hearing.ts). */
import type { Step } from '../context.ts'
import { applyRecord } from '../deployment/roster.ts'
import { greetAtOnce } from '../failover/switch.ts'
import { closeLinks } from '../monitoring/links.ts'
import { createInstance, sameAddress } from '../state.ts'
import type { Instance, Master } from '../types.ts'
import type { Hello } from './hello.ts'

/** The sender of a hello, if we know it at that address. */
export function knownPeer({ state }: Step, master: Master, hello: Hello): Instance | undefined {
  const peer = master.sentinels.get(hello.runId)
  return peer && sameAddress(state, peer.host, peer.port, hello.host, hello.port) ? peer : undefined
}

export function findOrAddPeer(step: Step, master: Master, hello: Hello): Instance {
  const known = master.sentinels.get(hello.runId)
  if (known !== undefined && known === knownPeer(step, master, hello)) return known
  step.persist()
  dropOthersAt(step, master, hello)
  if (known !== undefined) {
    const where = `ip ${hello.host} port ${hello.port} for ${hello.runId}`
    step.event('notice', '+sentinel-address-switch', master, master.primary, where)
    moveEverywhere(step, hello)
    return known
  }
  const peer = createInstance('sentinel', hello.runId, hello.host, hello.port, step.now)
  peer.runId = hello.runId
  master.sentinels.set(hello.runId, peer)
  step.event('notice', '+sentinel', master, peer)
  applyRecord(step, master)
  greetAtOnce(master)
  return peer
}

/** A sentinel now has this address, so the one with another run ID that had it is gone. */
function dropOthersAt(step: Step, master: Master, hello: Hello): void {
  for (const other of master.sentinels.values()) {
    if (
      other.runId === hello.runId ||
      !sameAddress(step.state, other.host, other.port, hello.host, hello.port)
    )
      continue
    if (other.runId !== '') step.event('notice', '+sentinel-invalid-addr', master, other)
    for (const each of step.state.masters.values()) {
      const obsolete = each.sentinels.get(other.name)
      if (obsolete === undefined) continue
      closeLinks(step, each, obsolete)
      each.sentinels.delete(other.name)
    }
  }
}

function moveEverywhere(step: Step, hello: Hello): void {
  for (const each of step.state.masters.values()) {
    const peer = each.sentinels.get(hello.runId)
    if (peer === undefined) continue
    closeLinks(step, each, peer)
    peer.host = hello.host
    peer.port = hello.port
  }
}
