/** From the conditions that hold to what is shown: problems and the verdict. */
import { type Cause, causesOf, type Occurrence } from './causes.ts'
import { type Checkup, ownSeverity, severityOf } from './checkup.ts'
import { CONDITIONS, type Code, rowOf } from './conditions.ts'

/** A condition as an operator reads it. */
export interface Problem extends Occurrence {
  /** The facts, and then the remedy. */
  readonly message: string
  /** The end of `message`. */
  readonly remedy?: string
  /** A headline that is more exact than the row's cause. */
  readonly title?: string
  /** See `Finding`. */
  readonly sparesWrites?: true
}

export type Problems = Generator<Problem, void>

export interface Verdict {
  readonly status: 'healthy' | 'warning' | 'critical'
  /** The cause of the worst problem. */
  readonly title: string
  readonly takesWrites: boolean
  /** The worst first. */
  readonly problems: readonly Problem[]
  /** The same, with each effect beneath its cause. */
  readonly causes: readonly Cause<Problem>[]
  /** Those of the severity `note`, which `problems` leaves out. */
  readonly notes: readonly Problem[]
}

export function remedyOf(code: Code, address: string | null): string {
  return CONDITIONS[code].remedy.replace('<server>', () => address ?? '<server>')
}

interface Particulars {
  /** In place of the row's, where the facts allow a more exact one. */
  readonly remedy?: string | undefined
  readonly isMinor?: boolean
  readonly sparesWrites?: boolean | undefined
}

/** @param facts whole sentences */
export function problem(code: Code, address: string | null, facts: string, given: Particulars = {}): Problem {
  const remedy = given.remedy ?? remedyOf(code, address)
  const message = [facts, remedy].filter(Boolean).join(' ')
  const found = {
    severity: severityOf(CONDITIONS[code], true, given.isMinor),
    code,
    address,
    message,
    remedy,
  }
  return given.sparesWrites ? { ...found, sparesWrites: true } : found
}

export function factsOf({ message, remedy }: Problem): string {
  return remedy ? message.replace(` ${remedy}`, '') : message
}

/** An effect ends with its cause. Its own remedy matters if that may be the only way out. */
export function remedyBeneath(cause: Problem, { severity, remedy = '' }: Problem): string {
  if (cause.code === 'not-founded') return ''
  const commands = remedy.match(/"holdfast [^"]+"|SENTINEL RESET/g) ?? []
  return severity === 'critical' || commands.some(each => !cause.message.includes(each)) ? remedy : ''
}

/** Each of these shows as many other faults. */
const ROOT_CAUSES: readonly string[] = [
  'certificate-expired',
  'site-stopped',
  'site-switching',
  'site-waiting',
  'host-down',
  'disk-full',
  'replica-down',
] satisfies Code[]

/** Within a severity, the root causes come first, then what stops writes, and last what is only to come. */
function rankOf(each: Problem): number {
  const first = each.severity === 'critical' ? 0 : 4
  if (ROOT_CAUSES.includes(each.code)) return first
  return first + (stopsWrites(each) ? 1 : isAdvisory(each) ? 3 : 2)
}

function subjectOf(each: Problem): unknown {
  if (each.code === 'webhook-failing') return each.code
  return rowOf(each.code)?.ofHost ? `${each.code} ${each.address?.replace(/:\d+$/, '')}` : each
}

/** Each process on a host reports that host's conditions, and any the webhook's. The first speaks for all. */
export function oncePerHost(found: Iterable<Problem>): Problem[] {
  const all = [...found]
  const subjects = all.map(subjectOf)
  return all.filter((_, at) => subjects.indexOf(subjects[at]!) === at)
}

const isNote = ({ severity }: Problem): boolean => severity === 'note'

/** See `Row`. */
export function isAdvisory({ code }: Problem): boolean {
  return rowOf(code)?.advisory === true
}

export function verdictOf(found: Iterable<Problem>): Verdict {
  const all = oncePerHost(found)
  const problems = all.filter(each => !isNote(each)).sort((a, b) => rankOf(a) - rankOf(b))
  const causes = causesOf(problems)
  const [worst] = causes
  return {
    status: worst === undefined ? 'healthy' : worst.severity === 'critical' ? 'critical' : 'warning',
    title: worst === undefined ? 'All is well' : (worst.title ?? rowOf(worst.code)?.cause ?? worst.code),
    takesWrites: !problems.some(stopsWrites),
    problems,
    causes,
    notes: all.filter(isNote),
  }
}

export function stopsWrites({ severity, code, sparesWrites }: Omit<Problem, 'address' | 'message'>): boolean {
  return severity === 'critical' && !sparesWrites && rowOf(code)?.writes !== undefined
}

export function ownVerdict(checkup: Checkup): Verdict {
  return verdictOf(
    checkup.findings.map(finding => ({
      ...problem(finding.code, null, `${CONDITIONS[finding.code].cause}: ${finding.detail}.`, finding),
      severity: ownSeverity(checkup, finding),
    })),
  )
}
