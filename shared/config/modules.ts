/**
 * Lines about modules, which Holdfast cannot run. The packages of Redis 8 and Valkey's bundle load their own
 * modules whether anybody uses them or not, so those lines and the modules' directives are accepted without
 * an effect; a key of a type that is not built in still stops the load. Any other module was somebody's
 * choice: its line stops the start.
 */
import { BUILT_IN_MODULES } from './built-in-modules.ts'
import type { Args } from './directive.ts'

const BUNDLED_FILES = [...BUILT_IN_MODULES.flatMap(({ files }) => files), 'libvalkey_bloom.so']

const BUNDLED_DIRECTIVE = /^((bf|cf|search|ts)-|(bf|json|search)\.)/

const REASONS: Readonly<Record<string, string>> = {
  'ts-compaction-policy': 'a new time series gets no rules by itself; create them with TS.CREATERULE',
}

const fileOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1)

export function isBuiltIn(path: string): boolean {
  return BUILT_IN_MODULES.some(({ files }) => files.includes(fileOf(path)))
}

export function isBundledDirective(name: string): boolean {
  return BUNDLED_DIRECTIVE.test(name)
}

/** Why `loadmodule` with this path stops the start, or null. */
export function refuseModule(path: string): string | null {
  if (BUNDLED_FILES.includes(fileOf(path))) return null
  return (
    'Modules are not supported: Holdfast cannot run native code built for Redis. Remove the line if no ' +
    "client needs the module's commands"
  )
}

/** Why a module's directive among the lines, which are grouped by name, stops the start; or null. */
export function refuseStrayDirective(lines: ReadonlyMap<string, readonly Args[]>): string | null {
  const stray = lines.has('loadmodule') ? undefined : [...lines.keys()].find(isBundledDirective)
  return stray === undefined ? null : `Bad directive '${stray}': it belongs to a module, and none is loaded`
}

/** The lines about modules, each with the reason why it has no effect. */
export function idleModuleLines(
  lines: ReadonlyMap<string, readonly Args[]>,
): { name: string; reason: string }[] {
  const modules = (lines.get('loadmodule') ?? []).map(([path]) => ({
    name: 'loadmodule',
    reason: isBuiltIn(path!)
      ? `the commands and types of ${fileOf(path!)} are built in`
      : `there are no modules, so the commands and types of ${fileOf(path!)} are missing`,
  }))
  const directives = [...lines.keys()].filter(isBundledDirective)
  return [
    ...modules,
    ...directives.map(name => ({ name, reason: REASONS[name] ?? 'what is built in has no such setting' })),
  ]
}
