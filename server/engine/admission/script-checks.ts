/**
 * The checks for scripts: one before a script runs, by what it declares, and one for each command that it
 * calls. The error texts have no code where Redis's scripts see ERR in front of them.
 */
import { type Client, clientState } from '../../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../../shared/command/entry.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { RoutedScript } from '../router.ts'
import type { Server } from '../server.ts'
import type { AdmissionState } from './admission-state.ts'
import type { Checks } from './checks.ts'

/** What a script may do. */
export interface ScriptTerms extends RoutedScript {
  /** The script may not write: it declared so, or EVAL_RO called it. */
  readonly readOnly: boolean
  /** The script may use memory although the limit is reached. */
  readonly allowsOom: boolean
  /** The memory limit was reached when the script began. */
  readonly full: boolean
  /** It has called a command that writes. */
  wrote: boolean
}

/** What a script declares in its first line (`#!lua flags=...`); null without such a line. */
export interface ScriptClaims {
  readonly noWrites: boolean
  readonly allowsOom: boolean
  readonly allowsStale: boolean
  readonly noCluster: boolean
}

export class ScriptChecks {
  private readonly server: Server
  private readonly admission: AdmissionState
  private readonly checks: Checks

  constructor(server: Server, admission: AdmissionState, checks: Checks) {
    this.server = server
    this.admission = admission
    this.checks = checks
  }

  /** The error that forbids a script to begin, or null. `readOnly`: the calling command allows no writes. */
  start(client: Client, claims: ScriptClaims | null, readOnly: boolean): string | null {
    const { checks, admission } = this
    const obeyed = client.has(clientState.master)
    if (!obeyed && this.stale() && claims?.allowsStale !== true) {
      const why = " and 'allow-stale' flag is not set on the script."
      return claims === null ? errors.masterDown : errors.masterDown.replace(/\.$/, why)
    }
    if (claims === null) return null
    if (claims.noCluster && this.server.inCluster && client.db === 0) {
      return "ERR Can not run script on cluster, 'no-cluster' flag is set."
    }
    if (!claims.noWrites) {
      if (readOnly) return 'ERR Can not execute a script with write flag using *_ro command.'
      if (!obeyed && checks.noWrites() !== null) {
        return 'READONLY Can not run script with write flag on readonly replica'
      }
      const disk = obeyed ? null : admission.diskError()
      if (disk !== null) return diskText(disk)
      const replicas = obeyed ? null : checks.noReplicas()
      if (replicas !== null) return replicas
    }
    if (checks.full && !claims.allowsOom && !claims.noWrites) {
      return "OOM allow-oom flag is not set on the script, can not run it when used memory > 'maxmemory'"
    }
    return null
  }

  /** The error that forbids the running script to call a command, or null. Sets `wrote`. */
  call(client: Client, entry: CommandEntry, args: Args, terms: ScriptTerms): string | null {
    const { flags } = entry
    if ((flags & flagBit.noscript) !== 0 && !this.server.debug.allowsAllToScripts)
      return 'This Redis command is not allowed from script'
    const obeyed = client.has(clientState.master)
    const staleness = obeyed ? null : this.checks.staleness(flags)
    if (staleness !== null)
      return this.stale() ? 'Can not execute the command on a stale replica' : `-${staleness}`
    const denied = this.checks.permission(client, entry, args, 'lua')
    if (denied !== null) return `ACL failure in script: ${denied.slice('NOPERM '.length)}`
    // A command that must reach the replicas counts as a write here.
    if (terms.readOnly && (flags & (flagBit.write | flagBit.may_replicate)) !== 0) {
      return 'Write commands are not allowed from read-only scripts.'
    }
    // A script that has begun to write is not stopped half-way, by the disk, the replicas or memory.
    if ((flags & flagBit.write) !== 0 && !terms.wrote) {
      const refusal = obeyed
        ? null
        : (this.checks.noWrites() ??
          this.admission.diskError() ??
          this.checks.noReplicas() ??
          this.checks.importing(client, flags))
      if (refusal !== null) return `-${refusal}`
    }
    const full = terms.full && !terms.allowsOom && !terms.wrote && (flags & flagBit.denyoom) !== 0
    if (full && !obeyed) return `-${this.server.memoryError() ?? errors.oom}`
    const misplaced = this.server.inCluster ? this.slot(client, entry, args, terms) : null
    if (misplaced !== null) return misplaced
    if ((flags & flagBit.write) !== 0) terms.wrote = true
    return null
  }

  /** In a cluster. A script has waited only for the moving keys of its own slot, and cannot wait now. */
  private slot(client: Client, entry: CommandEntry, args: Args, terms: ScriptTerms): string | null {
    const { checks, server } = this
    if (server.loading) return null
    const error = server.router!.routeCall(client, entry, args, terms)
    if (error !== null || !checks.awaitsKeys(client, entry, args)) return error
    return '-TRYAGAIN Script attempted to access an undeclared key that is being migrated'
  }

  private stale(): boolean {
    const { admission } = this
    return !this.server.settings.replicaServeStaleData && this.checks.isReplica && !admission.linkUp()
  }
}

function diskText(error: string): string {
  const aof = /^MISCONF Errors writing to the AOF file: (.*)$/s.exec(error)
  const why = "Writable scripts are blocked. Use 'no-writes' flag for read only scripts."
  const unable = "but it's currently unable to persist to disk."
  return aof === null
    ? `MISCONF Redis is configured to save RDB snapshots, ${unable} ${why}`
    : `MISCONF Redis is configured to persist data to AOF, ${unable} ${why} AOF error: ${aof[1]}`
}
