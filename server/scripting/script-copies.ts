/**
 * A client behind a proxy sees no failover, and so goes on believing that its scripts are cached. Hence the
 * scripts that such clients use are copied into the metadata, where the next primary finds them.
 */
import { latin1 } from '../../shared/bytes/text.ts'
import type { Server } from '../engine/server.ts'
import type { Script } from './script-cache.ts'

const KIND = 'script-copy'
/** Beyond these the oldest copies go. */
const COPIES_MAX = 1000
const BYTES_MAX = 8 << 20
const SCRIPT_BYTES_MAX = 1 << 20
/** EVAL alone fills only this share of them: some clients write their values into their scripts. */
const EVAL_SHARE = 0.25

export class ScriptCopies {
  /** Each is copied once, so that too many scripts do not displace each other for ever. */
  private copied = new WeakSet<Script>()
  private readonly server: Server

  constructor(server: Server) {
    this.server = server
    server.metadata.listen(KIND, (_names, isWhole) => {
      if (isWhole) this.copied = new WeakSet()
    })
  }

  /** A replica's own cache stays as its clients know it. */
  find(sha: string): string | undefined {
    const { busy, keyspace, metadata } = this.server
    return busy !== null || keyspace.state.isReplica ? undefined : metadata.get(KIND, sha)
  }

  /**
   * Returns false if a copy is needed, and cannot be logged now.
   * @param isByDigest the client knows the digest
   */
  add(script: Script, isByDigest: boolean): boolean {
    const { confirmation, metadata } = this.server
    const { body, name } = script
    if (this.copied.has(script) || confirmation.replicas.size === 0 || body.length > SCRIPT_BYTES_MAX)
      return true
    if ((metadata.get(KIND, name) ?? metadata.get('script', name)) !== undefined) return true
    if (!this.server.authority.may('append-setting') || !(isByDigest || this.fits(body, EVAL_SHARE)))
      return false
    for (const oldest of this.fits(body, 1) ? [] : metadata.entries(KIND))
      if (!this.fits(body, 1)) metadata.delete(KIND, oldest[0])
    metadata.set(KIND, name, latin1(body))
    this.copied.add(script)
    return true
  }

  private fits(body: Uint8Array, share: number): boolean {
    const { metadata } = this.server
    return (
      metadata.count(KIND) < share * COPIES_MAX &&
      metadata.bytesWith(KIND, []) + body.length <= share * BYTES_MAX
    )
  }

  /** SCRIPT FLUSH. */
  clear(): void {
    const { metadata } = this.server
    if (this.server.authority.may('append-note'))
      for (const [name] of metadata.entries(KIND)) metadata.delete(KIND, name)
  }
}
