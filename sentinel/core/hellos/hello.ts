/*
 * Hellos: how sentinels find each other and how configurations spread. Each sentinel publishes one on every
 * server and to every sentinel, every two seconds and at once after a change:
 *
 *     ip,port,runid,current_epoch,master_name,master_ip,master_port,master_config_epoch
 *
 * Redis accepts no ninth field. So with a `deployment-id` a badge precedes each hello and each proof, which
 * has the record only on a sentinel's port:
 *
 *     deployment,id,generation,number of listed sentinels,<the hello>,<the record>
 *
 * hearing.ts decides what a hello that arrives may change.
 */

import { type DeploymentRecord, readRecord } from '../../../shared/replication/deployment.ts'
import { jsonOf } from '../../../shared/replication/schema.ts'
import type { Step } from '../context.ts'
import { helloCommand } from '../context.ts'
import { isPassive } from '../site/role.ts'
import { announced, currentAddress, listed } from '../state.ts'
import type { Instance, Master } from '../types.ts'
import { formatMachines, type Machines, parseMachines } from './machines.ts'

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

const BADGE = 'deployment,'

export interface Badge {
  readonly id: string
  /** 0 without a record. */
  readonly generation: number
  readonly listsSentinels: boolean
  readonly hello: Hello
  readonly record: DeploymentRecord | null
  readonly machines: Machines
}

export function formatHello(step: Step, master: Master, inst: Instance): string {
  const { state } = step
  const host = state.announceIp || inst.localAddress
  const port = state.announcePort || state.port
  const address = currentAddress(master)
  // A peer that has yet to learn that our site is passive must not adopt a remote primary.
  const epoch = isPassive(master) ? 0 : master.configEpoch
  const about = `${master.name},${announced(state, address.host)},${address.port},${epoch}`
  return `${host},${port},${state.myid},${state.currentEpoch},${about}`
}

export function sendHello(step: Step, master: Master, inst: Instance): void {
  if (introduce(step, master, inst, formatHello(step, master, inst))) inst.lastHelloSent = step.now
}

/** Publishes a hello or a proof, after our badge. Returns whether it was sent. */
export function introduce(step: Step, master: Master, inst: Instance, text: string): boolean {
  if (master.isUnlisted) return false
  const texts = master.deploymentId === '' ? [text] : [...formatBadges(step, master, inst), text]
  return step.send(
    inst,
    'hello',
    texts.map(each => helloCommand(master, inst, each)),
  )
}

function formatBadges(step: Step, master: Master, inst: Instance): string[] {
  const { deploymentId, record } = master
  const head = `${BADGE}${deploymentId},${record?.generation ?? 0},${listed(master, 'sentinel').length}`
  const shown = [record !== null && inst.kind === 'sentinel' ? jsonOf(record) : '']
  const { machine, zone } = step.state.environment
  if (inst.kind === 'sentinel' && (machine || zone)) shown.push(formatMachines(step.state, master))
  return shown.map(each => `${head},${formatHello(step, master, inst)},${each}`)
}

/** null: the text is no badge. */
export function parseBadge(text: string): Badge | null {
  if (!text.startsWith(BADGE)) return null
  const [, id = '', generation, sentinels, ...rest] = text.split(',')
  const hello = parseHello(rest.splice(0, 8).join())
  const shown = rest.join()
  const [record, machines] = [readRecord(shown || undefined), parseMachines(shown)]
  return (
    hello && {
      id,
      generation: Number(generation) || 0,
      listsSentinels: sentinels !== '0',
      hello,
      record,
      machines,
    }
  )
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
