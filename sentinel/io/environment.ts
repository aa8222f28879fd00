/**
 * What the core asks of the machine synchronously: whether a script can run, whether a host name can be used,
 * and signatures.
 */
import { accessSync, constants, statSync } from 'node:fs'
import { isIP } from 'node:net'
import { utf8 } from '../../shared/config/split-args.ts'
import { announcedPlace } from '../../shared/io/process/machine.ts'
import type { Environment } from '../core/environment.ts'
import type { Names } from './names.ts'
import { sign } from './signatures.ts'

/**
 * Until `started` is set, any name is accepted if names are allowed: one that cannot be resolved yet must not
 * prevent a sentinel from starting. After that, a name must have been resolved before (Names.resolve).
 */
export function systemEnvironment(names: Names): Environment & { started: boolean } {
  const environment = {
    started: false,
    ...announcedPlace(),
    canExecute,
    sign,
    addressOf: (host: string) => names.known(host) ?? host,
    canResolve(host: string, resolveHostnames: boolean): boolean {
      if (isIP(host) !== 0) return true
      return resolveHostnames && host !== '' && (!environment.started || names.known(host) !== null)
    },
  }
  return environment
}

function canExecute(path: string): boolean {
  try {
    accessSync(utf8(path), constants.X_OK)
    return statSync(utf8(path)).isFile()
  } catch {
    return false
  }
}
