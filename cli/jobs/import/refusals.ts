/** Finds out without a write which keys the target would refuse. */
import { errorIn } from '../../core/connect/values.ts'
import { Builder } from './builder.ts'
import { runReaders } from './readers/run.ts'
import type { Route } from './route.ts'
import { Batch, isLacking } from './side.ts'

/** A command that every server with that type has. */
const COMMANDS: Readonly<Record<string, string>> = {
  array: 'ARLEN',
  'CMSk-TYPE': 'CMS.INFO',
  'MBbloom--': 'BF.INFO',
  MBbloomCF: 'CF.INFO',
  'ReJSON-RL': 'JSON.TYPE',
  'TDIS-TYPE': 'TDIGEST.INFO',
  'TopK-TYPE': 'TOPK.INFO',
  'TSDB-TYPE': 'TS.INFO',
  vectorset: 'VCARD',
}

/** Whether the target has no such command. It is sent without arguments. */
export async function targetLacks({ target }: Route, command: string): Promise<boolean> {
  return isLacking(errorIn(await target.probe(0, command)) ?? '')
}

export class Refusals {
  private readonly route: Route
  private readonly lacking = new Map<string, Promise<boolean>>()

  constructor(route: Route) {
    this.route = route
  }

  /**
   * Returns a clause for each key that would not arrive.
   * @param types those of some keys of the source
   * @throws Mistake if the import would stop, as when the target's user may not write
   */
  async among(db: number, types: ReadonlyMap<string, string>): Promise<Map<string, string>> {
    const { route } = this
    const refused = await this.withTimes(db, types)
    const batch = new Batch(route.target, db)
    for (const [key, type] of types) {
      const command = COMMANDS[type]
      if (command && (await this.lacking.getOrInsertComputed(type, () => targetLacks(route, command))))
        refused.set(key, `the target lacks the type ${type}`)
      // No server takes these times, but each looks at the rights and at its memory first.
      if (type === 'string') batch.add(key, ['SET', key, '', 'PXAT', '0'])
      else if (route.dumps) batch.add(key, ['RESTORE', key, '-1', '', 'REPLACE'])
    }
    await route.write(batch)
    for (const [key, why] of await this.withBlessings(db, [...types.keys()])) refused.set(key, why)
    return refused
  }

  /** Only the value tells whether a field or a member expires. */
  private async withTimes(db: number, types: ReadonlyMap<string, string>): Promise<Map<string, string>> {
    const { source, target } = this.route
    const isRead: Record<string, boolean> = {
      hash: !target.can.expireFields && (await source.hasTimedFields(db)),
      set: !target.can.expireMembers && source.can.expireMembers,
    }
    const refused = new Map<string, string>()
    const readers = [...types]
      .filter(([, type]) => isRead[type])
      .map(([key, type]) => {
        const why = `the target lacks ${type === 'set' ? 'members' : 'fields'} that expire`
        return new Builder(key, ([command]) => /^[HS]PEXPIREAT$/.test(command!) && refused.set(key, why))
      })
    if (readers.length > 0) await runReaders(this.route, source, db, readers, false)
    return refused
  }

  private async withBlessings(db: number, keys: readonly string[]): Promise<[string, string][]> {
    const { source, target } = this.route
    if (target.can.bless || !(await source.hasBlessedKeys())) return []
    const marks = await source.askEach(db, ['BLESS', 'GET'], keys)
    const blessed = keys.filter((_, at) => Array.isArray(marks[at]) && marks[at].length > 0)
    return blessed.map(key => [key, 'the target lacks BLESS'])
  }
}
