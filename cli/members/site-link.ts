/** What a server of a standby site still lacks before it follows the active site. */
import type { Member } from '../deployment/model.ts'
import type { Operation } from '../operation/operation.ts'
import { nameOf, silenceOf, troubleOf } from '../operation/refusal.ts'
import { follows } from '../site/pair.ts'
import { count } from '../tools/output.ts'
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
