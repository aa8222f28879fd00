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
  /** Another section whose name selects this one too, in lower case. */
  readonly partOf?: string
  readonly fields: readonly InfoField<Subject>[]
}

/** `args` is the request: INFO [section...]. */
export function infoText<Subject>(
  sections: readonly Section<Subject>[],
  subject: Subject,
  args: Args,
): string {
  const asked: string[] = []
  for (let i = 1; i < args.argc; i++) asked.push(lowerCase(args.text(i)))
  const all = asked.includes('all') || asked.includes('everything')
  const usual = asked.length === 0 || asked.includes('default')
  let text = ''
  for (const section of sections) {
    const { title, usual: isUsual } = section
    const shown =
      isUsual === 'byName' ? false : all || (usual && isUsual) || asked.some(name => name === section.partOf)
    if (!shown && !asked.some(name => name.length === title.length && name === lowerCase(title))) continue
    text += (text === '' ? '' : '\r\n') + sectionText(section, subject)
  }
  return text
}

interface Made {
  lines: readonly string[]
  text: string
}

/** What each section was made of the last time. Most lines stay the same, and so do most sections. */
const lastMade = new WeakMap<object, Made>()

function sectionText<Subject>(section: Section<Subject>, subject: Subject): string {
  let last = lastMade.get(section)
  if (last === undefined) lastMade.set(section, (last = { lines: [], text: '' }))
  const lines = [last.lines[0] ?? `# ${section.title}`]
  for (const { tell } of section.fields) tell(subject, lines)
  last.text =
    lines.length === last.lines.length ? patched(last, lines) : `${lines.map(oneLine).join('\r\n')}\r\n`
  last.lines = lines
  return last.text
}

/** The last text with the lines that have changed: joining them all costs more than reading their values. */
function patched({ lines: before, text }: Made, lines: readonly string[]): string {
  let head = ''
  let taken = 0
  for (let i = 0, at = 0; i < lines.length; i++) {
    const end = at + before[i]!.length
    if (lines[i] !== before[i]) {
      head += text.slice(taken, at) + oneLine(lines[i]!)
      taken = end
    }
    at = end + 2
  }
  return head + text.slice(taken)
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
