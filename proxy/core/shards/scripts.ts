/**
 * The proxy's cache of the scripts that clients have sent. After EVAL a client assumes that its script is
 * cached, but its next EVALSHA may go to another shard, or to one that was added since. The proxy then loads
 * the script there first (`Legs.loadScript`).
 */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { sha1Into } from '../../../shared/bytes/sha1.ts'
import type { Args } from '../../../shared/resp/args.ts'

/** As many as a server keeps for a failover. */
const SCRIPTS_MAX = 1000
const BYTES_MAX = 8 << 20

export interface Script {
  readonly source: string
  readonly sha: string
  /**
   * How often clients have sent the source again. A shard may have lost it, so each time the legs load it
   * anew.
   */
  repeats: number
}

export class Scripts {
  private readonly bySource = new Map<string, Script>()
  /** The least recently used comes first. */
  private readonly bySha = new Map<string, Script>()
  private bytes = 0

  /** A server does not cache the script of an EVAL with a wrong number of keys. */
  noteEval(args: Args): void {
    const keys = args.integer(2)
    if (keys >= 0 && keys <= args.argc - 3) this.note(args, 1)
  }

  /** Remembers the script whose source is argument i. */
  note(args: Args, i: number): void {
    if (args.len[i]! > BYTES_MAX / 8) return
    const source = args.text(i)
    const known = this.bySource.get(source)
    if (known !== undefined) return void known.repeats++
    const digest = Buffer.alloc(20)
    sha1Into(digest, 0, args.view(i))
    const script = { source, sha: digest.toString('hex'), repeats: 0 }
    this.bySource.set(source, script)
    this.bytes += source.length
    for (const oldest of this.bySha.set(script.sha, script).values()) {
      if (this.bySha.size <= SCRIPTS_MAX && this.bytes <= BYTES_MAX) break
      this.bySha.delete(oldest.sha)
      this.bySource.delete(oldest.source)
      this.bytes -= oldest.source.length
    }
  }

  /** The script whose digest is argument i. */
  find(args: Args, i: number): Script | undefined {
    const { bySha } = this
    const sha = args.text(i, 41)
    const script = bySha.get(sha) ?? bySha.get(lowerCase(sha))
    if (script === undefined) return undefined
    if (bySha.size > SCRIPTS_MAX / 2 || this.bytes > BYTES_MAX / 2) {
      bySha.delete(script.sha)
      bySha.set(script.sha, script)
    }
    return script
  }

  clear(): void {
    this.bySource.clear()
    this.bySha.clear()
    this.bytes = 0
  }
}
