/** Writes INFO fields in the text format that Prometheus scrapes (version 0.0.4). */
import type { Family, Labels, Sample } from './field.ts'

const SPECIAL = /["\\\n]/

/** The HELP and TYPE lines, which a family has even without samples. */
export function familyLines<Subject>({ type, name, help }: Family<Subject>): string {
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`
}

/** The line of a sample of the family `name`. */
export function sampleLine(name: string, { labels, value, part = '' }: Sample): string {
  return `${name}${part}${formatLabels(labels)} ${value}\n`
}

function formatLabels(labels: Labels): string {
  let text = ''
  for (const name in labels) text += `${text === '' ? '{' : ','}${name}="${escaped(labels[name]!)}"`
  return text === '' ? '' : `${text}}`
}

function escaped(value: string): string {
  return SPECIAL.test(value) ? value.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n') : value
}
