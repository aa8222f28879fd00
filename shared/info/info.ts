/**
 * The text of INFO from INFO fields in sections: the requested ones or the default ones, always in the same
 * order.
 */
import { lowerCase } from '../bytes/ascii.ts'
import type { Args } from '../resp/args.ts'
import type { InfoField } from './field.ts'

export interface Section<Subject> {
  readonly title: string
  /**
   * Whether INFO without arguments includes the section; `byName`: only INFO with its name does, not even
   * `all`.
   */
  readonly usual: boolean | 'byName'
  readonly fields: readonly InfoField<Subject>[]
}

/** `args` is the request: INFO [section...]. */
export function infoText<Subject>(
  sections: readonly Section<Subject>[],
  subject: Subject,
  args: Args,
): string {
  const asked = new Set<string>()
  for (let i = 1; i < args.argc; i++) asked.add(lowerCase(args.text(i)))
  const all = asked.has('all') || asked.has('everything')
  const usual = asked.size === 0 || asked.has('default')
  const parts: string[] = []
  for (const { title, usual: isUsual, fields } of sections) {
    const shown = isUsual === 'byName' ? false : all || (usual && isUsual)
    if (!shown && (asked.size === 0 || !asked.has(lowerCase(title)))) continue
    const lines = infoLines(fields, subject)
    parts.push(lines.length === 0 ? `# ${title}\r\n` : `# ${title}\r\n${lines.join('\r\n')}\r\n`)
  }
  return parts.join('\r\n')
}

/** The `field:value` lines of some INFO fields. Clients choose some values, so line ends become spaces. */
export function infoLines<Subject>(fields: readonly InfoField<Subject>[], subject: Subject): string[] {
  const lines: string[] = []
  for (const { tell } of fields) tell(subject, lines)
  const all = lines.join('')
  return all.includes('\r') || all.includes('\n') ? lines.map(line => line.replace(/[\r\n]/g, ' ')) : lines
}
