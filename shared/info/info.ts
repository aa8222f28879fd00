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
  for (const section of sections) {
    const { title, usual: isUsual } = section
    const shown = isUsual === 'byName' ? false : all || (usual && isUsual)
    if (!shown && (asked.size === 0 || !asked.has(lowerCase(title)))) continue
    parts.push(sectionText(section, subject))
  }
  return parts.join('\r\n')
}

/** What each section was made of the last time. Most lines stay the same, and so do most sections. */
const lastMade = new WeakMap<object, { readonly lines: readonly string[]; readonly text: string }>()

function sectionText<Subject>(section: Section<Subject>, subject: Subject): string {
  const last = lastMade.get(section)
  const before = last?.lines ?? []
  const lines = [before[0] ?? `# ${section.title}`]
  for (const { tell } of section.fields) tell(subject, lines)
  lines.push('')
  let isSame = lines.length === before.length
  for (let i = 1; i < lines.length; i++) {
    if (lines[i] === before[i]) continue
    isSame = false
    lines[i] = oneLine(lines[i]!)
  }
  if (isSame) return last!.text
  const text = lines.join('\r\n')
  lastMade.set(section, { lines, text })
  return text
}

/** Clients choose some values, so line ends become spaces. */
function oneLine(line: string): string {
  return line.includes('\r') || line.includes('\n') ? line.replace(/[\r\n]/g, ' ') : line
}

/** The `field:value` lines of some INFO fields. */
export function infoLines<Subject>(fields: readonly InfoField<Subject>[], subject: Subject): string[] {
  const lines: string[] = []
  for (const { tell } of fields) tell(subject, lines)
  return lines.map(oneLine)
}
