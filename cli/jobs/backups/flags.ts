/** The flags that name backups, and a moment in them. */
import { type Command, Option } from 'commander'
import { S3_ADDRESSINGS, S3_AUTHS } from '../../../server/config/directives/backup.ts'
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import type { TargetFlags } from '../../core/flags/flags.ts'
import { collect } from '../../core/flags/flags.ts'

export interface StoreFlags {
  readonly from?: string
  readonly history?: string
  readonly s3Endpoint?: string
  readonly s3Region?: string
  readonly s3Addressing?: string
  readonly s3Auth?: string
  readonly credentialsFile?: string
  readonly keyFile?: string
  readonly quiet?: boolean
}

export interface MomentFlags {
  readonly at?: string
  readonly beforeFlush?: boolean
  readonly partial?: boolean
  readonly timeline?: string
  /** Only of `restore`. */
  readonly onlyDb?: number
}

export interface BackupsFlags extends TargetFlags, StoreFlags, MomentFlags {
  readonly match?: readonly string[]
  readonly json?: boolean
  readonly force?: boolean
}

/** Those of these flags that were given, for another command line. */
export function flagWords(flags: StoreFlags, ...names: Exclude<keyof StoreFlags, 'quiet'>[]): string[] {
  const flagOf = (name: string): string => `--${lowerCase(name.replace(/[A-Z]/g, '-$&'))}`
  return names.flatMap(name => (flags[name] ? [flagOf(name), flags[name]] : []))
}

export function addStoreFlags(command: Command): Command {
  return command
    .optionsGroup('Backups:')
    .option('--from <location>', "a directory, s3://bucket/prefix or local (default: the target's backup-to)")
    .option('--history <id>', "which to take where several deployments have archived (default: the target's)")
    .addOption(new Option('--s3-endpoint <url>', 'the URL of the store').env('HOLDFAST_BACKUP_S3_ENDPOINT'))
    .addOption(new Option('--s3-region <name>', 'the region of the bucket').env('HOLDFAST_BACKUP_S3_REGION'))
    .addOption(
      new Option('--s3-addressing <style>', "where a URL has the bucket's name")
        .choices(S3_ADDRESSINGS)
        .env('HOLDFAST_BACKUP_S3_ADDRESSING'),
    )
    .addOption(
      new Option('--s3-auth <source>', 'where the credentials come from')
        .choices(S3_AUTHS)
        .env('HOLDFAST_BACKUP_S3_AUTH'),
    )
    .addOption(
      new Option('--credentials-file <file>', 'the credentials for the bucket').env(
        'HOLDFAST_BACKUP_CREDENTIALS_FILE',
      ),
    )
    .addOption(
      new Option('--key-file <file>', 'the key of encrypted backups').env('HOLDFAST_BACKUP_KEY_FILE'),
    )
}

/** With the flags of the store. */
export function addMomentFlags(command: Command): Command {
  return addStoreFlags(command)
    .option('--at <time>', 'the moment: 2026-03-01T14:30:00Z, 14:30, "10m ago", Unix seconds or latest')
    .option('--before-flush', 'just before the last FLUSHALL or FLUSHDB; with --at, the last up to then')
    .option('--timeline <ids>', 'which to take where two primaries were archiving; with commas')
    .option(
      '--partial',
      'take what there is if a shard, moving keys or deletions since the flush are missing',
    )
}

export function addMatchFlag(command: Command): Command {
  return command.option('--match <pattern>', 'only the keys that match, as in SCAN; may be repeated', collect)
}
