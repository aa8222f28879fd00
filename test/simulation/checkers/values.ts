/*
 * The rule `wrong value`, which holds with any damage and in any mode: a server shows only elements that a
 * client has sent, each at the index that its acknowledgement has named.
 */
import { runTask, type Task } from '../../../server/scheduler/task.ts'
import { elementsOf } from '../quorum/list-client.ts'
import { SERVER_PORT } from '../scenarios/appliance.ts'
import { Caller } from '../world/caller.ts'
import { Life } from '../world/life.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'
import { listAt } from './data.ts'
import type { Append, Operation, Read } from './operation.ts'
import { Violation } from './violation.ts'

export interface Audited {
  readonly world: World
  readonly servers: readonly Machine[]
  readonly lists: readonly string[]
  readonly operations: readonly Operation[]
}

type Shown = Pick<Read, 'server' | 'list' | 'elements' | 'completedAt'>

const TIMEOUT_MS = 500

/** Clients seldom meet a wrong value by chance. This one looks into the servers, and asks for what seems odd. */
export class Auditor {
  private readonly group: Audited
  private readonly life: Life
  private readonly shown: Shown[] = []
  private readonly appends = new Map<string, Append>()
  private known = 0

  constructor(group: Audited) {
    this.group = group
    this.life = new Life(group.world.time, 'auditor')
  }

  look(): void {
    const { lists, servers } = this.group
    this.learn()
    for (const { host, node } of servers.filter(({ isReady }) => isReady)) {
      for (const list of lists)
        if (this.oddIndex(list, listAt(node, list)) >= 0) runTask(this.read(host, list))
    }
  }

  /** The clients must have stopped. */
  check(): Violation[] {
    this.learn()
    for (const { server, list, elements, completedAt } of this.shown) {
      const at = this.oddIndex(list, elements)
      if (at < 0) continue
      const element = JSON.stringify(elements[at]!.replace(/(.)\1{3,}/g, '$1...').slice(0, 60))
      const seconds = (completedAt / 1000).toFixed(4)
      return [
        new Violation('wrong value', `${server} shows ${element} at index ${at} of ${list} (${seconds})`),
      ]
    }
    return []
  }

  private learn(): void {
    const { lists, operations } = this.group
    for (const each of operations.slice(this.known)) {
      if (each.kind === 'append') this.appends.set(each.element, each)
      else if (lists.includes(each.list)) this.shown.push(each)
    }
    this.known = operations.length
  }

  private oddIndex(list: string, elements: readonly string[]): number {
    return elements.findIndex((element, at) => {
      const append = this.appends.get(element)
      return append?.list !== list || (append.outcome === 'acknowledged' && append.length !== at + 1)
    })
  }

  private *read(server: string, list: string): Task {
    const { network, time } = this.group.world
    const caller = new Caller(network, this.life, server, SERVER_PORT)
    const [, reply] = yield* caller.ask(['READONLY', `LRANGE ${list} 0 -1`], TIMEOUT_MS)
    caller.close()
    if (reply?.startsWith('*'))
      this.shown.push({ server, list, elements: elementsOf(reply), completedAt: time.now })
  }
}

/** A list as clients were last told it, for a run that ends without a primary. It may have holes. */
export function toldList(operations: readonly Operation[], list: string): string[] {
  const elements: string[] = []
  for (const each of operations.filter(each => each.list === list)) {
    if (each.kind === 'read') Object.assign(elements, each.elements)
    else if (each.outcome === 'acknowledged') elements[each.length - 1] = each.element
  }
  return elements
}
