/** What a server of a standby site still lacks before it follows the active site. */
import type { Member } from '../../core/deployment/model.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { nameOf, silenceOf, troubleOf } from '../../core/operation/refusal.ts'
import { count } from '../../core/output/output.ts'
import { follows } from '../../core/sites/pair.ts'
import { loadingOf } from './enlist.ts'

export function lackOfLink(op: Operation, server: Member): string | null {
  if (server.info === null) return silenceOf(server)
  if (follows(server)) return null
  return (
    loadingOf(op, server) ??
    snapshotFor(op, server) ??
    `${nameOf(server)} does not follow the active site. ${troubleOf(server)}`
  )
}

function snapshotFor(op: Operation, { info }: Member): string | null {
  const { snapshotKeys: keys, primary } = info!.site ?? {}
  if (!keys) return null
  op.advance(`a snapshot at ${primary}`, keys)
  return `the active primary is writing a snapshot (${count(keys, 'key')})`
}
