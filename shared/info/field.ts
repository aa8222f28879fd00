/**
 * A figure of a process, defined once: a line of INFO, metrics of /metrics, or both, from a single reading
 * of the subject (the server, the sentinel) at the time of the request. Null means that the value does not
 * currently exist: then INFO has no such field, and the metric no sample.
 */
import { formatHundredths } from '../bytes/double.ts'
import { formatMemorySize } from '../bytes/memory-size.ts'

export type Labels = Readonly<Record<string, string>>

export interface Sample {
  readonly labels: Labels
  readonly value: number
  /** The suffix that a histogram or a summary adds to its name: _bucket, _sum or _count. */
  readonly part?: string
}

type NumberOf<Value> = (value: Value) => number | null

/** A metric of one value; `of` computes the metric's number from the value. */
interface Metric<Value> {
  readonly type: 'gauge' | 'counter'
  readonly name: string
  readonly help: string
  readonly of: NumberOf<Value>
}

/** A metric over a subject: what Prometheus calls a family. */
export interface Family<Subject> {
  readonly type: 'gauge' | 'counter' | 'histogram' | 'summary'
  readonly name: string
  readonly help: string
  /** Commands may run between two steps of the iteration. */
  readonly samples: (subject: Subject) => Iterable<Sample>
}

export interface InfoField<Subject> {
  /** Adds the lines for INFO, without line ends. */
  readonly tell: (subject: Subject, lines: string[]) => void
  readonly families: readonly Family<Subject>[]
}

/** Without `of`, the number is the value itself, 1 for true and 0 for false. */
export function gauge(name: string, help: string): Metric<number | boolean>
export function gauge<Value>(name: string, help: string, of: NumberOf<Value>): Metric<Value>
export function gauge(name: string, help: string, of: NumberOf<never> = Number): Metric<never> {
  return { type: 'gauge', name, help, of }
}

/** Like `gauge`, for a total that decreases only with CONFIG RESETSTAT. */
export function counter(name: string, help: string): Metric<number | boolean>
export function counter<Value>(name: string, help: string, of: NumberOf<Value>): Metric<Value>
export function counter(name: string, help: string, of: NumberOf<never> = Number): Metric<never> {
  return { type: 'counter', name, help, of }
}

const NO_LABELS: Labels = {}

function family<Subject, Value>(
  { type, name, help, of }: Metric<Value>,
  read: (subject: Subject) => Value | null,
): Family<Subject> {
  const samples = (subject: Subject): Sample[] => {
    const found = read(subject)
    const value = found === null ? null : of(found)
    return value === null ? [] : [{ labels: NO_LABELS, value }]
  }
  return { type, name, help, samples }
}

/** Creates a function that defines fields, whose value is formatted by `format` for INFO. */
function shownAs<Shown>(format: (value: Shown) => string) {
  return <Subject, Value extends Shown>(
    fieldName: string,
    read: (subject: Subject) => Value | null,
    ...metrics: readonly Metric<Value>[]
  ): InfoField<Subject> => {
    // Most values are the same as at the last INFO, and making a line costs more than reading its value.
    let last: Value | null = null
    let line = ''
    return {
      tell: (subject, lines) => {
        const value = read(subject)
        if (value === null) return
        if (value !== last) line = `${fieldName}:${format(value)}`
        last = value
        lines.push(line)
      },
      families: metrics.map(metric => family(metric, read)),
    }
  }
}

/** Numbers and texts unchanged, true and false as 1 and 0. */
export const field = shownAs((value: number | string | boolean) => {
  return typeof value === 'boolean' ? (value ? '1' : '0') : String(value)
})

/** `ok` or `err`. */
export const status = shownAs((ok: boolean) => (ok ? 'ok' : 'err'))

/** Two decimals. */
export const hundredths = shownAs(formatHundredths)

/** A fraction as a percentage with two decimals and a percent sign. */
export const percent = shownAs((share: number) => `${formatHundredths(share)}%`)

/** Six decimals. */
export const cpuSeconds = shownAs((seconds: number) => seconds.toFixed(6))

const humanSize = shownAs(formatMemorySize)

/** A number of bytes, and a second field `..._human` with a unit. */
export function size<Subject>(
  fieldName: string,
  read: (subject: Subject) => number,
  ...metrics: readonly Metric<number>[]
): InfoField<Subject>[] {
  return [field(fieldName, read, ...metrics), humanSize(`${fieldName}_human`, read)]
}

/** A field that only the metrics have. */
export function metricOnly<Subject, Value>(
  read: (subject: Subject) => Value | null,
  ...metrics: readonly Metric<Value>[]
): InfoField<Subject> {
  return { tell: () => {}, families: metrics.map(metric => family(metric, read)) }
}

/** Fields with several instances: for commands, databases, replicas. */
interface Rows<Subject, Row> {
  readonly read: (subject: Subject) => readonly Row[]
  /** The line for an instance in INFO, or null when it has none; if missing, INFO lists no instances. */
  readonly line?: (row: Row, index: number, subject: Subject) => string | null
  readonly labels: (row: Row, subject: Subject) => Labels
  readonly metrics: readonly Metric<Row>[]
}

export function rows<Subject, Row>({ read, line, labels, metrics }: Rows<Subject, Row>): InfoField<Subject> {
  return {
    tell: (subject, lines) => {
      if (line === undefined) return
      read(subject).forEach((row, index) => {
        const text = line(row, index, subject)
        if (text !== null) lines.push(text)
      })
    },
    families: metrics.map(({ type, name, help, of }) => {
      const samples = (subject: Subject): Sample[] => {
        const found: Sample[] = []
        for (const row of read(subject)) {
          const value = of(row)
          if (value !== null) found.push({ labels: labels(row, subject), value })
        }
        return found
      }
      return { type, name, help, samples }
    }),
  }
}

/** Information as the labels of a gauge that is always 1. */
export function information<Subject>(
  name: string,
  help: string,
  labels: (subject: Subject) => Labels | null,
): InfoField<Subject> {
  const samples = (subject: Subject): Sample[] => {
    const found = labels(subject)
    return found === null ? [] : [{ labels: found, value: 1 }]
  }
  return { tell: () => {}, families: [{ type: 'gauge', name, help, samples }] }
}
