/**
 * Directives that are valid only in files: they have no value, so CONFIG GET and SET do not know them.
 * `include` is handled while lines are read, and is not among them.
 */
import type { Args } from './directive.ts'
import { isBundledDirective, refuseModule } from './modules.ts'

/** Directives without an effect any more; Redis ignores them if they have one argument. */
const DEPRECATED: readonly string[] = [
  'list-max-ziplist-entries',
  'list-max-ziplist-value',
  'lua-replicate-commands',
]

/** The least and the greatest number of arguments. */
const FILE_ONLY: ReadonlyMap<string, readonly [min: number, max: number]> = new Map([
  ['rename-command', [2, 2]],
  ['role', [1, Number.POSITIVE_INFINITY]],
  ['user', [1, Number.POSITIVE_INFINITY]],
])

const KEPT_BY_REWRITE: readonly string[] = [
  'include',
  'rename-command',
  'role',
  'user',
  'loadmodule',
  'sentinel',
]

const BAD_DIRECTIVE = 'Bad directive or wrong number of arguments'
const NO_MODULE_FOR_CONFIG =
  'Module Configuration detected without loadmodule directive or no ApplyConfig call: aborting'

export function isDeprecated(name: string, args: number): boolean {
  return args === 1 && DEPRECATED.includes(name)
}

export function isFileOnly(name: string): boolean {
  return FILE_ONLY.has(name)
}

/** Whether CONFIG REWRITE leaves the lines of a directive unchanged although it has no value. */
export function isKeptByRewrite(name: string): boolean {
  return KEPT_BY_REWRITE.includes(name) || name.includes('.') || isBundledDirective(name)
}

/** Returns why a line without a value is invalid, or null when it is allowed in files. */
export function refuseFileOnly(name: string, words: Args): string | null {
  const args = words.length
  const bounds = FILE_ONLY.get(name)
  if (bounds !== undefined && args >= bounds[0] && args <= bounds[1]) return null
  if (name === 'loadmodule' && args >= 1) return refuseModule(words[0]!)
  if (isBundledDirective(name) && args >= 1) return null
  if (name.includes('.')) return args === 1 ? NO_MODULE_FOR_CONFIG : 'Module config specified without value'
  if (name === 'sentinel') return 'sentinel directive while not in sentinel mode'
  return BAD_DIRECTIVE
}
