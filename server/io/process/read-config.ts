/**
 * Loads the configuration from the command line and the file. An error ends the process as in redis-server:
 * with the reason on stderr (in the log if a file cannot be opened) and exit code 1.
 */

import { closeSync, openSync } from 'node:fs'
import { resolve } from 'node:path'
import { ConfigError, formatConfigError } from '../../../shared/config/error.ts'
import { readConfig } from '../../../shared/config/parse.ts'
import { fromUtf8, utf8 } from '../../../shared/config/split-args.ts'
import { configFiles, readStdin, systemReason } from '../../../shared/io/disk/config-files.ts'
import { openLog } from '../../../shared/io/log/log.ts'
import type { Files } from '../../../shared/ports/files.ts'
import { loadConfig, type NodeConfig } from '../../node/config.ts'

/** Result of parseCommandLine. */
export type Given = { configFile: string | null; stdin: boolean; options: string | null }

interface Loaded {
  /** The absolute path of the configuration file, '' for none. */
  readonly configFile: string
  /** For the log, which is not open yet. */
  readonly warnings: readonly string[]
}

/** Loads `config`. */
export function readConfiguration(
  given: Given,
  config: NodeConfig,
  files: Files,
  redisVersion: string,
): Loaded {
  const warnings: string[] = []
  const file = given.configFile === null ? '' : resolve(given.configFile)
  config.store.onRead('logfile', ([path]) => whyNotWritable(path!))
  try {
    const source = {
      file: file === '' ? null : fromUtf8(file),
      stdin: given.stdin ? readStdin() : null,
      options: given.options,
    }
    loadConfig(
      config,
      readConfig(source, configFiles, text => warnings.push(text)),
      files,
    )
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    fail(error, redisVersion)
  }
  return { configFile: file, warnings }
}

function fail(error: ConfigError, redisVersion: string): never {
  if (error.unreadable) {
    const log = openLog({ format: 'redis', level: 'notice', logfile: '', role: () => 'C' })
    log.warning(error.reason)
  } else process.stderr.write(formatConfigError(error, redisVersion))
  process.exit(1)
}

function whyNotWritable(path: string): string | null {
  if (path === '') return null
  try {
    closeSync(openSync(utf8(path), 'a'))
    return null
  } catch (error) {
    return `Can't open the log file: ${systemReason(error)}`
  }
}
