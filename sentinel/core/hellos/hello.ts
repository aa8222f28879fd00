/*
 * Hellos: how sentinels find each other and how configurations spread. Each sentinel publishes one on every
 * server and to every sentinel, every two seconds and at once after a change:
 *
 *     ip,port,runid,current_epoch,master_name,master_ip,master_port,master_config_epoch
 *
 * hearing.ts decides what a hello that arrives may change.
 */

import type { Step } from '../context.ts'
import { helloCommand } from '../context.ts'
import { announced, currentAddress } from '../state.ts'
import type { Instance, Master } from '../types.ts'

export interface Hello {
  host: string
  port: number
  runId: string
  currentEpoch: number
  masterName: string
  masterHost: string
  masterPort: number
  configEpoch: number
}

export function formatHello(step: Step, master: Master, inst: Instance): string {
  const { state } = step
  const host = state.announceIp || inst.localAddress
  const port = state.announcePort || state.port
  const address = currentAddress(master)
  const about = `${master.name},${announced(state, address.host)},${address.port},${master.configEpoch}`
  return `${host},${port},${state.myid},${state.currentEpoch},${about}`
}

export function sendHello(step: Step, master: Master, inst: Instance): void {
  if (step.send(inst, 'hello', [helloCommand(master, inst, formatHello(step, master, inst))])) {
    inst.lastHelloSent = step.now
  }
}

/** null: the text is not a hello. */
export function parseHello(text: string): Hello | null {
  const fields = text.split(',')
  if (fields.length !== 8) return null
  const [host, portText, runId, epochText, masterName, masterHost, masterPortText, configText] =
    fields as string[]
  const port = wholeNumber(portText!)
  const masterPort = wholeNumber(masterPortText!)
  const currentEpoch = wholeNumber(epochText!)
  const configEpoch = wholeNumber(configText!)
  if (port === null || masterPort === null || currentEpoch === null || configEpoch === null) return null
  if (port < 1 || port > 65_535 || masterPort < 1 || masterPort > 65_535) return null
  if (!host || !runId || !masterName || !masterHost) return null
  return { host, port, runId, currentEpoch, masterName, masterHost, masterPort, configEpoch }
}

function wholeNumber(text: string): number | null {
  if (!/^\d{1,16}$/.test(text)) return null
  const value = Number(text)
  return Number.isSafeInteger(value) ? value : null
}
