/*
 * The safety rules and mends of the real code, each with the edits that switch it off and a scripted scenario
 * that then fails. Every file in areas/ is a table of them (docs/internals/simulation.md).
 */
import { readdirSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'

/** `from` occurs once in that file, within a function. White space in it matches any. */
export type Edit = readonly [file: string, from: string, to: string]

export interface Rule {
  /** A numbered rule of the manual has its bold sentence, and a mend the title of its find. */
  readonly name: string
  readonly off: readonly Edit[]
  /** The file below test/, and the end of the full name of one test in it. */
  readonly scenario: readonly [file: string, test: string]
  /** The message with which that fails. */
  readonly fails: RegExp
}

export const ROOT = join(import.meta.dirname, '../..')

const require = createRequire(import.meta.url)

/** By `<area>: <name>`. */
export const RULES = new Map<string, Rule>()
for (const file of readdirSync(join(import.meta.dirname, 'areas'))) {
  for (const rule of require(`./areas/${file}`).rules as Rule[]) {
    const id = `${file.replace('.ts', '')}: ${rule.name}`
    if (RULES.has(id)) throw new Error(`two rules are called "${id}"`)
    RULES.set(id, rule)
  }
}

export const EDITED_FILES = new Set(RULES.values().flatMap(({ off }) => off.map(([file]) => file)))

/** The text of that file without the rule. Throws if an edit does not apply. */
export function switchedOff({ name, off }: Rule, file: string, source: string): string {
  let text = source
  for (const [, from, to] of off.filter(([path]) => path === file)) {
    const parts = text.split(new RegExp(from.split(/\s+/).map(RegExp.escape).join('\\s+')))
    if (parts.length !== 2)
      throw new Error(`Update "${name}" in test/rules/areas: ${file} has ${parts.length - 1} times: ${from}`)
    text = parts.join(to)
  }
  return text
}
